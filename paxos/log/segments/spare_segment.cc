#include "paxos/log/segments/spare_segment.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

// The log's own syncs wait behind each piece. A log that grows fast needs larger ones.
constexpr uint64_t kPieceBytesMin = 256 << 10;
constexpr uint64_t kPieceBytesMax = 1 << 20;

// Never written to, so it takes no memory.
char zeros[kPieceBytesMax];

}  // namespace

// Used by the work while it is under way, and else by the log's thread.
struct SpareSegment::Making {
  std::unique_ptr<File> file;  // null: it is to be created
  uint64_t zeroed = 0;
  bool has_failed = false;
  std::atomic<bool> is_under_way{false};

  Status WritePiece(FileSystem& files, const std::string& path, uint64_t piece_bytes) {
    if (file == nullptr) {
      ASSIGN_OR_RETURN(file, files.Create(path));
    }
    RETURN_IF_ERROR(file->Write(zeroed, {zeros, static_cast<size_t>(piece_bytes)}));
    RETURN_IF_ERROR(file->Sync());
    zeroed += piece_bytes;
    return OkStatus();
  }
};

SpareSegment::SpareSegment(FileSystem& files, const std::string& directory, uint64_t bytes)
    : files_(files), path_(Path(directory)), bytes_(bytes) {}

bool SpareSegment::IsUnderWay() const {
  return making_ != nullptr && making_->is_under_way.load(std::memory_order_acquire);
}

std::function<void()> SpareSegment::TakeWork(uint64_t needed) {
  if (IsUnderWay()) return nullptr;
  if (making_ == nullptr) making_ = std::make_shared<Making>();
  const uint64_t zeroed = making_->zeroed;
  if (making_->has_failed || zeroed >= std::min(needed, bytes_)) return nullptr;
  const uint64_t piece_bytes = std::min(bytes_ - zeroed, std::clamp(needed - zeroed, kPieceBytesMin, kPieceBytesMax));
  making_->is_under_way.store(true, std::memory_order_relaxed);
  return [making = making_, &files = files_, path = path_, piece_bytes] {
    if (const Status written = making->WritePiece(files, path, piece_bytes); !written.ok()) {
      // After a failed sync nobody knows what the file holds.
      LOG(WARNING) << "cannot preallocate a log segment, so syncs will be slower: " << written;
      making->has_failed = true;
      making->file.reset();
      if (files.Exists(path)) static_cast<void>(files.Remove(path));
    }
    making->is_under_way.store(false, std::memory_order_release);
  };
}

std::optional<BlankFile> SpareSegment::Take() {
  if (making_ == nullptr || IsUnderWay()) return std::nullopt;
  if (making_->has_failed) {
    making_.reset();  // Another attempt is due.
    return std::nullopt;
  }
  if (making_->zeroed < bytes_) return std::nullopt;
  RARE_CASE("a segment began in a file of zeros");
  return BlankFile{.path = path_, .file = std::move(std::exchange(making_, nullptr)->file)};
}

Status SpareSegment::Recycle(const std::string& path) {
  ASSIGN_OR_RETURN(const bool fits, HasTheSize(path));
  if (fits && !next_.has_value()) {
    next_ = path;
  } else {
    unused_.push_back(path);
  }
  return Refill();
}

StatusOr<bool> SpareSegment::HasTheSize(const std::string& path) const {
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.Open(path));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  return size == bytes_;
}

Status SpareSegment::Refill() {
  // Where there was no room for a new file, a trimmed one has it.
  const bool is_needed = making_ == nullptr || (!IsUnderWay() && making_->has_failed);
  if (!is_needed || !next_.has_value()) return OkStatus();
  ASSIGN_OR_RETURN(std::unique_ptr<File> file, files_.Open(*next_));
  RARE_CASE("a segment was recycled");
  const Status renamed = files_.Rename(*next_, path_);
  // The name needs room, too.
  if (absl::IsResourceExhausted(renamed)) return OkStatus();
  RETURN_IF_ERROR(renamed);
  next_.reset();
  making_ = std::make_shared<Making>();
  making_->file = std::move(file);
  return OkStatus();
}

std::function<void()> SpareSegment::TakeRemoval(bool may_keep) {
  if (!may_keep && next_.has_value()) unused_.push_back(*std::exchange(next_, std::nullopt));
  if (unused_.empty()) return nullptr;
  std::string path = std::move(unused_.back());
  unused_.pop_back();
  return [&files = files_, path = std::move(path)] {
    const Status removed = files.Remove(path);
    LOG_IF(WARNING, !removed.ok()) << "cannot delete a trimmed log segment; the next start will try again: " << removed;
  };
}

}  // namespace decree::paxos
