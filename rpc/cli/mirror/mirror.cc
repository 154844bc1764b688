#include "rpc/cli/mirror/mirror.h"

#include <unistd.h>

#include <array>
#include <iostream>
#include <thread>

#include "kv/key_range.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/mirror/comparison.h"
#include "rpc/cli/mirror/lease_copies.h"
#include "rpc/cli/mirror/target.h"
#include "rpc/cli/mirror/user_copies.h"
#include "rpc/cli/progress.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

using Verdict = MirrorComparison::Verdict;
using std::chrono::steady_clock;

constexpr int kFinishPassesMax = 5;
// For so long etcd must not change, so that a forgotten writer is noticed.
constexpr Duration kQuietTime = Seconds(3);
constexpr size_t kDifferencesListedMax = 20;

// Linearizable. Also checks the right to read the keys.
StatusOr<etcdserverpb::ResponseHeader> EtcdHeader(EtcdSource& etcd, const std::string& prefix) {
  etcdserverpb::RangeRequest request;
  request.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
  request.set_count_only(true);
  ASSIGN_OR_RETURN(const auto response, etcd.Call<etcdserverpb::RangeResponse>("KV/Range", request));
  return response.header();
}

v1::TxnOperation DeletionOf(const std::string& key) {
  v1::TxnOperation operation;
  operation.mutable_delete_()->set_key(key);
  return operation;
}

class EtcdMirror {
 public:
  EtcdMirror(EtcdSource& etcd, Client& client, const Output& output, const MirrorJob& job, uint64_t etcd_cluster)
      : etcd_(etcd),
        client_(client),
        output_(output),
        job_(job),
        target_(client, StrCat("etcd cluster ", absl::Hex(etcd_cluster), ", prefix \"", Escape(job.prefix), "\""),
                job.discards_writes, job.finishes),
        leases_(etcd, client, target_, /*copies_all=*/job.prefix.empty()) {}

  // Returns OK only after another mirror has finished.
  Status Follow() {
    Status status = Copy();
    if (status.ok()) status = CopyUsersAndRoles(etcd_, client_, target_, output_);
    if (!IsDisplaced(status)) RETURN_IF_ERROR(status);
    for (;; status = Copy()) {
      if (status.ok()) status = FollowChanges();
      EndLagLine();
      if (IsDisplaced(status)) {
        ASSIGN_OR_RETURN(const bool has_finished, AwaitFinish());
        if (has_finished) return OkStatus();
        status = absl::AbortedError("`decree mirror --finish` has failed");
      }
      const bool may_pass = absl::IsAborted(status) || absl::IsUnavailable(status) || absl::IsOutOfRange(status) ||
                            absl::IsDeadlineExceeded(status) || ErrorDetailOf(status).transient() ||
                            ErrorDetailOf(status).reason() == v1::ErrorDetail::REASON_LEASE_NOT_FOUND;
      if (!may_pass || InterruptedBy() != 0) return status;
      Warn(output_, StrCat(status.message(), "; comparing both sides again"));
      std::this_thread::sleep_for(Seconds(1));
    }
  }

  Status Finish() {
    Status status = TryToFinish();
    for (int pass = 1; pass < kFinishPassesMax && absl::IsAborted(status); ++pass) status = TryToFinish();
    if (status.ok()) {
      Report({{"state", "finished"}, {"revision", applied_}},
             StrCat("finished: Decree has etcd's keys of revision ", applied_, "; point the clients at Decree"));
    } else if (target_.Vacate()) {
      Warn(output_,
           "the cut-over has not happened; unless a `decree mirror` is running, nothing follows etcd or renews the "
           "copied leases");
    }
    return absl::IsAborted(status) ? absl::FailedPreconditionError(status.message()) : status;
  }

  void EndLagLine() {
    if (std::exchange(has_open_line_, false)) std::cout << std::endl;
  }

 private:
  void Report(const nlohmann::json& object, const std::string& text) {
    output_.json ? PrintJson(std::cout, object) : void(std::cout << text << '\n');
    std::cout.flush();
  }

  static bool IsDisplaced(const Status& status) {
    return absl::IsAlreadyExists(status) || ErrorDetailOf(status).reason() == v1::ErrorDetail::REASON_GUARD;
  }

  // Returns false if the `--finish` that has displaced this mirror fails. The leases are still renewed meanwhile.
  StatusOr<bool> AwaitFinish() {
    for (bool is_first = true; InterruptedBy() == 0; std::this_thread::sleep_for(Milliseconds(100))) {
      StatusOr<v1::GetResponse> read = client_.Get(kMirrorKey);
      if (absl::IsUnavailable(read.status()) || absl::IsDeadlineExceeded(read.status())) continue;
      ASSIGN_OR_RETURN(const v1::GetResponse marker, std::move(read));
      const uint64_t run = MirrorMarker::Decode(marker.kv().value()).run;
      if (!marker.found() || run == MirrorMarker::kVacant) return !marker.found();
      if (run <= MirrorMarker::kFollowingMax)
        return absl::FailedPreconditionError("another `decree mirror` has taken over, and has not finished");
      if (std::exchange(is_first, false))
        Report({{"state", "waiting"}, {"revision", applied_}},
               "paused until `decree mirror --finish` ends; if that was killed, run it again");
    }
    return absl::CancelledError("interrupted");
  }

  // kAborted asks for another pass. A running mirror is displaced only once etcd is quiet.
  Status TryToFinish() {
    ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader start, EtcdHeader(etcd_, job_.prefix));
    quiet_until_ = start.revision();
    RETURN_IF_ERROR(WatchFrom(quiet_until_ + 1));
    std::this_thread::sleep_for(kQuietTime);
    RETURN_IF_ERROR(ReadExpiries().status());
    RETURN_IF_ERROR(Copy());
    ASSIGN_OR_RETURN(const std::vector<uint64_t> outdated, FindOutdatedLeases(etcd_, client_));
    for (const uint64_t lease : outdated) RETURN_IF_ERROR(leases_.Revoke(lease));
    if (!outdated.empty()) RETURN_IF_ERROR(Copy());
    RETURN_IF_ERROR(CopyUsersAndRoles(etcd_, client_, target_, output_));
    ASSIGN_OR_RETURN(const etcdserverpb::WatchResponse expiries, ReadExpiries());
    RETURN_IF_ERROR(Apply(expiries));
    RETURN_IF_ERROR(target_.Flush());
    RETURN_IF_ERROR(leases_.Update());
    RETURN_IF_ERROR(leases_.RenewAll());
    RETURN_IF_ERROR(target_.Flush());
    return target_.Release();
  }

  // Reads the watch up to etcd's present revision, and returns the events after `applied_`. kAborted if any event is
  // not the deletion of a key whose lease has ended.
  StatusOr<etcdserverpb::WatchResponse> ReadExpiries() {
    ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader now, EtcdHeader(etcd_, job_.prefix));
    etcdserverpb::WatchResponse expiries;
    int64_t ended_lease = 0;
    for (const auto deadline = steady_clock::now() + client_.options().timeout;
         quiet_until_ < static_cast<uint64_t>(now.revision());) {
      ASSIGN_OR_RETURN(const std::optional<etcdserverpb::WatchResponse> response, etcd_.NextEvents(Milliseconds(100)));
      if (response.has_value() ? response->canceled() : steady_clock::now() > deadline)
        return absl::AbortedError("etcd's watch has not reported all changes; run the command again");
      if (!response.has_value()) RETURN_IF_ERROR(etcd_.RequestProgress());
      if (!response.has_value() || response->created()) continue;
      quiet_until_ =
          response->events().empty() ? response->header().revision() : response->events().rbegin()->kv().mod_revision();
      for (const etcdserverpb::Event& event : response->events()) {
        const int64_t lease = event.type() == etcdserverpb::Event::DELETE ? event.prev_kv().lease() : 0;
        ASSIGN_OR_RETURN(const bool is_expiry,
                         lease == 0 || lease == ended_lease ? lease != 0 : HasEndedInEtcd(etcd_, lease));
        if (!is_expiry)
          return absl::AbortedError(StrCat("etcd is still being written to, at the key ", Escape(event.kv().key()),
                                           "; stop its writers, and run the command again"));
        ended_lease = lease;
        if (static_cast<uint64_t>(event.kv().mod_revision()) > applied_) *expiries.add_events() = event;
      }
    }
    return expiries;
  }

  Status WatchFrom(uint64_t revision) {
    auto request = ForEtcdPrefix<etcdserverpb::WatchCreateRequest>(job_.prefix, kv::PrefixEnd(job_.prefix));
    request.set_start_revision(static_cast<int64_t>(revision));
    request.set_prev_kv(job_.finishes);
    return etcd_.Watch(request);
  }

  // Makes the target equal to etcd's present revision.
  Status Copy() {
    ASSIGN_OR_RETURN(etcdserverpb::ResponseHeader header, EtcdHeader(etcd_, job_.prefix));
    RETURN_IF_ERROR(target_.Claim(header.revision()));
    RETURN_IF_ERROR(leases_.Adopt());
    ASSIGN_OR_RETURN(header, EtcdHeader(etcd_, job_.prefix));
    ASSIGN_OR_RETURN(const auto comparison, MirrorComparison::Run(etcd_, header.revision(), client_, 0, job_.prefix));
    RETURN_IF_ERROR(WriteDifferences(*comparison));
    RETURN_IF_ERROR(target_.Write({}, header.revision()));
    RETURN_IF_ERROR(target_.Flush());
    RETURN_IF_ERROR(leases_.Update());
    applied_ = header.revision();
    reported_.clear();
    const uint64_t written = comparison->differences().size();
    Report({{"state", "copied"},
            {"revision", applied_},
            {"keys", comparison->keys()},
            {"written", written},
            {"leases", leases_.size()}},
           StrCat("copied etcd's revision ", applied_, ": ", CountText(comparison->keys()), " (", written,
                  " written now), leases: ", leases_.size()));
    return OkStatus();
  }

  Status WriteDifferences(const MirrorComparison& comparison) {
    std::vector<v1::TxnOperation> deletions;
    for (auto entry = comparison.differences().rbegin(); entry != comparison.differences().rend(); ++entry) {
      if (entry->verdict != Verdict::kExtra && entry->verdict != Verdict::kOutOfOrder) continue;
      ASSIGN_OR_RETURN(const etcdserverpb::KeyValue kv, comparison.Load(*entry));
      deletions.push_back(DeletionOf(kv.key()));
      if (deletions.size() == 100) RETURN_IF_ERROR(target_.Write(std::exchange(deletions, {}), 0));
    }
    RETURN_IF_ERROR(target_.Write(std::move(deletions), 0));
    Progress progress("keys written", comparison.differences().size());
    uint64_t done = 0;
    for (const MirrorComparison::Entry& entry : comparison.differences()) {
      if (InterruptedBy() != 0) return absl::CancelledError("interrupted");
      ++done;
      progress.Update(done, done, done == comparison.differences().size());
      if (entry.verdict == Verdict::kExtra) continue;
      ASSIGN_OR_RETURN(const etcdserverpb::KeyValue kv, comparison.Load(entry));
      ASSIGN_OR_RETURN(v1::TxnOperation put, PutOf(kv));
      RETURN_IF_ERROR(target_.Write({std::move(put)}, 0));
    }
    return OkStatus();
  }

  StatusOr<v1::TxnOperation> PutOf(const etcdserverpb::KeyValue& kv) {
    if (const std::string excess = LimitExceededBy(kv); !excess.empty())
      return absl::FailedPreconditionError(excess + "; change or delete the key, and run the command again");
    RETURN_IF_ERROR(leases_.Ensure(kv.lease()));
    v1::TxnOperation operation;
    operation.mutable_put()->set_key(kv.key());
    operation.mutable_put()->set_value(kv.value());
    operation.mutable_put()->set_lease(kv.lease());
    return operation;
  }

  Status FollowChanges() {
    RETURN_IF_ERROR(WatchFrom(applied_ + 1));
    for (auto report_at = steady_clock::now(); InterruptedBy() == 0;) {
      ASSIGN_OR_RETURN(const std::optional<etcdserverpb::WatchResponse> response, etcd_.NextEvents(Milliseconds(100)));
      if (response.has_value()) RETURN_IF_ERROR(Apply(*response));
      if (steady_clock::now() < report_at) continue;
      RETURN_IF_ERROR(target_.Flush());
      RETURN_IF_ERROR(leases_.Update());
      RETURN_IF_ERROR(ReportLag());
      if (!job_.prefix.empty()) RETURN_IF_ERROR(etcd_.RequestProgress());
      report_at = steady_clock::now() + Seconds(1);
    }
    return absl::CancelledError("interrupted");
  }

  // A response holds whole revisions.
  Status Apply(const etcdserverpb::WatchResponse& response) {
    if (response.canceled()) {
      return absl::AbortedError(response.compact_revision() != 0 ? "etcd has compacted changes that were not copied yet"
                                                                 : "etcd: " + Escape(response.cancel_reason()));
    }
    // Older versions of etcd may report progress too early, so it counts only for the lag.
    if (response.events().empty() && !response.created()) quiet_until_ = response.header().revision();
    std::vector<v1::TxnOperation> operations;
    for (int at = 0; at < response.events_size(); ++at) {
      const etcdserverpb::KeyValue& kv = response.events(at).kv();
      ASSIGN_OR_RETURN(operations.emplace_back(),
                       response.events(at).type() == etcdserverpb::Event::DELETE ? DeletionOf(kv.key()) : PutOf(kv));
      if (at + 1 < response.events_size() && response.events(at + 1).kv().mod_revision() == kv.mod_revision()) continue;
      applied_ = kv.mod_revision();
      RETURN_IF_ERROR(target_.Write(std::exchange(operations, {}), applied_));
    }
    return OkStatus();
  }

  Status ReportLag() {
    ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader now, EtcdHeader(etcd_, job_.prefix));
    const uint64_t reached = std::max(applied_, quiet_until_);
    const uint64_t lag = std::max<uint64_t>(now.revision(), reached) - reached;
    const std::string text = StrCat("following: at etcd's revision ", reached, ", lag ", lag);
    if (std::exchange(reported_, text) == text) return OkStatus();
    has_open_line_ = !output_.json && isatty(STDOUT_FILENO) != 0;
    if (has_open_line_) std::cout << '\r' << text << "      " << std::flush;
    if (!has_open_line_) Report({{"state", "following"}, {"revision", reached}, {"lag", lag}}, text);
    return OkStatus();
  }

  EtcdSource& etcd_;
  Client& client_;
  const Output& output_;
  const MirrorJob& job_;
  MirrorTarget target_;
  LeaseCopies leases_;
  uint64_t applied_ = 0;      // the revision of etcd whose changes were started last
  uint64_t quiet_until_ = 0;  // etcd has reported no further change up to this revision
  std::string reported_;
  bool has_open_line_ = false;
};

// Compares at a revision that a running mirror has reached, so that writers may go on. Returns the exit code.
StatusOr<int> VerifyMirror(EtcdSource& etcd, Client& client, const Output& output, const std::string& prefix) {
  ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader start, EtcdHeader(etcd, prefix));
  uint64_t revision = start.revision();
  uint64_t target_revision = 0;
  for (int attempt = 0; attempt < 20; ++attempt, std::this_thread::sleep_for(Milliseconds(100))) {
    ASSIGN_OR_RETURN(const v1::GetResponse marker, client.Get(kMirrorKey));
    target_revision = marker.header().revision();
    const uint64_t applied = MirrorMarker::Decode(marker.kv().value()).applied;
    revision = std::max(revision, applied);
    if (!marker.found() || applied == revision) break;
  }
  ASSIGN_OR_RETURN(const auto comparison, MirrorComparison::Run(etcd, revision, client, target_revision, prefix));
  constexpr std::array kVerdictNames{"same", "missing", "extra", "different", "out of order"};
  std::vector<MirrorComparison::Entry> differences = comparison->differences();
  std::ranges::stable_sort(differences, {}, &MirrorComparison::Entry::verdict);
  for (size_t at = 0; at < std::min(differences.size(), kDifferencesListedMax); ++at) {
    ASSIGN_OR_RETURN(const etcdserverpb::KeyValue kv, comparison->Load(differences[at]));
    const char* const verdict = kVerdictNames.at(static_cast<size_t>(differences[at].verdict));
    nlohmann::json object{{"difference", verdict}};
    SetBytes(object, "key", kv.key());
    output.json ? PrintJson(std::cout, object) : void(std::cout << verdict << '\t' << Escape(kv.key()) << '\n');
  }
  ASSIGN_OR_RETURN(const std::vector<uint64_t> outdated, FindOutdatedLeases(etcd, client));
  for (size_t at = 0; at < std::min(outdated.size(), kDifferencesListedMax); ++at) {
    const std::string lease = LeaseText(outdated[at]);
    output.json ? PrintJson(std::cout, {{"difference", "ttl"}, {"lease", lease}})
                : void(std::cout << "ttl\tlease " << lease << '\n');
  }
  const size_t count = differences.size() + outdated.size();
  if (output.json) {
    PrintJson(std::cout, {{"revision", revision}, {"keys", comparison->keys()}, {"differences", count}});
  } else {
    std::cout << "compared " << CountText(comparison->keys()) << " of etcd's revision " << revision << ": "
              << (count == 0 ? "no differences" : StrCat("differences: ", count)) << '\n';
  }
  return count == 0 ? kDone : kRefused;
}

StatusOr<int> RunMirrorJob(Client& client, const Output& output, const MirrorJob& job) {
  ASSIGN_OR_RETURN(const std::unique_ptr<EtcdSource> etcd, EtcdSource::Create({.endpoints = job.endpoints,
                                                                               .tls = job.tls,
                                                                               .user = job.user,
                                                                               .password = job.password,
                                                                               .timeout = client.options().timeout}));
  if (job.verifies) return VerifyMirror(*etcd, client, output, job.prefix);
  StopOnSignals();
  ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader header, EtcdHeader(*etcd, job.prefix));
  EtcdMirror mirror(*etcd, client, output, job, header.cluster_id());
  const Status status = job.finishes ? mirror.Finish() : mirror.Follow();
  mirror.EndLagLine();
  RETURN_IF_ERROR(status);
  if (!job.finishes && !output.json) std::cout << "`decree mirror --finish` has finished\n";
  return kDone;
}

}  // namespace

int RunMirror(Client& client, const Output& output, const MirrorJob& job) {
  const StatusOr<int> code = RunMirrorJob(client, output, job);
  if (code.ok()) return *code;
  if (InterruptedBy() == 0) return Fail(output, code.status());
  Fail(output, absl::CancelledError("interrupted; the same command resumes"));
  return kInterrupted + InterruptedBy();
}

}  // namespace decree::rpc::cli
