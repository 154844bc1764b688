#include "paxos/core/learner/snapshot_fetch.h"

#include <algorithm>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

// By then everybody who lives has said how far its log reaches back.
constexpr Duration kBeginAfter = Seconds(2);
// Doubled so often where states turn out to be of no use, as on a full disk.
constexpr uint32_t kWaitDoublingsMax = 5;
constexpr Duration kAskAgainAfter = Seconds(2);
// Another source sends everything from the start. So a silent one is waited for as long as that would take, but no
// longer than this.
constexpr Duration kSourceSilentMax = Seconds(30);
// A source that is back, or a link, is found out about soon enough.
constexpr uint32_t kTimeoutsMax = 3;
constexpr uint32_t kWritingMax = 2;
constexpr size_t kPieceBytesMin = 32 << 10;
// For so long a piece may keep others waiting who share the link.
constexpr Duration kQueueTarget = Milliseconds(100);

Options ForWindow(Options options) {
  options.fetch_window_bytes_max = options.snapshot_piece_bytes;
  options.fetch_piece_bytes = std::min(kPieceBytesMin, options.snapshot_piece_bytes);
  options.fetch_queue_min = options.fetch_queue_max = kQueueTarget;
  return options;
}

}  // namespace

SnapshotFetch::SnapshotFetch(const Options& options) : options_(options), window_(ForWindow(options)) {}

void SnapshotFetch::Pump(const CatchUp& peers, const MissingState& missing, Time now, Outbox& outbox) {
  if (slot_ != kNoSlot && slot_ < missing.first_useful) {
    RARE_CASE("a snapshot was not needed any more");
    Stop();
  }
  const Duration patience = std::clamp(heard_at_ - began_at_, kAskAgainAfter, kSourceSilentMax);
  const bool is_silent = is_asked_ && now >= heard_at_ + patience;
  if (source_ == kNoNode || is_silent) {
    const NodeId source = peers.ChooseStateSource(missing, is_silent ? source_ : useless_, now);
    if (source_ == kNoNode) {
      begin_at_ = source == kNoNode ? kTimeNever : std::min(begin_at_, now + kBeginAfter * (1 << failures_));
      if (now < begin_at_) return;
    }
    if (source != kNoNode && source != source_) Begin(source, now);
  }
  if (!has_all_ && now >= ask_at_ && (is_asked_ || writing_ < kWritingMax)) Ask(now, outbox);
}

void SnapshotFetch::Begin(NodeId source, Time now) {
  RARE_CASE("a snapshot was begun");
  Stop();
  ++attempt_;
  source_ = source;
  ask_at_ = began_at_ = heard_at_ = now;
  window_.Reset();
}

void SnapshotFetch::Ask(Time now, Outbox& outbox) {
  if (is_asked_) {
    RARE_CASE("a piece of a snapshot was asked for again");
    window_.OnTimeout();
    timeouts_ = std::min(timeouts_ + 1, kTimeoutsMax);
  }
  ++number_;
  is_asked_ = true;
  ask_at_ = now + std::min(std::max(kAskAgainAfter, window_.patience()) * (1 << timeouts_), kSourceSilentMax);
  window_.OnFetch(number_, now);
  outbox.Send(source_, Life(),
              SnapshotRequest{.number = number_, .slot = slot_, .position = next_, .bytes_max = window_.bytes()});
}

void SnapshotFetch::OnAnswer(NodeId from, const SnapshotAnswer& answer, Slot first_useful, Time now, Output& out) {
  if (from != source_ || !is_asked_ || answer.number != number_) return;
  // Another state than before: the source has let go of that one.
  if (answer.slot == kNoSlot || answer.slot < first_useful || (slot_ != kNoSlot && answer.slot != slot_))
    return GiveUpSource();
  LOG_IF(INFO, slot_ == kNoSlot) << "the missing entries were trimmed from every log; downloading a snapshot from n"
                                 << source_ << ": slot=" << answer.slot << " bytes=" << answer.total_bytes
                                 << " first_useful=" << first_useful;
  is_asked_ = false;
  heard_at_ = now;
  timeouts_ = 0;
  window_.OnAnswer(number_, now);
  slot_ = answer.slot;
  next_ = answer.piece.next;
  has_all_ = next_.empty();
  total_ = answer.total_bytes;
  received_ += answer.piece.bytes.size();
  ++writing_;
  ask_at_ = now + Seconds(1) * static_cast<int64_t>(answer.piece.bytes.size()) /
                      static_cast<int64_t>(options_.snapshot_bytes_per_second);
  out.received_pieces.push_back(
      {.attempt = attempt_, .slot = slot_, .total_bytes = total_, .bytes = answer.piece.bytes, .is_last = has_all_});
}

void SnapshotFetch::OnWritten(uint64_t attempt, bool is_sound) {
  if (attempt != this->attempt()) return;
  --writing_;
  if (!is_sound) OnUseless();
}

void SnapshotFetch::GiveUpSource() {
  RARE_CASE("a source of snapshots was given up");
  useless_ = source_;
  Stop();
}

void SnapshotFetch::OnUseless() {
  failures_ = std::min(failures_ + 1, kWaitDoublingsMax);
  GiveUpSource();
}

void SnapshotFetch::OnRoomMade() {
  failures_ = 0;
  if (source_ == kNoNode) begin_at_ = kTimeNever;  // The next Pump sets it anew.
}

void SnapshotFetch::OnInstalled() {
  failures_ = 0;
  useless_ = kNoNode;
  Stop();
}

void SnapshotFetch::Stop() {
  source_ = kNoNode;
  slot_ = kNoSlot;
  next_.clear();
  has_all_ = false;
  is_asked_ = false;
  writing_ = 0;
  received_ = 0;
  total_ = 0;
  timeouts_ = 0;
  begin_at_ = kTimeNever;
}

std::optional<SnapshotProgress> SnapshotFetch::progress() const {
  if (source_ == kNoNode) return std::nullopt;
  return SnapshotProgress{.source = source_, .slot = slot_, .received_bytes = received_, .total_bytes = total_};
}

Time SnapshotFetch::NextDeadline() const {
  if (source_ == kNoNode) return begin_at_;
  return has_all_ || (!is_asked_ && writing_ >= kWritingMax) ? kTimeNever : ask_at_;
}

}  // namespace decree::paxos
