#include "rpc/cli/recipes.h"

#include <iostream>

#include "decree/barrier.h"
#include "decree/group.h"
#include "decree/queue.h"
#include "decree/semaphore.h"
#include "decree/sequence.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/watch.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

using AcquireLock = std::function<Result<std::unique_ptr<Lock>>(Lease&, const CallOptions&)>;

int AcquireAndHold(Client& client, const Output& output, const LockJob& job, const char* what,
                   const AcquireLock& acquire) {
  return WithOwnLease(client, output, job, [&](Lease& lease, const CallOptions& wait) {
    const Result<std::unique_ptr<Lock>> lock = acquire(lease, wait);
    if (!lock.ok()) return FailWait(output, lock.status());
    return Hold(output, job, lease, {.what = what, .guard = (*lock)->guard()});
  });
}

int ReportBarrier(const Output& output, const Status& status, const char* state) {
  if (!status.ok()) return Fail(output, status);
  if (output.json) PrintJson(std::cout, {{"barrier", state}});
  return kDone;
}

int PrintItem(const Output& output, const QueueItem& item) {
  if (output.json) {
    nlohmann::json object{{"id", item.id}, {"deliveries", item.deliveries}};
    SetBytes(object, "value", item.value);
    PrintJson(std::cout, object);
  } else {
    PrintValue(item.value);
  }
  return std::cout.flush() ? kDone : kFailed;
}

void PrintMembers(const Output& output, const Group::Members& members) {
  nlohmann::json list = nlohmann::json::array();
  for (const auto& [name, value] : members) {
    if (!output.json) std::cout << MakeLine(name, value) << '\n';
    SetBytes(list.emplace_back(), "name", name);
    SetBytes(list.back(), "value", value);
  }
  if (output.json) PrintJson(std::cout, {{"members", list}});
}

void PrintMemberChanges(const Group::Members& before, const Group::Members& after) {
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) std::cout << "leave\t" << Escape(name) << '\n';
  }
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old != before.end() && old->second == value) continue;
    std::cout << (old == before.end() ? "join\t" : "update\t") << MakeLine(name, value) << '\n';
  }
}

}  // namespace

int HoldSharedLock(Client& client, const Output& output, const LockJob& job) {
  return AcquireAndHold(client, output, job, "lock", [&](Lease& lease, const CallOptions& wait) {
    return Lock::AcquireShared(lease, job.name, wait);
  });
}

int HoldPermit(Client& client, const Output& output, const LockJob& job) {
  return AcquireAndHold(client, output, job, "permit", [&](Lease& lease, const CallOptions& wait) {
    return Semaphore::Acquire(lease, job.name, job.count, wait);
  });
}

int SetBarrier(Client& client, const Output& output, const LockJob& job) {
  return ReportBarrier(output, Barrier(client, job.name).Set(), "set");
}

int ReleaseBarrier(Client& client, const Output& output, const LockJob& job) {
  return ReportBarrier(output, Barrier(client, job.name).Release(), "released");
}

int WaitAtBarrier(Client& client, const Output& output, const LockJob& job) {
  // An unreachable cluster is an error only at the start.
  if (const auto reached = client.Get(job.name + "/"); !reached.ok()) return Fail(output, reached.status());
  const Status status = Barrier(client, job.name).Wait({.timeout = job.wait});
  return status.ok() ? ReportBarrier(output, status, "released") : FailWait(output, status);
}

int EnterBarrier(Client& client, const Output& output, const LockJob& job) {
  return WithOwnLease(client, output, job, [&](Lease& lease, const CallOptions& wait) -> int {
    const Result<std::unique_ptr<DoubleBarrier>> barrier = DoubleBarrier::Enter(lease, job.name, job.count, wait);
    if (!barrier.ok()) return FailWait(output, barrier.status());
    if (job.command.empty()) return kDone;
    const int code = Hold(output, job, lease, {.what = "place in the barrier", .guard = (*barrier)->guard()});
    if (InterruptedBy() != 0 || lease.lost().stop_requested()) return code;
    const Status left = (*barrier)->Leave(wait);
    const int leave_code = left.ok() ? kDone : FailWait(output, left);
    return code != kDone ? code : leave_code;
  });
}

int PushItem(Client& client, const Output& output, const LockJob& job) {
  StatusOr<std::string> value = ReadValue(job.value);
  if (!value.ok()) return Fail(output, value.status());
  const Result<uint64_t> id = Queue(client, job.name).Push(*std::move(value));
  if (!id.ok()) return Fail(output, id.status());
  output.json ? PrintJson(std::cout, {{"id", *id}}) : void(std::cout << *id << '\n');
  return kDone;
}

int TakeItem(Client& client, const Output& output, const LockJob& job) {
  return WithOwnLease(client, output, job, [&](Lease& lease, const CallOptions& wait) {
    Queue queue(client, job.name);
    const Result<QueueItem> item = queue.Take(lease, wait);
    if (!item.ok()) return FailWait(output, item.status());
    const Holding holding{
        .what = "item",
        .guard = item->guard,
        .variables = {{"DECREE_ITEM", StrCat(item->id)}, {"DECREE_DELIVERIES", StrCat(item->deliveries)}},
        .input = item->value};
    const int code = job.command.empty() ? PrintItem(output, *item) : Hold(output, job, lease, holding);
    // After a failure, the end of the lease frees the item.
    if (code != kDone) return code;
    const Status acknowledged = queue.Ack(*item);
    if (acknowledged.ok()) return code;
    Fail(output, Reworded(acknowledged, StrCat("the item may be delivered again: ", acknowledged.message())));
    return int{kFailed};
  });
}

int PrintQueueSize(Client& client, const Output& output, const LockJob& job) {
  const Result<QueueSize> size = Queue(client, job.name).Size();
  if (!size.ok()) return Fail(output, size.status());
  if (output.json) {
    PrintJson(std::cout, {{"waiting", size->waiting}, {"taken", size->taken}});
  } else {
    std::cout << size->waiting << " waiting, " << size->taken << " taken\n";
  }
  return kDone;
}

int JoinGroup(Client& client, const Output& output, const LockJob& job) {
  return AcquireAndHold(client, output, job, "membership", [&](Lease& lease, const CallOptions& wait) {
    return Group::Join(lease, job.name, job.member, job.value, wait);
  });
}

int ListGroup(Client& client, const Output& output, const LockJob& job) {
  const Result<Group::Members> members = Group(client, job.name).Next({.timeout = client.options().timeout});
  if (!members.ok()) return Fail(output, members.status());
  PrintMembers(output, *members);
  return kDone;
}

int WatchGroup(Client& client, const Output& output, const LockJob& job) {
  Group group(client, job.name);
  for (std::optional<Group::Members> known; HasReader();) {
    Result<Group::Members> members = group.Next({.timeout = known.has_value() ? Seconds(1) : client.options().timeout});
    // An unreachable cluster is an error only at the start.
    if (known.has_value() && (absl::IsDeadlineExceeded(members.status()) || absl::IsUnavailable(members.status())))
      continue;
    if (!members.ok()) return Fail(output, members.status());
    output.json ? PrintMembers(output, *members) : PrintMemberChanges(known.value_or(Group::Members()), *members);
    known = *std::move(members);
  }
  return kDone;
}

int PutSequentialKey(Client& client, const Output& output, const std::string& prefix, const std::string& value,
                     uint64_t lease) {
  const Result<v1::KeyValue> created = PutSequential(client, prefix, value, lease);
  if (!created.ok()) return Fail(output, created.status());
  output.json ? PrintJson(std::cout, ToJson(*created)) : void(std::cout << Escape(created->key()) << '\n');
  return kDone;
}

}  // namespace decree::rpc::cli
