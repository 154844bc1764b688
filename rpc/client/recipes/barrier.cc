#include "decree/barrier.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "rpc/client/errors.h"
#include "rpc/client/recipes/leased_wait.h"
#include "rpc/common/lock_key.h"

namespace decree {
namespace {

// The key NAME/round holds the highest create revision among the members that have passed. Returns that number if the
// caller is one of them. Otherwise returns 0. First starts the next round if it is complete.
StatusOr<uint64_t> PassedRound(Client& client, const std::string& name, uint32_t count, const rpc::PrefixFollower& keys,
                               const v1::KeyValue& own) {
  const std::string round_key = name + "/round";
  const v1::KeyValue* const round = keys.Find(round_key);
  uint64_t passed = 0;
  if (round != nullptr && !(absl::SimpleAtoi(round->value(), &passed) && passed < round->mod_revision()))
    return absl::FailedPreconditionError("its key NAME/round holds something else; choose another name");
  if (own.create_revision() <= passed) return passed;
  std::vector<const v1::KeyValue*> waiting;
  for (const auto& [key, member] : keys.keys()) {
    if (key.starts_with(name + "/members/") && member.create_revision() > passed) waiting.push_back(&member);
  }
  std::ranges::sort(waiting, {}, &v1::KeyValue::create_revision);
  if (waiting.front()->value() != own.value())
    return absl::FailedPreconditionError("others wait with another count; all members must give the same");
  std::erase_if(waiting, [&own](const v1::KeyValue* member) { return member->value() != own.value(); });
  if (waiting.size() < count) return 0;
  passed = waiting[count - 1]->create_revision();
  const Result<v1::TxnResponse> started =
      client.Txn({Subject::Key(round_key).mod_revision() == (round == nullptr ? 0 : round->mod_revision())},
                 Operations().Put(round_key, StrCat(passed)), Operations().Get(round_key));
  if (!started.ok()) return rpc::AsRequestError(started.status());
  // The caller may have no time left to wait for the event.
  if (!started->succeeded() && !absl::SimpleAtoi(started->results(0).get().kv().value(), &passed)) return 0;
  return own.create_revision() <= passed ? passed : 0;
}

Status BarrierError(const Status& error) { return rpc::Reworded(error, StrCat("barrier: ", error.message())); }

}  // namespace

CallStatus Barrier::Set(const CallOptions& options) {
  if (name_.empty()) return CallStatus(rpc::CheckRecipeName("barrier", name_));
  return client_.Put(name_ + "/set", "", options).status();
}

CallStatus Barrier::Release(const CallOptions& options) {
  if (name_.empty()) return CallStatus(rpc::CheckRecipeName("barrier", name_));
  return client_.Delete(name_ + "/set", options).status();
}

CallStatus Barrier::Wait(const CallOptions& options) {
  if (name_.empty()) return CallStatus(rpc::CheckRecipeName("barrier", name_));
  const rpc::SteadyTime until = rpc::WaitDeadlineOf(options);
  rpc::PrefixFollower keys(client_, name_ + "/set");
  // After a reload, a new create revision shows that the barrier was released in between.
  for (uint64_t set_at = 0;;) {
    if (const Status advanced = keys.Advance(until, options.stop); !advanced.ok())
      return CallStatus(BarrierError(advanced));
    const v1::KeyValue* const set = keys.Find(name_ + "/set");
    if (set == nullptr || (set_at != 0 && set->create_revision() != set_at)) return {};
    set_at = set->create_revision();
  }
}

Result<std::unique_ptr<DoubleBarrier>> DoubleBarrier::Enter(Lease& lease, const std::string& name, uint32_t count,
                                                            const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("barrier", name));
  if (count == 0) return absl::InvalidArgumentError("barrier: the count must be at least 1");
  Client& client = lease.client();
  uint64_t round = 0;
  const auto has_passed = [&](const rpc::PrefixFollower& keys, const v1::KeyValue& own) -> StatusOr<bool> {
    ASSIGN_OR_RETURN(round, PassedRound(client, name, count, keys, own));
    return round != 0;
  };
  rpc::PrefixFollower keys(client, name + "/");
  ASSIGN_OR_RETURN(std::unique_ptr<Lock> member,
                   rpc::LeasedWait(lease, "barrier", options)
                       .Enqueue(rpc::LockKeyOf(name + "/members", lease.id()), StrCat(count), keys, has_passed));
  return std::unique_ptr<DoubleBarrier>(new DoubleBarrier(client, name, std::move(member), round));
}

CallStatus DoubleBarrier::Leave(const CallOptions& options) {
  const rpc::SteadyTime until = rpc::WaitDeadlineOf(options);
  if (!has_left_) {
    if (const CallStatus left = member_->Release(); !left.ok()) return CallStatus(rpc::AsRequestError(left));
    has_left_ = true;
  }
  rpc::PrefixFollower members(client_, name_ + "/members/");
  do {
    if (const Status advanced = members.Advance(until, options.stop); !advanced.ok())
      return CallStatus(BarrierError(advanced));
  } while (std::ranges::any_of(members.keys(),
                               [this](const auto& entry) { return entry.second.create_revision() <= round_; }));
  return {};
}

}  // namespace decree
