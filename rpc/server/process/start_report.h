#pragma once
// Tells an operator how far a long start has come, every few seconds, in the log and to the service manager.

#include <chrono>
#include <cstdint>

namespace decree::rpc {

class StartReport {
 public:
  explicit StartReport(std::chrono::nanoseconds every = std::chrono::seconds(3))
      : every_(every), told_at_(std::chrono::steady_clock::now()) {}

  // As `OnProgress` is called (progress.h).
  void Note(const char* what, uint64_t done, uint64_t all);

 private:
  const std::chrono::nanoseconds every_;
  std::chrono::steady_clock::time_point told_at_;
};

}  // namespace decree::rpc
