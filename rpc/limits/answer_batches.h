#pragma once
// Collects a stream's answers while earlier ones are being written. They leave in batches, one after the other.

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "rpc/limits/budget.h"

namespace decree::rpc {

template <typename Message>
class AnswerBatches {
 public:
  // The batch for the next answer. `room` covers at least the answer's size on the wire.
  Message& ForNext(Budget::Piece room) {
    if (batches_.empty() || batches_.back().is_sealed || batches_.back().room.bytes() >= kBatchBytes)
      batches_.emplace_back();
    room.Resize(room.bytes() + kOverheadBytes);
    batches_.back().room.Join(std::move(room));
    return batches_.back().message;
  }
  // Queues a batch to which nothing is added.
  void AddSealed(Message message, Budget::Piece room) {
    room.Resize(room.bytes() + kOverheadBytes);
    batches_.push_back({.message = std::move(message), .room = std::move(room), .is_sealed = true});
  }

  bool empty() const { return batches_.empty(); }
  Message& front() { return batches_.front().message; }
  // Call it once the first batch has been taken for writing. The batch holds its room until it has left.
  void PopFront() {
    leaving_bytes_ += batches_.front().room.bytes();
    leaving_.push_back(std::move(batches_.front().room));
    batches_.pop_front();
  }
  // Whether another batch may be written together with those that are leaving.
  bool MayPop() const { return !empty() && leaving_bytes_ < kBatchBytes; }
  void OnLeft() {
    leaving_bytes_ = 0;
    leaving_.clear();
  }
  // Drops the batches that are not being written.
  void Clear() { batches_.clear(); }

 private:
  // A batch that has reached this size is closed; its last answer may exceed it.
  static constexpr size_t kBatchBytes = 1 << 20;
  // The memory that an answer takes beside its bytes.
  static constexpr size_t kOverheadBytes = 128;

  struct Batch {
    Message message;
    Budget::Piece room;
    bool is_sealed = false;
  };

  std::deque<Batch> batches_;
  std::vector<Budget::Piece> leaving_;
  size_t leaving_bytes_ = 0;
};

}  // namespace decree::rpc
