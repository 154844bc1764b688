#pragma once
// The LevelDB database of the state machine.
//
// After a crash it holds the effects of all batches up to one of them (store_env.h); nobody waits for it to become
// durable. If it cannot be read or written, the process ends: an unreadable key must never look like a missing one, and
// a batch applied in part would make replicas diverge.
//
// One thread writes; any thread may read a snapshot.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/filter_policy.h>
#include <leveldb/iterator.h>
#include <leveldb/slice.h>
#include <leveldb/write_batch.h>

#include "kv/store/snapshot_numbers.h"
#include "kv/store/store_env.h"
#include "kv/store/write_pace.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "paxos/fs/file_check.h"

namespace decree::kv {

inline leveldb::Slice ToSlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

struct StoreOptions {
  // So much is written before it goes to a table.
  size_t write_buffer_bytes = 16 << 20;
  size_t block_cache_bytes = 4 << 20;
  int open_files_max = 500;
  // What no other state may take on the disk: the log goes on, and LevelDB merges tables.
  uint64_t disk_reserve_bytes = 256 << 20;
};

class Store : public std::enable_shared_from_this<Store> {
  struct Database {
    std::string path;
    std::unique_ptr<leveldb::DB> db;

    std::optional<std::string> Get(const leveldb::ReadOptions& options, std::string_view key) const;
  };

 public:
  // A position among a snapshot's keys. Must not outlive the snapshot.
  class Cursor {
   public:
    // Moves to the first key that is not below `key`.
    void Seek(std::string_view key);
    // Moves to the last key below `key`.
    void SeekBefore(std::string_view key);
    void Next();
    void Previous();
    // False beyond either end. `key` and `value` are valid until the cursor moves.
    bool valid() const { return iterator_->Valid(); }
    std::string_view key() const;
    std::string_view value() const;

   private:
    friend class Store;
    Cursor(const Database& database, std::unique_ptr<leveldb::Iterator> iterator)
        : database_(&database), iterator_(std::move(iterator)) {}

    const Database* database_;
    std::unique_ptr<leveldb::Iterator> iterator_;
  };

  // An immutable state of the store, which stays open as long.
  class Snapshot {
   public:
    explicit Snapshot(std::shared_ptr<const Store> store)
        : store_(std::move(store)),
          database_(store_->database_),
          number_(store_->snapshots_.Add()),
          snapshot_(database_.db->GetSnapshot()) {}
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;
    ~Snapshot() {
      database_.db->ReleaseSnapshot(snapshot_);
      store_->snapshots_.Remove(number_);
    }

    std::optional<std::string> Get(std::string_view key) const;
    // The same without filling the block cache, for records that are rarely read.
    std::optional<std::string> GetUncached(std::string_view key) const;
    // Visits the keys in [first, end) in order, until `visit` returns false.
    void Scan(std::string_view first, std::string_view end,
              const std::function<bool(std::string_view key, std::string_view value)>& visit) const;
    // A cursor without a position yet. It does not fill the block cache.
    Cursor NewCursor() const;

   private:
    const std::shared_ptr<const Store> store_;
    const Database& database_;
    const uint64_t number_;
    const leveldb::Snapshot* const snapshot_;
  };

  // Opens the store, and creates its directory if necessary. `files` and `host`, which runs LevelDB's background work,
  // must outlive the store. Errors name the path and what to do.
  static StatusOr<std::shared_ptr<Store>> Open(const std::string& path, paxos::FileSystem& files,
                                               const StoreOptions& options,
                                               leveldb::Env& host = *leveldb::Env::Default());
  // Waits for what LevelDB is doing. If the store was discarded, its directory goes.
  ~Store();

  // Reads the current state.
  std::optional<std::string> Get(std::string_view key) const;
  // The same without waiting for the disk: false if that would be necessary.
  bool GetFromMemory(std::string_view key, std::optional<std::string>& value) const;
  std::unique_ptr<const Snapshot> TakeSnapshot() const { return std::make_unique<Snapshot>(shared_from_this()); }
  // All of the batch becomes visible at once. Not durable on return.
  void Write(leveldb::WriteBatch& batch);
  // See write_pace.h. Whoever does not heed it is kept waiting by LevelDB, sooner or later.
  Duration PauseAfter(size_t bytes) const;
  // The same for a store that the node can do without: the process goes on after an error, and whoever writes waits.
  Status TryWrite(leveldb::WriteBatch& batch);
  // Makes durable what is written, and waits for it. For a store that nobody else writes to, or marks.
  Status Flush();
  // Marks what is written so far, with a number that never falls.
  void Mark(uint64_t mark) { env_.flushes().OnWritten(mark); }
  // The highest mark up to which all is durable; 0 if there is none.
  uint64_t durable_mark() const { return env_.flushes().durable(); }
  // Whether LevelDB is writing an earlier part of its memory to disk.
  bool IsFlushing() const { return env_.flushes().IsFlushing(); }
  // Has LevelDB make durable what is written so far, beside this thread. Does nothing where that would have to wait.
  void BeginFlush();
  // Has LevelDB merge what it has of the keys in [first, end), which gives the room back that removed ones take, but
  // for those that a snapshot still sees. It works on that for as long as it takes, and else writes only its memory to
  // disk. False, and nothing is done, if LevelDB cannot keep up as it is. For any thread.
  bool Merge(std::string_view first, std::string_view end);
  const SnapshotNumbers& snapshots() const { return snapshots_; }
  // One for each table that there is. Their errors name the remedy.
  std::vector<paxos::FileCheck> FileChecks();
  // About how many bytes the tables take on disk: all of them, and what they have of the keys in [first, end).
  uint64_t SizeBytes() const;
  uint64_t SizeBytes(std::string_view first, std::string_view end) const;
  // So much is written before it goes to a table.
  size_t memory_bytes() const { return memory_bytes_; }
  // Nobody needs the store any more once it is closed.
  void Discard() { is_discarded_ = true; }

 private:
  Store(paxos::FileSystem& files, leveldb::Env& host, const StoreOptions& options);

  Backlog FindBacklog() const;
  bool IsMemoryFull() const { return env_.flushes().newest_bytes() >= memory_bytes_; }
  Status WriteAtOnce(leveldb::WriteBatch* batch);
  // Has LevelDB flush its memory if it can, or else gives it some time. An error if it has failed.
  Status HelpFlush();
  bool PrepareMerge();
  // The file names of the tables that LevelDB uses now.
  std::vector<std::string> LiveTables() const;

  // LevelDB uses all of these until it is closed, so it is declared last.
  StoreEnv env_;
  const std::unique_ptr<leveldb::Logger> logger_;
  const std::unique_ptr<leveldb::Cache> cache_;
  const std::unique_ptr<const leveldb::FilterPolicy> filter_;
  const size_t memory_bytes_;
  std::mutex flush_mutex_;                  // held by whoever has the memory flushed
  std::atomic<uint64_t> next_memtable_{0};  // up to this one a merge begins them
  Database database_;
  std::atomic<bool> is_discarded_{false};
  mutable SnapshotNumbers snapshots_;
};

}  // namespace decree::kv
