#pragma once
// Shows how much LevelDB reads for one thread. A single step of a cursor passes any number of deleted keys, and nothing
// else tells that from a disk that hangs.

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace decree::kv {

// While it lives, the bytes that this thread reads from tables are added to a counter.
class CountedReads {
 public:
  explicit CountedReads(std::atomic<uint64_t>& bytes) { bytes_ = &bytes; }
  CountedReads(const CountedReads&) = delete;
  CountedReads& operator=(const CountedReads&) = delete;
  ~CountedReads() { bytes_ = nullptr; }

  // For LevelDB's environment.
  static void Add(size_t bytes) {
    if (bytes_ != nullptr) bytes_->fetch_add(bytes, std::memory_order_relaxed);
  }

 private:
  inline static thread_local std::atomic<uint64_t>* bytes_ = nullptr;
};

}  // namespace decree::kv
