#include "rpc/service/kv/reader.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <glog/logging.h>

#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree::rpc {
namespace {

Failure ForeignToken(const std::string& why) {
  Failure failure =
      NotExecuted(absl::StatusCode::kFailedPrecondition, StrCat(why, "; discard the token, and read again"));
  failure.detail.set_reason(v1::ErrorDetail::REASON_FOREIGN_TOKEN);
  return failure;
}

}  // namespace

ReadRequest ReadRequest::Of(v1::ReadMode mode, const v1::Freshness& freshness, bool may_ask, Duration time_left) {
  constexpr uint64_t kForEverUs = uint64_t{1} << 50;
  const std::chrono::microseconds bound(std::min(freshness.staleness_max_us(), kForEverUs));
  ReadRequest request{.demand = {.mode = mode, .staleness_max = bound, .or_linearizable = freshness.or_linearizable()},
                      .may_ask = may_ask,
                      .time_left = time_left};
  if (freshness.wait_max_us() != 0) {
    const std::chrono::microseconds wait(std::min(freshness.wait_max_us(), kForEverUs));
    request.time_left = std::min<Duration>(time_left, wait);
  }
  if (freshness.at_least().empty()) return request;
  const ReadToken token = ReadToken::Decode(freshness.at_least()).value();
  request.demand.revision = token.revision;
  request.cluster = token.cluster;
  return request;
}

// A read that could not be served at once. Whatever it waits for holds a reference to it.
//
// One that lacks its token's revision waits for that, and asks the leader meanwhile: an idle follower would otherwise
// hear of the last write only with the next heartbeat, and never learn that a token is ahead of the whole cluster.
class Reader::Read : public std::enable_shared_from_this<Read> {
 public:
  Read(Reader& reader, const ReadRequest& request, OnEnd done)
      : reader_(reader),
        leadership_(reader.leadership_),
        request_(request),
        done_(std::move(done)),
        deadline_timer_(reader.loop_.timers(), [this] { GiveUp(); }) {
    deadline_timer_.Set(AnswerBy(reader.loop_.Now(), request.time_left));
  }

  // Makes an attempt: the first, or another after something has changed.
  void Try() {
    if (has_ended_) return;
    if (reader_.is_closing_) return Fail(leadership_.Closing());
    Judge();
    if (!has_ended_) AskLeader();
  }

  // Ends the read, unless there is something to wait for.
  void Judge() {
    StopCatchingUp();
    if (reader_.HasForeignToken(request_)) return FailForToken();
    if (reader_.AwaitsJump(request_)) return;
    const ReadVerdict verdict = JudgeRead(request_.demand, reader_.node_, reader_.revision());
    switch (verdict.step) {
      case ReadVerdict::Step::kRead:
        return End(std::nullopt, reader_.Assure(request_, verdict));
      case ReadVerdict::Step::kConfirm:
        return;
      case ReadVerdict::Step::kCatchUp:
        behind_ = reader_.behind_.emplace(request_.demand.revision, shared_from_this());
        return;
      case ReadVerdict::Step::kTooStale:
        return Fail(leadership_.TooStale(verdict.staleness, request_.demand.staleness_max));
      case ReadVerdict::Step::kNoState:
        return Fail(leadership_.NoMember());
    }
  }

 private:
  void AskLeader() {
    if (leadership_.LacksUsableStore() && !behind_.has_value()) return Fail(leadership_.NoUsableStore(kNotServed));
    if (leadership_.IsStalled()) return behind_.has_value() ? GiveUp() : Fail(leadership_.Stalled(kNotServed));
    if (leadership_.LiveLeader() == paxos::kNoNode || leadership_.IsJumpPending()) return WaitForLeader();
    if (!request_.may_ask && leadership_.Leader() != leadership_.self()) {
      return behind_.has_value() ? WaitForLeader() : Fail(leadership_.NotLeading(""));
    }
    reader_.node_.Read([self = shared_from_this()](paxos::ReadEnd end) { self->OnReadEnd(end); },
                       request_.demand.proof());
  }

  void OnReadEnd(paxos::ReadEnd end) {
    if (has_ended_) return;
    if (end.granted) return OnGranted();
    switch (end.reason) {
      case paxos::RefusedRead::Reason::kOverloaded:
        return Fail(Overloaded(StrCat("too many reads are waiting at ", leadership_.Name())));
      case paxos::RefusedRead::Reason::kLeaderTooOld:
        return Fail(leadership_.LeaderTooOld());
      default:
        return WaitForLeader();
    }
  }

  void OnGranted() {
    if (reader_.HasForeignToken(request_) || reader_.revision() < request_.demand.revision) return FailForToken();
    const v1::ReadMode asked = request_.demand.mode;
    End(std::nullopt, {.mode = IsLocal(asked) ? v1::READ_MODE_LINEARIZABLE : asked, .staleness = Duration::zero()});
  }

  void WaitForLeader() {
    const Time now = reader_.loop_.Now();
    waits_since_ = std::min(waits_since_, now);
    const bool has_waited = now - waits_since_ >= reader_.room_.patience();
    if ((has_waited || !leadership_.MayHelpSoon()) && !WaitsForLeader()) return GiveUp();
    reader_.room_.Enter([self = shared_from_this()] { self->Try(); });
  }

  bool WaitsForLeader() const {
    const Requester* const requester = request_.requester;
    return requester != nullptr && !IsLocal(request_.demand.mode) && !requester->IsGone() &&
           !reader_.node_.replica().is_halted() &&
           (reader_.loop_.Now() - waits_since_ < request_.leader_wait_min || requester->Identity().WaitsForLeader());
  }

  void GiveUp() {
    // Unless such a caller chose a read mode, this node added the revision to a read that must work without a quorum.
    if (behind_.has_value() && leadership_.MayServe() && request_.requester != nullptr &&
        request_.requester->Identity().never_retries && request_.requester->Identity().read_mode.empty()) {
      return End(std::nullopt, {.mode = v1::READ_MODE_STALE});
    }
    Fail(behind_.has_value() ? leadership_.Behind(reader_.revision(), request_.demand.revision)
                             : leadership_.NotConfirmed());
  }

  void FailForToken() {
    if (reader_.HasForeignToken(request_)) {
      return Fail(ForeignToken("the read token is from another cluster, or older than a restore from a backup"));
    }
    Fail(ForeignToken(StrCat("the read token is for revision ", request_.demand.revision,
                             ", but the cluster's newest is ", reader_.revision())));
  }

  void Fail(Failure failure) { End(leadership_.WithLeader(std::move(failure)), {}); }

  void End(const std::optional<Failure>& failure, const Assurance& assurance) {
    CHECK(!std::exchange(has_ended_, true)) << "a read ends twice";
    const std::shared_ptr<Read> self = shared_from_this();
    deadline_timer_.Cancel();
    StopCatchingUp();
    // Releases the call, even if something still refers to the read.
    const OnEnd done = std::exchange(done_, nullptr);
    done(failure, assurance);
  }

  // The caller must hold a reference to the read.
  void StopCatchingUp() {
    if (behind_.has_value()) reader_.behind_.erase(*std::exchange(behind_, std::nullopt));
  }

  Reader& reader_;
  const Leadership& leadership_;
  const ReadRequest request_;
  OnEnd done_;
  Timer deadline_timer_;
  std::optional<Behind::iterator> behind_;  // while it waits for its token's revision
  Time waits_since_ = kTimeNever;           // since when it has waited for a leader
  bool has_ended_ = false;
};

bool Reader::HasForeignToken(const ReadRequest& request) const {
  return request.cluster.has_value() && leadership_.MayServe() && *request.cluster != leadership_.ClusterTag();
}

bool Reader::AwaitsJump(const ReadRequest& request) const {
  return leadership_.IsJumpPending() && !IsLocal(request.demand.mode);
}

Assurance Reader::Assure(const ReadRequest& request, const ReadVerdict& verdict) {
  if (IsLocal(request.demand.mode)) ++stale_reads_;
  return {.mode = request.demand.mode, .staleness = verdict.staleness};
}

std::optional<Assurance> Reader::MayReadNow(const ReadRequest& request) {
  if (HasForeignToken(request) || AwaitsJump(request)) return std::nullopt;
  const ReadVerdict verdict = JudgeRead(request.demand, node_, revision());
  return verdict.step == ReadVerdict::Step::kRead ? std::optional(Assure(request, verdict)) : std::nullopt;
}

void Reader::Start(const ReadRequest& request, OnEnd done) {
  std::make_shared<Read>(*this, request, std::move(done))->Try();
}

void Reader::AfterTurn() {
  while (!behind_.empty() && behind_.begin()->first <= revision()) {
    const std::shared_ptr<Read> read = behind_.begin()->second;
    read->Judge();
  }
}

}  // namespace decree::rpc
