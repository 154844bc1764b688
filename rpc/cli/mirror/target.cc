#include "rpc/cli/mirror/target.h"

#include <random>
#include <set>
#include <sstream>

#include "decree/range_reader.h"
#include "kv/limits.h"
#include "paxos/base/time.h"
#include "paxos/core/protocol/feature_level.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/node_answers.h"

namespace decree::rpc::cli {
namespace {

// etcd will not make that many revisions before the cut-over.
constexpr uint64_t kRevisionLead = uint64_t{1} << 32;
constexpr size_t kPendingTxnsMax = 256;
constexpr size_t kPendingBytesMax = 4 << 20;
// Leaves space for the marker, twice.
constexpr size_t kOperationBytesMax = kv::kTransactionBytesMax - (64 << 10);

Status TakenOver() { return absl::AlreadyExistsError("another `decree mirror` has finished or taken over"); }

// Replaces the marker if it still belongs to this run, at whatever step. The first result is the former marker.
v1::TxnRequest ReplacementOf(uint64_t run, const MirrorMarker& next) {
  v1::TxnRequest request;
  *request.add_compares() = Subject::Key(kMirrorKey).value() > StrCat(run, " ");
  *request.add_compares() = Subject::Key(kMirrorKey).value() < StrCat(run, "!");
  v1::PutRequest& put = *request.add_then()->mutable_put();
  put.set_key(kMirrorKey);
  put.set_value(next.Encode());
  put.set_return_previous(true);
  return request;
}

Status ForeignWrite(const std::string& key) {
  return absl::FailedPreconditionError(
      StrCat("another client has written ", key.empty() ? "a key" : "the key " + Escape(key),
             " in Decree. If the cut-over is done, delete the key ", kMirrorKey,
             ". Otherwise stop that client, and give --discard-writes to replace its writes with etcd's keys"));
}

}  // namespace

std::string MirrorMarker::Encode() const { return StrCat(run, " ", step, " ", applied, " ", source); }

MirrorMarker MirrorMarker::Decode(const std::string& text) {
  MirrorMarker marker;
  std::istringstream in(text);
  return std::getline(in >> marker.run >> marker.step >> marker.applied >> std::ws, marker.source) ? marker
                                                                                                   : MirrorMarker();
}

MirrorTarget::MirrorTarget(Client& client, std::string source, bool discards_writes, bool finishes)
    : client_(client), discards_writes_(discards_writes), marker_{.source = std::move(source)} {
  std::random_device random;
  marker_.run = std::uniform_int_distribution<uint64_t>(MirrorMarker::kVacant + 1, MirrorMarker::kFollowingMax)(random);
  if (finishes) marker_.run += MirrorMarker::kFollowingMax;
  guard_.set_key(kMirrorKey);
}

StatusOr<std::string> MirrorTarget::FindWrittenKey(uint64_t first, uint64_t last) {
  v1::RangeRequest request;
  request.set_keys_only(true);
  request.set_limit(2);
  request.set_min_mod_revision(first);
  request.set_max_mod_revision(last);
  RangeReader reader(client_, request);
  for (const KeyView written : reader) {
    if (written.key != kMirrorKey) return std::string(written.key);
  }
  RETURN_IF_ERROR(Status(reader.status()));
  return "";
}

Status MirrorTarget::CheckUnused(const v1::GetResponse& marker) {
  const MirrorMarker found = MirrorMarker::Decode(marker.kv().value());
  if (has_claimed_ && found.run != marker_.run && found.run != MirrorMarker::kVacant) return TakenOver();
  if (found.source != marker_.source) {
    ASSIGN_OR_RETURN(std::string key, FindWrittenKey(0, 0));
    if (key.empty() && marker.found() && found.source.empty()) key = kMirrorKey;
    if (key.empty()) return OkStatus();
    return absl::FailedPreconditionError(
        found.source.empty()
            ? StrCat("the target must be empty, but has the key ", Escape(key),
                     "; mirror into a new cluster. After --finish, only --verify works")
            : StrCat("the target mirrors ", Escape(found.source), ", not ", marker_.source,
                     "; give the same --from-etcd and --prefix as before, or mirror into a new cluster"));
  }
  if (discards_writes_) return OkStatus();
  if (found.run == 0) return ForeignWrite("");
  // Deletions alone may come from leases that expired while no mirror ran.
  if (marker.kv().mod_revision() == marker.header().revision()) return OkStatus();
  ASSIGN_OR_RETURN(const std::string key, FindWrittenKey(marker.kv().mod_revision() + 1, marker.header().revision()));
  return key.empty() ? OkStatus() : ForeignWrite(key);
}

Status MirrorTarget::RaiseRevision(uint64_t etcd_revision) {
  v1::JumpRevisionRequest jump;
  jump.set_revision_min(etcd_revision + kRevisionLead);
  ASSIGN_OR_RETURN(const std::optional<v1::Guard> guard, Fence());
  v1::CompactRequest compact;
  if (guard.has_value()) {
    jump.mutable_guard()->set_key(guard->key());
    jump.mutable_guard()->set_create_revision(guard->create_revision());
    *compact.mutable_header()->mutable_guard() = *guard;
  }
  ASSIGN_OR_RETURN(const v1::JumpRevisionResponse jumped, client_.Async(jump).Get());
  revision_ = jumped.revision();
  compact.set_revision(revision_);
  RETURN_IF_ERROR(Fence().status());
  return client_.Async(compact).Get().status();
}

StatusOr<std::optional<v1::Guard>> MirrorTarget::Fence() {
  ASSIGN_OR_RETURN(const v1::GetResponse marker, client_.Get(kMirrorKey));
  if (MirrorMarker::Decode(marker.kv().value()).run != marker_.run) return TakenOver();
  return guards_everything_ ? std::optional(guard_) : std::nullopt;
}

StatusOr<uint64_t> MirrorTarget::ReplaceMarker(const v1::GetResponse& marker) {
  // An unused step also stops this run's own transactions that are still under way.
  ++marker_.step;
  marker_.applied = 0;
  v1::TxnRequest request = ReplacementOf(MirrorMarker::Decode(marker.kv().value()).run, marker_);
  if (!marker.found()) {
    // The marker is missing after a cut-over too.
    request.clear_compares();
    *request.add_compares() = Subject::Range(std::string(1, '\0'), std::string(kv::kKeyBytesMax, '\xff')).IsMissing();
  }
  *request.add_compares() = Subject::Key(kMirrorKey).create_revision() == marker.kv().create_revision();
  ASSIGN_OR_RETURN(const v1::TxnResponse response, client_.Txn(request));
  if (!response.succeeded())
    return absl::FailedPreconditionError(
        "another `decree mirror` or client has changed Decree just now, so nothing was written; run the command again");
  has_claimed_ = true;
  revision_ = response.header().revision();
  guard_.set_create_revision(marker.found() ? marker.kv().create_revision() : revision_);
  if (discards_writes_) return revision_ + 1;
  return std::max(marker.header().revision(), response.results(0).put().previous().mod_revision()) + 1;
}

bool MirrorTarget::Vacate() {
  // The next claim looks for other clients' writes only after the marker's revision.
  if (has_claimed_ && Flush().ok())
    client_.Txn(ReplacementOf(marker_.run, {.source = marker_.source, .run = MirrorMarker::kVacant})).IgnoreError();
  return has_claimed_;
}

Status MirrorTarget::Claim(uint64_t etcd_revision) {
  pending_.clear();
  pending_bytes_ = 0;
  ASSIGN_OR_RETURN(const v1::GetResponse marker, client_.Get(kMirrorKey));
  RETURN_IF_ERROR(CheckUnused(marker));
  if (!has_claimed_) {
    for (const NodeAnswer& node : AskAll(client_))
      guards_everything_ |= node.status.ok() && node.status->level().number() >= paxos::kShortJumpsLevel;
  }
  ASSIGN_OR_RETURN(const uint64_t unchecked, ReplaceMarker(marker));
  discards_writes_ = false;
  if (unchecked < revision_) RETURN_IF_ERROR(CheckNoWrites(unchecked, revision_));
  // An earlier run may have been interrupted before its jump.
  const bool is_new = MirrorMarker::Decode(marker.kv().value()).source != marker_.source;
  if (!is_new && revision_ >= etcd_revision + kRevisionLead / 2) return OkStatus();
  const uint64_t claimed_at = revision_;
  RETURN_IF_ERROR(RaiseRevision(etcd_revision));
  return CheckNoWrites(claimed_at, revision_);
}

Status MirrorTarget::Write(std::vector<v1::TxnOperation> operations, uint64_t applied) {
  v1::TxnRequest request;
  size_t bytes = 0;
  std::set<std::string> keys;  // A revision of etcd may delete a key and put it again.
  for (v1::TxnOperation& operation : operations) {
    const size_t more = operation.ByteSizeLong() + 8;
    const std::string& key = operation.has_put() ? operation.put().key() : operation.delete_().key();
    if (keys.size() + 1 == kv::kOperationsMax || bytes + more > kOperationBytesMax || keys.contains(key)) {
      RETURN_IF_ERROR(Start(std::exchange(request, {}), 0));
      bytes = 0;
      keys.clear();
    }
    keys.insert(key);
    bytes += more;
    *request.add_then() = std::move(operation);
  }
  return Start(std::move(request), applied);
}

Status MirrorTarget::Start(v1::TxnRequest request, uint64_t applied) {
  while (pending_.size() >= kPendingTxnsMax || pending_bytes_ >= kPendingBytesMax) RETURN_IF_ERROR(SettleOldest());
  *request.add_compares() = Subject::Key(kMirrorKey).value() == marker_.Encode();
  ++marker_.step;
  marker_.applied = applied;
  v1::PutRequest& put = *request.add_then()->mutable_put();
  put.set_key(kMirrorKey);
  put.set_value(marker_.Encode());
  pending_bytes_ += request.ByteSizeLong();
  Future<v1::TxnResponse> response = client_.Async(request);
  pending_.push_back({.request = std::move(request), .response = std::move(response)});
  return OkStatus();
}

Status MirrorTarget::SettleOldest() {
  ASSIGN_OR_RETURN(v1::TxnResponse response, pending_.front().response.Get());
  if (!response.succeeded()) {
    // It arrived too early, so all later ones fail too.
    for (const Pending& later : pending_) later.response.WaitFor(Duration::max());
    ASSIGN_OR_RETURN(response, client_.Txn(pending_.front().request));
    if (!response.succeeded()) return TakenOver();
    for (size_t at = 1; at < pending_.size(); ++at) pending_[at].response = client_.Async(pending_[at].request);
  }
  pending_bytes_ -= pending_.front().request.ByteSizeLong();
  pending_.pop_front();
  if (response.header().revision() != revision_ + 1) return NoteForeignRevisions(response.header().revision() - 1);
  ++revision_;
  return OkStatus();
}

Status MirrorTarget::CheckNoWrites(uint64_t first, uint64_t last) {
  ASSIGN_OR_RETURN(const std::string key, FindWrittenKey(first, last));
  if (key.empty()) return OkStatus();
  // A mirror that has taken over meanwhile must stop too.
  v1::PutRequest put;
  *put.mutable_header()->mutable_guard() = guard_;
  put.set_key(kMirrorKey);
  put.set_value(MirrorMarker{.source = marker_.source}.Encode());
  RETURN_IF_ERROR(Status(client_.Put(put).status()));
  return ForeignWrite(key);
}

Status MirrorTarget::NoteForeignRevisions(uint64_t last) {
  RETURN_IF_ERROR(CheckNoWrites(revision_ + 1, last));
  return absl::AbortedError("keys were deleted in Decree");
}

Status MirrorTarget::Flush() {
  while (!pending_.empty()) RETURN_IF_ERROR(SettleOldest());
  ASSIGN_OR_RETURN(const v1::GetResponse marker, client_.Get(kMirrorKey));
  if (marker.kv().value() != marker_.Encode()) return TakenOver();
  return marker.header().revision() == revision_ ? OkStatus() : NoteForeignRevisions(marker.header().revision());
}

Status MirrorTarget::Release() {
  ASSIGN_OR_RETURN(const v1::CompareAndDeleteResponse response, client_.CompareAndDelete(kMirrorKey, marker_.Encode()));
  return response.deleted() ? OkStatus() : TakenOver();
}

}  // namespace decree::rpc::cli
