#include "kv/store/staged_writes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <glog/logging.h>
#include <leveldb/write_batch.h>

namespace decree::kv {
namespace {

// Writing so much holds the node up for a millisecond or two. Twice as much would gain little more.
constexpr size_t kStagedBytesMax = 512 << 10;
// Of the store's memory, where that is small.
constexpr size_t kStagedShare = 8;
// About as many as there are with small values.
constexpr size_t kUsualRecords = 3000;

}  // namespace

StagedWrites::StagedWrites(Store& store)
    : store_(store),
      bytes_max_(std::min(kStagedBytesMax, store.memory_bytes() / kStagedShare)),
      // With room for the slot that makes it full.
      buffer_(new char[2 * bytes_max_]),
      arena_(buffer_.get(), 2 * bytes_max_) {}

std::string_view StagedWrites::Keep(std::string_view bytes) {
  if (bytes.empty()) return "";
  bytes_ += bytes.size();
  char* const copy = static_cast<char*>(arena_.allocate(bytes.size(), 1));
  return {copy, bytes.copy(copy, bytes.size())};
}

void StagedWrites::Stage(std::string_view key, Value value) {
  records_.insert_or_assign(Keep(key), value);
  mark_.reset();
}

void StagedWrites::WriteOut() {
  if (records_.empty()) return;
  CHECK(mark_.has_value()) << "the store would hold a part of a slot";
  std::vector<std::pair<std::string_view, Value>> sorted(records_.begin(), records_.end());
  std::sort(sorted.begin(), sorted.end(), [](const auto& left, const auto& right) { return left.first < right.first; });
  leveldb::WriteBatch batch;
  for (const auto& [key, value] : sorted) {
    if (value.has_value()) {
      batch.Put(ToSlice(key), ToSlice(*value));
    } else {
      batch.Delete(ToSlice(key));
    }
  }
  store_.Write(batch);
  store_.Mark(*mark_);
  records_.clear();
  records_.reserve(std::min(sorted.size(), kUsualRecords));
  arena_.release();
  bytes_ = 0;
}

std::optional<std::string> StagedWrites::Get(std::string_view key) const {
  const auto staged = records_.find(key);
  return staged == records_.end() ? store_.Get(key) : std::optional<std::string>(staged->second);
}

bool StagedWrites::GetFromMemory(std::string_view key, std::optional<std::string>& value) const {
  const auto staged = records_.find(key);
  if (staged == records_.end()) return store_.GetFromMemory(key, value);
  value = staged->second;
  return true;
}

void StagedWrites::Visit(std::string_view first, std::string_view end,
                         const std::function<void(std::string_view key, Value value)>& visit) const {
  for (const auto& [key, value] : records_) {
    if (first <= key && key < end) visit(key, value);
  }
}

}  // namespace decree::kv
