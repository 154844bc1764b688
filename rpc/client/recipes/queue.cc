#include "decree/queue.h"

#include <set>
#include <vector>

#include "absl/strings/numbers.h"
#include "rpc/client/recipes/leased_wait.h"

namespace decree {
namespace {

// How many free items a consumer tries before it lists them again.
constexpr size_t kQueueCandidatesMax = 16;

struct ItemIds {
  std::set<uint64_t> ids;
  uint64_t revision = 0;
};

// A `revision` or `limit` of 0 means the newest, or all.
StatusOr<ItemIds> ListItemIds(Client& client, const std::string& prefix, uint64_t revision, size_t limit,
                              const std::stop_token& stop) {
  v1::RangeRequest range;
  range.set_prefix(prefix);
  range.set_revision(revision);
  range.set_limit(limit);
  range.set_keys_only(true);
  RangeReader keys(client, range, {.stop = stop, .read = v1::READ_MODE_LINEARIZABLE});
  ItemIds listed;
  for (const KeyView key : keys) {
    uint64_t id = 0;
    if (key.key.size() != prefix.size() + 20 || !absl::SimpleAtoi(std::string(key.key.substr(prefix.size())), &id))
      return absl::FailedPreconditionError("other keys are stored under its name; choose another");
    listed.ids.insert(id);
  }
  RETURN_IF_ERROR(rpc::AsRequestError(keys.status()));
  listed.revision = keys.revision();
  return listed;
}

StatusOr<ItemIds> ListFreeItems(Client& client, const std::string& name, const std::stop_token& stop) {
  ASSIGN_OR_RETURN(const ItemIds taken, ListItemIds(client, name + "/taken/", 0, 0, stop));
  ASSIGN_OR_RETURN(ItemIds items,
                   ListItemIds(client, name + "/items/", taken.revision, taken.ids.size() + kQueueCandidatesMax, stop));
  std::erase_if(items.ids, [&taken](uint64_t id) { return taken.ids.contains(id); });
  return items;
}

Status AwaitQueueChange(Client& client, const std::string& name, uint64_t after, const rpc::LeasedWait& wait) {
  v1::CreateWatch watch;
  watch.set_prefix(name + "/");
  watch.set_from_revision(after + 1);
  const Result<std::unique_ptr<Watcher>> watcher = Watcher::Create(client, watch, {.stop = wait.stop()});
  if (!watcher.ok()) return rpc::AsRequestError(watcher.status());
  return (*watcher)->Next({.timeout = wait.until() - std::chrono::steady_clock::now(), .stop = wait.stop()}).status();
}

}  // namespace

std::string Queue::KeyOf(const char* kind, uint64_t id) const {
  return StrCat(name_, "/", kind, "/", absl::Dec(id, absl::kZeroPad20));
}

Result<uint64_t> Queue::Push(std::string value, const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("queue", name_));
  ASSIGN_OR_RETURN(const v1::CounterResponse counted, client_.Add(name_ + "/next", 1, options));
  const uint64_t id = counted.new_number();
  ASSIGN_OR_RETURN(const v1::PutIfAbsentResponse put,
                   client_.PutIfAbsent(KeyOf("items", id), std::move(value), options));
  if (put.created()) return id;
  return absl::FailedPreconditionError("queue: its key NAME/next was reset; set it to the highest id in the queue");
}

Result<QueueItem> Queue::Take(Lease& lease, const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("queue", name_));
  rpc::LeasedWait wait(lease, "queue", options);
  while (true) {
    const StatusOr<ItemIds> free = ListFreeItems(client_, name_, wait.stop());
    const Status status =
        !free.ok() || !free->ids.empty() ? free.status() : AwaitQueueChange(client_, name_, free->revision, wait);
    if (absl::IsOutOfRange(status)) continue;  // A compaction has overtaken the list.
    RETURN_IF_ERROR(wait.Explain(status));
    for (const uint64_t id : free->ids) {
      ASSIGN_OR_RETURN(std::optional<QueueItem> item, Claim(wait, lease.id(), id));
      if (item.has_value()) return *std::move(item);
    }
  }
}

StatusOr<std::optional<QueueItem>> Queue::Claim(rpc::LeasedWait& wait, uint64_t lease, uint64_t id) {
  // Read first, so that nothing can fail between the claim and the return.
  Result<v1::GetResponse> read =
      client_.Get(KeyOf("items", id), {.stop = wait.stop(), .read = v1::READ_MODE_LINEARIZABLE});
  if (!read.ok()) return wait.Explain(rpc::AsRequestError(read.status()));
  if (!read->found()) return std::nullopt;
  v1::TxnRequest txn = MakeTxn({Subject::Key(KeyOf("items", id)).mod_revision() == read->kv().mod_revision(),
                                Subject::Key(KeyOf("taken", id)).IsMissing()},
                               Operations().Put(KeyOf("taken", id), "").Add(KeyOf("deliveries", id), 1));
  txn.mutable_then(0)->mutable_put()->set_lease(lease);
  const Result<v1::TxnResponse> claimed = client_.Txn(std::move(txn));
  if (!claimed.ok()) return wait.OnWriteFailed(claimed.status());
  if (!claimed->succeeded()) return std::nullopt;
  QueueItem item{.id = id,
                 .value = std::move(*read->mutable_kv()->mutable_value()),
                 .deliveries = static_cast<uint64_t>(claimed->results(1).counter().new_number())};
  item.guard.set_key(KeyOf("taken", id));
  item.guard.set_create_revision(claimed->header().revision());
  return item;
}

CallStatus Queue::Ack(const QueueItem& item, const CallOptions& options) {
  v1::TxnRequest txn = MakeTxn(
      {}, Operations().Delete(KeyOf("items", item.id)).Delete(KeyOf("deliveries", item.id)).Delete(item.guard.key()));
  *txn.mutable_header()->mutable_guard() = item.guard;
  return client_.Txn(std::move(txn), options).status();
}

CallStatus Queue::Requeue(const QueueItem& item, const CallOptions& options) {
  v1::DeleteRequest request;
  *request.mutable_header()->mutable_guard() = item.guard;
  request.set_key(item.guard.key());
  return client_.Delete(std::move(request), options).status();
}

Result<QueueSize> Queue::Size(const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("queue", name_));
  v1::RangeRequest range;
  range.set_count_only(true);
  range.set_prefix(name_ + "/items/");
  ASSIGN_OR_RETURN(const v1::RangeResponse items, client_.Range(range, options));
  range.set_prefix(name_ + "/taken/");
  range.set_revision(items.revision());
  ASSIGN_OR_RETURN(const v1::RangeResponse taken, client_.Range(range, options));
  return QueueSize{.waiting = items.count() - std::min(items.count(), taken.count()), .taken = taken.count()};
}

}  // namespace decree
