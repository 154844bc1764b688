#include "paxos/node/snapshot_transfer.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

constexpr Duration kHeldFor = Seconds(300);

}  // namespace

void SnapshotTransfer::Read(const SnapshotRead& read, Time now) {
  const SnapshotRequest& request = read.request;
  Held& held = held_[read.to];
  // It asks again, and will have its answer.
  if (held.life == read.life && held.is_reading) return;
  if (request.slot == kNoSlot) {
    held = {.life = read.life, .reader = machine_.TakeSnapshot(), .used = now};
    LOG(INFO) << "sending a snapshot: to=n" << read.to << " slot=" << held.reader->slot()
              << " bytes=" << held.reader->bytes();
  }
  const bool is_held = held.life == read.life && held.reader != nullptr;
  if (request.slot != kNoSlot && !(is_held && held.reader->slot() == request.slot)) {
    RARE_CASE("a snapshot was asked for that is not held any more");
    return on_read_(read, {.number = request.number, .slot = {}});
  }
  held.used = now;
  held.is_reading = true;
  auto answer = std::make_shared<SnapshotAnswer>(
      SnapshotAnswer{.number = request.number, .slot = held.reader->slot(), .total_bytes = held.reader->bytes()});
  work_.push_back({.run = [answer, reader = held.reader, position = request.position,
                           bytes = std::min<size_t>(request.bytes_max,
                                                    piece_bytes_)] { answer->piece = reader->Read(position, bytes); },
                   .done =
                       [this, answer, read] {
                         const auto held = held_.find(read.to);
                         if (held != held_.end() && held->second.life == read.life) held->second.is_reading = false;
                         on_read_(read, std::move(*answer));
                       }});
}

void SnapshotTransfer::Write(ReceivedPiece piece) {
  if (piece.attempt != attempt_) {
    DropReceived();
    attempt_ = piece.attempt;
    writer_ = machine_.ReceiveSnapshot(piece.slot, piece.total_bytes);
    has_failed_ = std::make_shared<bool>(false);
  }
  auto written = std::make_shared<std::optional<Status>>();
  const uint64_t attempt = piece.attempt;
  const uint64_t total_bytes = piece.total_bytes;
  work_.push_back({.run =
                       [writer = writer_, has_failed = has_failed_, written, piece = std::move(piece)] {
                         // Without the one before it is of no use.
                         if (*has_failed) return;
                         *written = writer->Write(piece.bytes);
                         if ((*written)->ok() && piece.is_last) *written = writer->Finish();
                         *has_failed = !(*written)->ok();
                       },
                   .done =
                       [this, attempt, total_bytes, written] {
                         if (!written->has_value()) return;
                         if (absl::IsResourceExhausted(**written)) lacks_room_ = total_bytes;
                         on_written_(attempt, **written);
                       }});
}

Status SnapshotTransfer::Install() {
  CHECK(writer_ != nullptr);
  const Status installed = writer_->Install();
  DropReceived();
  return installed;
}

void SnapshotTransfer::DropReceived() {
  attempt_ = 0;
  if (writer_ == nullptr) return;
  // Behind all that is still to be done with it.
  work_.push_back({.run = [writer = std::exchange(writer_, nullptr)]() mutable { writer.reset(); }, .done = [] {}});
}

void SnapshotTransfer::Tidy(const Replica& replica, Time now) {
  std::erase_if(held_, [&](const auto& item) {
    const auto& [node, held] = item;
    return now >= held.used + kHeldFor || (held.reader != nullptr && replica.HeldBy(node) >= held.reader->slot());
  });
  if (replica.learner().snapshot().attempt() != attempt_) DropReceived();
}

std::optional<BackgroundWork> SnapshotTransfer::TakeWork() {
  if (work_.empty()) return std::nullopt;
  BackgroundWork work = std::move(work_.front());
  work_.pop_front();
  return work;
}

Time SnapshotTransfer::NextDeadline() const {
  Time next = kTimeNever;
  for (const auto& [node, held] : held_) next = std::min(next, held.used + kHeldFor);
  return next;
}

}  // namespace decree::paxos
