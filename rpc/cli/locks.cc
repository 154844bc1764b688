#include "rpc/cli/locks.h"

#include <algorithm>
#include <csignal>
#include <iostream>
#include <thread>
#include <utility>

#include "decree/lock.h"
#include "decree/watcher.h"
#include "paxos/base/posix_clock.h"
#include "rpc/cli/child_process.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/watch.h"

namespace decree::rpc::cli {
namespace {

constexpr Duration kCheckLockEvery = Milliseconds(20);
// From SIGTERM to SIGKILL, if another process may hold the lock already.
constexpr Duration kGraceAfterDeletion = Seconds(1);

// Notices when the lock's key is deleted or its lease is lost.
class LockMonitor {
 public:
  LockMonitor(Lease& lease, const v1::Guard& guard)
      : lease_(lease), thread_([this, guard](const std::stop_token& stop) { AwaitDeletion(guard, stop); }) {}

  // Empty while the lock is held.
  std::string WhyLost() const {
    if (is_deleted_) return "its key was deleted, or its lease has ended";
    if (lease_.lost().stop_requested()) return lease_.status().message();
    return lease_.remaining() == Duration::zero() ? "the lease was not renewed in time" : "";
  }

  // When the command must have ended.
  Time Deadline() {
    const Time now = PosixClock().Now();
    if (is_deleted_ || absl::IsNotFound(lease_.status()))
      return deadline_ = std::min(deadline_, now + kGraceAfterDeletion);
    return deadline_ = now + lease_.remaining();
  }

 private:
  void AwaitDeletion(const v1::Guard& guard, const std::stop_token& stop) {
    for (; !stop.stop_requested() && !is_deleted_; std::this_thread::sleep_for(kCheckLockEvery)) {
      const Result<v1::GetResponse> current = lease_.client().Get(guard.key(), {.stop = stop});
      if (!current.ok()) continue;
      is_deleted_ = current->kv().create_revision() != guard.create_revision();
      v1::CreateWatch watch;
      watch.set_key(guard.key());
      watch.set_from_revision(current->header().revision() + 1);
      const Result<std::unique_ptr<Watcher>> watcher = Watcher::Create(lease_.client(), watch, {.stop = stop});
      if (watcher.ok()) (*watcher)->Next({.timeout = Seconds(2), .stop = stop}).IgnoreError();
    }
  }

  Lease& lease_;
  Time deadline_ = kTimeNever;
  std::atomic<bool> is_deleted_ = false;
  std::jthread thread_;
};

std::string GuardText(const v1::Guard& guard) { return StrCat(Escape(guard.key()), "@", guard.create_revision()); }

int HoldUntilInterrupted(const Output& output, Lease& lease, const Holding& holding) {
  if (output.json) {
    PrintJson(std::cout, {{"token", holding.guard.create_revision()},
                          {"guard", GuardText(holding.guard)},
                          {"lease", LeaseText(lease.id())}});
  } else {
    std::cout << GuardText(holding.guard) << '\n';
  }
  std::cout.flush();
  for (const LockMonitor monitor(lease, holding.guard); InterruptedBy() == 0;
       std::this_thread::sleep_for(kCheckLockEvery)) {
    if (const std::string why = monitor.WhyLost(); !why.empty())
      return Fail(output, absl::AbortedError(StrCat("the ", holding.what, " is lost: ", why)));
  }
  return kDone;
}

int RunUnderLock(const Output& output, const LockJob& job, Lease& lease, const Holding& holding) {
  LockMonitor monitor(lease, holding.guard);
  GuardedProcess process;
  Variables variables{{"DECREE_TOKEN", StrCat(holding.guard.create_revision())},
                      {"DECREE_GUARD", GuardText(holding.guard)},
                      {"DECREE_LEASE", LeaseText(lease.id())}};
  variables.insert(holding.variables.begin(), holding.variables.end());
  if (const Status started =
          process.Start(job.command, WithConnectionOf(lease.client(), variables), holding.input, monitor.Deadline());
      !started.ok()) {
    Fail(output, started);
    return absl::IsNotFound(started) ? 127 : 126;  // as in a shell
  }
  std::string why;
  std::optional<int> code;
  while (!code.has_value()) {
    code = process.Poll();
    if (why.empty() && !(why = monitor.WhyLost()).empty()) {
      process.Signal(SIGTERM);
      code.reset();
    }
    process.SetDeadline(monitor.Deadline());
  }
  const std::string& survivors = process.survivors();
  if (why.empty() && !survivors.empty()) Warn(output, survivors);
  if (why.empty()) return *code;
  return Fail(output, absl::AbortedError(StrCat("the ", holding.what, " is lost",
                                                survivors.empty() ? ", and the command was stopped: " + why
                                                                  : StrCat(": ", why, "; ", survivors))));
}

void WarnOfPermanentHolder(Client& client, const Output& output, const std::string& name) {
  v1::RangeRequest request;
  request.set_prefix(name + "/");
  request.set_keys_only(true);
  request.set_limit(100);
  const Result<v1::RangeResponse> queue = client.Range(request);
  if (!queue.ok()) return;
  for (const v1::KeyValue& kv : queue->kvs()) {
    if (kv.lease() != 0) continue;
    return Warn(output, StrCat("the key ", Escape(kv.key()),
                               " has no lease and blocks this lock; choose a name that no queue or other data uses"));
  }
}

}  // namespace

int WithOwnLease(Client& client, const Output& output, const LockJob& job,
                 const std::function<int(Lease&, const CallOptions&)>& work) {
  const Result<std::unique_ptr<Lease>> lease =
      Lease::Grant(client, std::chrono::ceil<std::chrono::milliseconds>(job.ttl));
  if (!lease.ok()) return Fail(output, lease.status());
  const int code = work(**lease, {.timeout = job.wait, .stop = StopTokenOfSignals()});
  if (!(*lease)->lost().stop_requested() && (*lease)->Revoke().is_transient())
    Warn(output, "the lease could not be released, and will expire after its TTL");
  return code;
}

int FailWait(const Output& output, const Status& status) {
  if (InterruptedBy() != 0) return kInterrupted + InterruptedBy();
  const int code = Fail(output, status);
  return absl::IsDeadlineExceeded(status) ? kRefused : code;
}

int Hold(const Output& output, const LockJob& job, Lease& lease, const Holding& holding) {
  if (InterruptedBy() != 0) return kInterrupted + InterruptedBy();
  return job.command.empty() ? HoldUntilInterrupted(output, lease, holding) : RunUnderLock(output, job, lease, holding);
}

int HoldLock(Client& client, const Output& output, const LockJob& job) {
  return WithOwnLease(client, output, job, [&](Lease& lease, const CallOptions& wait) -> int {
    WarnOfPermanentHolder(client, output, job.name);
    const bool waits = job.wait != Duration::zero();
    Result<std::unique_ptr<Lock>> lock = waits ? Lock::Acquire(lease, job.name, job.value, wait)
                                               : Lock::TryAcquire(lease, job.name, job.value, {.stop = wait.stop});
    if (!lock.ok())
      return waits || InterruptedBy() != 0 ? FailWait(output, lock.status()) : Fail(output, lock.status());
    if (*lock != nullptr) return Hold(output, job, lease, {.what = "lock", .guard = (*lock)->guard()});
    Fail(output, absl::AbortedError("lock: another client holds it"));
    return kRefused;
  });
}

int ObserveLock(Client& client, const Output& output, const std::string& name, uint64_t count) {
  // An unreachable cluster is an error only at the start.
  if (const auto reached = client.Get(name + "/"); !reached.ok()) return Fail(output, reached.status());
  LockObserver observer(client, name);
  bool was_connected = true;
  for (uint64_t printed = 0; (count == 0 || printed < count) && HasReader();) {
    const Result<std::optional<v1::KeyValue>> holder = observer.Next({.timeout = Seconds(1)});
    if (!holder.ok() && !absl::IsDeadlineExceeded(holder.status())) return Fail(output, holder.status());
    const CallStatus connection = observer.connection();
    if (std::exchange(was_connected, connection.ok()) && !connection.ok())
      Warn(output, "the leader is unknown until a node responds: " + connection.message());
    if (!holder.ok()) continue;
    ++printed;
    const v1::KeyValue kv = holder->value_or(v1::KeyValue());
    if (output.json) {
      PrintJson(std::cout, {{"token", kv.create_revision()}, {"leader", holder->has_value() ? ToJson(kv) : nullptr}});
    } else {
      std::cout << kv.create_revision() << '\t' << Escape(kv.value()) << '\n';
    }
  }
  return kDone;
}

}  // namespace decree::rpc::cli
