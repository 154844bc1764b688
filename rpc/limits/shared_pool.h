#pragma once
// Something of which there is a limited amount, shared among clients so that none can keep the others out (rule 12).
//
// A client may take more as long as it holds less than `weight` times what is still free. With a weight of 3, one
// client alone can have three quarters of the pool. Several have equal parts, and whatever they hold, something is left
// for another. (Dynamic thresholds: Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
// Switches", 1998.)
//
// Passive, for one thread.

#include <algorithm>
#include <cstddef>

#include <glog/logging.h>

namespace decree::rpc {

class SharedPool {
 public:
  // What one client holds.
  struct Part {
    size_t held = 0;
  };

  explicit SharedPool(size_t size) : size_(size) {}

  // Whether the client may take more. What it takes then may exceed its limit, and the size of the pool.
  bool HasRoomFor(const Part& part, size_t weight = kWeight) const { return part.held < LimitOf(weight); }
  // As much as any client may hold at the moment.
  size_t LimitOf(size_t weight = kWeight) const { return weight * free(); }
  void Take(Part& part, size_t amount) {
    part.held += amount;
    held_ += amount;
  }
  void Return(Part& part, size_t amount) {
    CHECK_LE(amount, part.held);
    part.held -= amount;
    held_ -= amount;
  }

  size_t size() const { return size_; }
  size_t held() const { return held_; }
  size_t free() const { return size_ - std::min(size_, held_); }

 private:
  static constexpr size_t kWeight = 3;

  const size_t size_;
  size_t held_ = 0;
};

}  // namespace decree::rpc
