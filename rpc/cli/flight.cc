#include "rpc/cli/flight.h"

#include <algorithm>

namespace decree::rpc::cli {
namespace {

constexpr size_t kWritesMax = 256;
constexpr size_t kWindowMin = 1 << 20;
// Far below what the client takes.
constexpr size_t kWindowMax = 16 << 20;
// However patient this command is, the writes of others wait behind its own.
constexpr Duration kPromptMax = Seconds(1);

}  // namespace

Flight::Flight(Duration timeout) : late_after_(std::min(timeout / 5, kPromptMax)), window_(kWindowMin) {}

bool Flight::HasRoomFor(const Write& write) const {
  return keys_.size() < kWritesMax && bytes_ < window_ && keys_.count(write.key) == 0;
}

bool Flight::Enter(const Write& write) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return failed_ != 0 || HasRoomFor(write); });
  if (failed_ != 0) return false;
  keys_.insert(write.key);
  bytes_ += write.bytes;
  return true;
}

void Flight::Leave(const Write& write, const Status& status, Duration took) {
  const std::lock_guard lock(mutex_);
  keys_.erase(write.key);
  bytes_ -= write.bytes;
  window_ = took < late_after_ ? window_ + write.bytes : window_ - std::min(window_, write.bytes / 2);
  window_ = std::clamp(window_, kWindowMin, kWindowMax);
  if (status.ok()) {
    ++done_;
  } else if (failed_ == 0 || write.number < failed_) {
    failed_ = write.number;
    error_ = status;
  }
  changed_.notify_all();
}

void Flight::WaitForAll() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return keys_.empty(); });
}

}  // namespace decree::rpc::cli
