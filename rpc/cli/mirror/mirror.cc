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
                job.discards_writes),
        leases_(etcd, client, /*copies_all=*/job.prefix.empty()) {}

  // Returns only with an error, or when interrupted.
  Status Follow() {
    RETURN_IF_ERROR(Copy().status());
    RETURN_IF_ERROR(CopyUsersAndRoles(etcd_, client_, output_));
    for (Status status = FollowChanges();;) {
      const bool may_pass = absl::IsAborted(status) || absl::IsUnavailable(status) || absl::IsOutOfRange(status) ||
                            absl::IsDeadlineExceeded(status) || ErrorDetailOf(status).transient() ||
                            ErrorDetailOf(status).reason() == v1::ErrorDetail::REASON_LEASE_NOT_FOUND;
      if (!may_pass || InterruptedBy() != 0) return status;
      EndLagLine();
      Warn(output_, StrCat(status.message(), "; comparing both sides again"));
      std::this_thread::sleep_for(Seconds(1));
      status = Copy().status();
      if (status.ok()) status = FollowChanges();
    }
  }

  Status Finish() {
    bool has_waited = false;
    for (int pass = 0; pass < kFinishPassesMax; ++pass) {
      const auto quiet_until = steady_clock::now() + kQuietTime;
      const StatusOr<uint64_t> written = Copy();
      if (absl::IsAborted(written.status())) continue;
      RETURN_IF_ERROR(written.status());
      // Outside a prefix etcd may stay in use, so only a pass without differences shows that the keys are quiet.
      if (job_.prefix.empty() || !has_waited || *written != 0) {
        std::this_thread::sleep_until(quiet_until);
        has_waited = true;
        ASSIGN_OR_RETURN(const etcdserverpb::ResponseHeader now, EtcdHeader(etcd_, job_.prefix));
        if (now.revision() != static_cast<int64_t>(applied_)) continue;
      }
      RETURN_IF_ERROR(target_.Flush());
      RETURN_IF_ERROR(CopyUsersAndRoles(etcd_, client_, output_));
      RETURN_IF_ERROR(target_.Release());
      Report({{"state", "finished"}, {"revision", applied_}},
             StrCat("finished: Decree has etcd's keys of revision ", applied_, "; point the clients at Decree"));
      return OkStatus();
    }
    return absl::FailedPreconditionError("etcd is still being written to; stop its writers, and run the command again");
  }

  void EndLagLine() {
    if (std::exchange(has_open_line_, false)) std::cout << std::endl;
  }

 private:
  void Report(const nlohmann::json& object, const std::string& text) {
    output_.json ? PrintJson(std::cout, object) : void(std::cout << text << '\n');
    std::cout.flush();
  }

  // Makes the target equal to etcd's present revision. Returns the number of keys that differed.
  StatusOr<uint64_t> Copy() {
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
    return written;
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
    auto request = ForEtcdPrefix<etcdserverpb::WatchCreateRequest>(job_.prefix, kv::PrefixEnd(job_.prefix));
    request.set_start_revision(static_cast<int64_t>(applied_ + 1));
    RETURN_IF_ERROR(etcd_.Watch(request));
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
  if (output.json) {
    PrintJson(std::cout, {{"revision", revision}, {"keys", comparison->keys()}, {"differences", differences.size()}});
  } else {
    std::cout << "compared " << CountText(comparison->keys()) << " of etcd's revision " << revision << ": "
              << (differences.empty() ? "no differences" : StrCat("differences: ", differences.size())) << '\n';
  }
  return differences.empty() ? kDone : kRefused;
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
  if (job.finishes || !absl::IsAlreadyExists(status)) RETURN_IF_ERROR(status);
  if (!status.ok() && !output.json) std::cout << status.message() << '\n';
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
