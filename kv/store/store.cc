#include "kv/store/store.h"

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>

#include <glog/logging.h>

#include "kv/store/memory_reads.h"
#include "kv/store/table_check.h"
#include "kv/store/table_size.h"
#include "kv/store/torn_manifest.h"
#include "paxos/base/end_process.h"

namespace decree::kv {
namespace {

constexpr int kBloomBitsPerKey = 10;
constexpr size_t kMemorySlack = 32 << 20;
constexpr size_t kWriteBufferMax = 1 << 30;  // LevelDB takes more for less than nothing
constexpr int kMomentMicroseconds = 1000;
constexpr int kMomentsMax = 1000;
// A write without a batch only begins a new memtable, as LevelDB's own compaction does, and so has the last one
// flushed.
constexpr leveldb::WriteBatch* kNewMemtable = nullptr;

std::string_view ToView(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

// Sends LevelDB's own log lines, which are of little use to an operator, to the verbose log.
class DebugLogger final : public leveldb::Logger {
 public:
  void Logv(const char* format, std::va_list arguments) override {
    if (!VLOG_IS_ON(1)) return;
    std::array<char, 512> text;
    std::vsnprintf(text.data(), text.size(), format, arguments);
    VLOG(1) << "leveldb: " << text.data();
  }
};

leveldb::ReadOptions ReadFrom(const leveldb::Snapshot* snapshot) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.snapshot = snapshot;
  return options;
}

// LevelDB reports a table that is gone as one that cannot be found.
bool IsDamage(const leveldb::Status& status) { return status.IsCorruption() || status.IsNotFound(); }

std::string DamageText(const std::string& path, const leveldb::Status& status) {
  return StrCat("the store in ", path, " is damaged: ", status.ToString(), ". Run `decreed rebuild --data ",
                path.substr(0, path.rfind('/')),
                "`: the node then rebuilds its store from its log, or from another node's snapshot");
}

// Ends the process after an error: what cannot be read must not be taken for absent.
void Require(const leveldb::Status& status, const std::string& path, const char* operation) {
  if (status.ok()) return;
  EndProcess(IsDamage(status) ? DamageText(path, status)
                              : StrCat("the store in ", path, " cannot be ", operation, ": ", status.ToString(),
                                       ". The node exits; repair the disk, then restart it"));
}

leveldb::ReadOptions ReadUncached(const leveldb::Snapshot* snapshot) {
  leveldb::ReadOptions options = ReadFrom(snapshot);
  options.fill_cache = false;
  return options;
}

// Whether there is nothing of a store at this path that would be missed.
StatusOr<bool> IsNew(paxos::FileSystem& files, const std::string& path) {
  if (!files.Exists(path)) return true;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(path));
  return std::none_of(names.begin(), names.end(), [](const std::string& name) { return name.ends_with(".ldb"); });
}

}  // namespace

std::optional<std::string> Store::Database::Get(const leveldb::ReadOptions& options, std::string_view key) const {
  std::string value;
  const leveldb::Status status = db->Get(options, ToSlice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  Require(status, path, "read");
  return value;
}

std::optional<std::string> Store::Snapshot::Get(std::string_view key) const {
  return database_.Get(ReadFrom(snapshot_), key);
}

std::optional<std::string> Store::Snapshot::GetUncached(std::string_view key) const {
  return database_.Get(ReadUncached(snapshot_), key);
}

void Store::Snapshot::Scan(std::string_view first, std::string_view end,
                           const std::function<bool(std::string_view key, std::string_view value)>& visit) const {
  const std::unique_ptr<leveldb::Iterator> at(database_.db->NewIterator(ReadFrom(snapshot_)));
  for (at->Seek(ToSlice(first)); at->Valid() && ToView(at->key()) < end; at->Next()) {
    if (!visit(ToView(at->key()), ToView(at->value()))) break;
  }
  Require(at->status(), database_.path, "read");
}

Store::Cursor Store::Snapshot::NewCursor() const {
  return {database_, std::unique_ptr<leveldb::Iterator>(database_.db->NewIterator(ReadUncached(snapshot_)))};
}

void Store::Cursor::Seek(std::string_view key) {
  iterator_->Seek(ToSlice(key));
  Require(iterator_->status(), database_->path, "read");
}

void Store::Cursor::SeekBefore(std::string_view key) {
  Seek(key);
  if (valid()) return Previous();
  iterator_->SeekToLast();
  Require(iterator_->status(), database_->path, "read");
}

void Store::Cursor::Previous() {
  iterator_->Prev();
  Require(iterator_->status(), database_->path, "read");
}

void Store::Cursor::Next() {
  iterator_->Next();
  Require(iterator_->status(), database_->path, "read");
}

std::string_view Store::Cursor::key() const { return ToView(iterator_->key()); }
std::string_view Store::Cursor::value() const { return ToView(iterator_->value()); }

Store::Store(paxos::FileSystem& files, leveldb::Env& host, const StoreOptions& options)
    : env_(files, host),
      logger_(std::make_unique<DebugLogger>()),
      cache_(leveldb::NewLRUCache(options.block_cache_bytes)),
      filter_(leveldb::NewBloomFilterPolicy(kBloomBitsPerKey)),
      memory_bytes_(options.write_buffer_bytes) {}

Store::~Store() {
  env_.room().End();
  database_.db.reset();
  if (!is_discarded_) return;
  const Status removed = RemoveStoreFiles(env_.files(), database_.path);
  LOG_IF(WARNING, !removed.ok()) << "cannot delete an obsolete store; the next start will try again: " << removed;
}

StatusOr<std::shared_ptr<Store>> Store::Open(const std::string& path, paxos::FileSystem& files,
                                             const StoreOptions& options, leveldb::Env& host) {
  if (const Status flushed = FlushStoreFiles(files, path); !flushed.ok()) {
    return Status(flushed.code(), StrCat("the store cannot be synced: ", std::string(flushed.message())));
  }
  std::shared_ptr<Store> store(new Store(files, host, options));
  leveldb::Options db_options;
  // LevelDB would take one whose file CURRENT is missing for new, and remove all the rest.
  ASSIGN_OR_RETURN(const bool is_new, IsNew(files, path));
  db_options.create_if_missing = is_new;
  db_options.paranoid_checks = true;
  db_options.reuse_logs = false;
  db_options.env = &store->env_;
  db_options.info_log = store->logger_.get();
  // Where this much is written LevelDB keeps whoever writes more waiting. So it is told to flush long before.
  db_options.write_buffer_size = std::min(options.write_buffer_bytes + kMemorySlack, kWriteBufferMax);
  db_options.max_open_files = options.open_files_max;
  db_options.block_cache = store->cache_.get();
  db_options.filter_policy = store->filter_.get();
  // Compressing values, which may not even shrink, would take a tenth of a node's time under writes.
  db_options.compression = leveldb::kNoCompression;
  leveldb::DB* db = nullptr;
  leveldb::Status opened = leveldb::DB::Open(db_options, path, &db);
  if (opened.IsCorruption()) {
    ASSIGN_OR_RETURN(const bool was_torn, EraseTornManifestRecord(files, path));
    if (was_torn) opened = leveldb::DB::Open(db_options, path, &db);
  }
  if (IsDamage(opened)) return absl::DataLossError(DamageText(path, opened));
  if (!opened.ok() && !is_new && !files.Exists(StrCat(path, "/CURRENT"))) {
    return absl::DataLossError(
        StrCat(path,
               ": the store's file CURRENT is missing, and nothing was changed. Recreate it with the name of the "
               "newest MANIFEST-* file and a line feed, or discard the store with `decreed rebuild`"));
  }
  if (!opened.ok()) {
    return absl::FailedPreconditionError(StrCat("the store in ", path, " cannot be opened: ", opened.ToString()));
  }
  store->database_ = {.path = path, .db = std::unique_ptr<leveldb::DB>(db)};
  return store;
}

std::optional<std::string> Store::Get(std::string_view key) const { return database_.Get(ReadFrom(nullptr), key); }

bool Store::GetFromMemory(std::string_view key, std::optional<std::string>& value) const {
  const MemoryReads scope;
  value.emplace();
  const leveldb::Status status = database_.db->Get(ReadFrom(nullptr), ToSlice(key), &*value);
  if (scope.has_missed()) return false;
  if (status.IsNotFound()) {
    value.reset();
  } else {
    Require(status, database_.path, "read");
  }
  return true;
}

Backlog Store::FindBacklog() const {
  const FlushWatch& flushes = env_.flushes();
  std::string tables;
  CHECK(database_.db->GetProperty("leveldb.num-files-at-level0", &tables));
  Backlog backlog{.new_tables = std::stoi(tables),
                  .memory = static_cast<double>(flushes.newest_bytes()) / static_cast<double>(memory_bytes_)};
  backlog.may_flush =
      !flushes.IsFlushing() && flushes.memtables() >= next_memtable_ && backlog.new_tables < kNewTablesMax;
  return backlog;
}

Duration Store::PauseAfter(size_t bytes) const {
  return env_.room().IsWaiting() ? Duration::max() : kv::PauseAfter(bytes, FindBacklog());
}

void Store::Write(leveldb::WriteBatch& batch) {
  if (IsMemoryFull()) BeginFlush();
  // Not synced: the Paxos log has these commands, and whatever LevelDB loses is applied again.
  Require(database_.db->Write(leveldb::WriteOptions(), &batch), database_.path, "written");
}

Status Store::TryWrite(leveldb::WriteBatch& batch) {
  while (IsMemoryFull()) RETURN_IF_ERROR(HelpFlush());
  return WriteAtOnce(&batch);
}

Status Store::WriteAtOnce(leveldb::WriteBatch* batch) {
  const leveldb::Status written = database_.db->Write(leveldb::WriteOptions(), batch);
  if (written.ok()) return OkStatus();
  return absl::UnavailableError(StrCat("the store in ", database_.path, " cannot be written: ", written.ToString()));
}

Status Store::Flush() {
  const uint64_t mark = durable_mark() + 1;
  Mark(mark);
  while (durable_mark() < mark) RETURN_IF_ERROR(HelpFlush());
  return OkStatus();
}

Status Store::HelpFlush() {
  leveldb::WriteBatch nothing;
  RETURN_IF_ERROR(WriteAtOnce(FindBacklog().may_flush ? kNewMemtable : &nothing));
  env_.target()->SleepForMicroseconds(kMomentMicroseconds);
  return OkStatus();
}

void Store::BeginFlush() {
  const std::unique_lock lock(flush_mutex_, std::try_to_lock);
  if (!lock.owns_lock() || !FindBacklog().may_flush) return;
  Require(database_.db->Write(leveldb::WriteOptions(), kNewMemtable), database_.path, "written");
}

// LevelDB begins with a flush of its own. Where it had to wait for another, so would all who write.
bool Store::PrepareMerge() {
  {
    const std::lock_guard lock(flush_mutex_);
    next_memtable_ = env_.flushes().memtables() + 1;
  }
  for (int i = 0; i < kMomentsMax; ++i) {
    if (!IsFlushing() && FindBacklog().new_tables < kNewTablesMax) return true;
    env_.target()->SleepForMicroseconds(kMomentMicroseconds);
  }
  next_memtable_ = 0;
  return false;
}

bool Store::Merge(std::string_view first, std::string_view end) {
  if (!PrepareMerge()) return false;
  const leveldb::Slice begin = ToSlice(first);
  const leveldb::Slice limit = ToSlice(end);
  // It tells of no error; the next write does.
  database_.db->CompactRange(&begin, &limit);
  // Another thread's write can absorb the request for a new memtable, and then none would ever come.
  next_memtable_ = 0;
  return true;
}

std::vector<std::string> Store::LiveTables() const {
  std::string levels;
  CHECK(database_.db->GetProperty("leveldb.sstables", &levels));
  return TableNames(levels);
}

std::vector<paxos::FileCheck> Store::FileChecks() {
  std::vector<paxos::FileCheck> checks;
  for (const std::string& name : LiveTables()) {
    const auto check = [weak = weak_from_this(), name, path = StrCat(database_.path, "/", name)] {
      // All of it may have been replaced since.
      const std::shared_ptr<Store> store = weak.lock();
      if (store == nullptr) return OkStatus();
      const leveldb::Status status = CheckTable(store->env_, path);
      // LevelDB truncates and removes a table at any time after merging it into others.
      if (status.ok() || std::ranges::count(store->LiveTables(), name) == 0) return OkStatus();
      return Status(absl::DataLossError(DamageText(store->database_.path, status)));
    };
    checks.push_back({.bytes = kTableBytes, .run = check});
  }
  return checks;
}

uint64_t Store::SizeBytes() const { return SizeBytes("", "\xff\xff\xff\xff\xff"); }

uint64_t Store::SizeBytes(std::string_view first, std::string_view end) const {
  const leveldb::Range range(ToSlice(first), ToSlice(end));
  uint64_t bytes = 0;
  database_.db->GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

}  // namespace decree::kv
