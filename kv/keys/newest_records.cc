#include "kv/keys/newest_records.h"

#include <utility>

#include <glog/logging.h>

#include "kv/keys/record_reader.h"

namespace decree::kv {
namespace {

constexpr char kDiffers[] = "the cached record of a key differs from the store";

}  // namespace

NewestRecords::NewestRecords(const StagedWrites& store, const MemoryOptions& options)
    : store_(store),
      index_(options.key_index_bytes),
      cache_(std::make_shared<RecordCache>(options.record_cache_bytes)),
      page_keys_(options.index_page_keys) {
  for (size_t pages = 0; pages < options.index_pages_at_open && is_loading(); ++pages) {
    BeginLoad(store.store().TakeSnapshot())();
    FinishLoad();
  }
}

std::function<void()> NewestRecords::BeginLoad(std::shared_ptr<const Store::Snapshot> snapshot) {
  CHECK(is_loading());
  CHECK(loading_ == nullptr);
  loading_ = std::make_shared<HeadPage>();
  return [page = loading_, snapshot = std::move(snapshot), first = *load_from_, keys = page_keys_] {
    *page = HeadPage::Read(*snapshot, first, keys);
  };
}

void NewestRecords::FinishLoad() {
  const std::shared_ptr<HeadPage> page = std::exchange(loading_, nullptr);
  const absl::flat_hash_set<std::string> deleted = std::exchange(deleted_, {});
  if (page == nullptr) return;
  for (const auto& [key, counters] : page->heads) {
    if (!deleted.contains(key) && !index_.Load(key, counters)) return;
  }
  load_from_ = std::move(page->next);
  if (!load_from_.has_value()) index_.OnLoaded();
}

std::optional<KeyCounters> NewestRecords::CountersOf(std::string_view key) {
  std::optional<KeyCounters> counters;
  if (CountersFromMemory(key, counters)) return counters;
  counters = ReadCounters(store_, key);
  if (counters.has_value()) index_.Set(key, counters);
  return counters;
}

bool NewestRecords::CountersFromMemory(std::string_view key, std::optional<KeyCounters>& counters) {
  const KeyIndex::Finding finding = index_.Find(key);
  counters = finding.counters;
  if (finding.is_known) return true;
  std::optional<std::string> head;
  if (!store_.GetFromMemory(HeadKey(key), head)) return false;
  if (head.has_value()) index_.Set(key, counters = RequireKeyCounters(*head));
  return true;
}

KeyRecord NewestRecords::RecordWith(std::string_view key, const KeyCounters& counters) {
  std::optional<KeyRecord> record = cache_->Find(key);
  if (!record.has_value()) return Keep(key, counters, ReadChangeBytes(store_, counters.modified));
  CHECK(record->counters == counters) << kDiffers;
  return *std::move(record);
}

std::optional<KeyRecord> NewestRecords::RecordOf(std::string_view key) {
  std::optional<KeyRecord> record;
  if (RecordFromMemory(key, record)) return record;
  const std::optional<KeyCounters> counters = CountersOf(key);
  if (!counters.has_value()) return std::nullopt;
  return RecordWith(key, *counters);
}

bool NewestRecords::RecordFromMemory(std::string_view key, std::optional<KeyRecord>& record) {
  record = cache_->Find(key);
  if (record.has_value()) return true;
  std::optional<KeyCounters> counters;
  if (!CountersFromMemory(key, counters)) return false;
  if (!counters.has_value()) return true;
  std::optional<std::string> change;
  if (!store_.GetFromMemory(ChangeKey(counters->modified), change)) return false;
  CHECK(change.has_value()) << "the store has lost revision " << counters->modified.main;
  record = Keep(key, *counters, *std::move(change));
  return true;
}

KeyRecord NewestRecords::Keep(std::string_view key, const KeyCounters& counters, std::string change) {
  KeyRecord record = RequireChangeOf(key, change);
  CHECK(record.counters == counters) << kDiffers;
  cache_->Set(std::move(change));
  return record;
}

void NewestRecords::Set(std::string_view key, const std::optional<KeyCounters>& counters) {
  index_.Set(key, counters);
  cache_->Forget(key);
  if (loading_ != nullptr && !counters.has_value()) deleted_.emplace(key);
}

}  // namespace decree::kv
