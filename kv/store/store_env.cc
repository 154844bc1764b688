#include "kv/store/store_env.h"

#include <memory>
#include <string_view>
#include <utility>

#include "kv/store/counted_reads.h"
#include "kv/store/memory_reads.h"
#include "paxos/base/end_process.h"
#include "paxos/base/status.h"

namespace decree::kv {
namespace {

// A table is written in blocks of 4 KiB.
constexpr size_t kBufferBytes = 64 << 10;
// The log's syncs wait for all that the device was given before. So it gets a table in pieces, and not at its sync.
constexpr uint64_t kWriteBackBytes = 512 << 10;

bool IsLog(std::string_view path) { return path.ends_with(".log"); }

leveldb::Status ToLevelDb(const Status& status) {
  if (status.ok()) return leveldb::Status::OK();
  const std::string text(status.message());
  // LevelDB needs to tell a missing file from one that cannot be opened.
  return absl::IsNotFound(status) ? leveldb::Status::NotFound(text) : leveldb::Status::IOError(text);
}

leveldb::Status Read(const paxos::File& file, uint64_t offset, size_t size, leveldb::Slice* result, char* buffer) {
  const StatusOr<size_t> read = file.ReadTo(offset, size, buffer);
  *result = leveldb::Slice(buffer, read.value_or(0));
  return ToLevelDb(read.status());
}

std::string DirectoryOf(const std::string& path) {
  const size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "." : path.substr(0, slash);
}

// Ends the process if the disk has failed.
void Require(const Status& status, const std::string& path, const char* operation) {
  if (status.ok()) return;
  EndProcess(StrCat(path, ": ", operation, ": ", std::string(status.message()),
                    ". The node exits; repair the disk, then restart it"));
}

class SequentialFile final : public leveldb::SequentialFile {
 public:
  explicit SequentialFile(std::unique_ptr<paxos::File> file) : file_(std::move(file)) {}

  leveldb::Status Read(size_t size, leveldb::Slice* result, char* buffer) override {
    const leveldb::Status status = kv::Read(*file_, offset_, size, result, buffer);
    offset_ += result->size();
    return status;
  }
  leveldb::Status Skip(uint64_t bytes) override {
    offset_ += bytes;
    return leveldb::Status::OK();
  }

 private:
  const std::unique_ptr<paxos::File> file_;
  uint64_t offset_ = 0;
};

class RandomAccessFile final : public leveldb::RandomAccessFile {
 public:
  explicit RandomAccessFile(std::unique_ptr<paxos::File> file) : file_(std::move(file)) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* buffer) const override {
    CountedReads::Add(size);
    if (!MemoryReads::IsOn()) return kv::Read(*file_, offset, size, result, buffer);
    const StatusOr<size_t> read = file_->ReadCachedTo(offset, size, buffer);
    if (absl::IsUnavailable(read.status())) MemoryReads::Miss();
    *result = leveldb::Slice(buffer, read.value_or(0));
    return ToLevelDb(read.status());
  }

 private:
  const std::unique_ptr<paxos::File> file_;
};

// Buffers small writes, and ends the process if a sync fails. The first sync also makes the file's name durable:
// otherwise a record in the MANIFEST that mentions a table could be durable before the table's name.
class WritableFile final : public leveldb::WritableFile {
 public:
  WritableFile(paxos::FileSystem& files, RoomWait& room, std::string path, std::unique_ptr<paxos::File> file)
      : files_(files), room_(room), path_(std::move(path)), file_(std::move(file)) {}

  leveldb::Status Append(const leveldb::Slice& bytes) override {
    buffer_.append(bytes.data(), bytes.size());
    return buffer_.size() < kBufferBytes ? leveldb::Status::OK() : WriteBuffer();
  }
  leveldb::Status Close() override { return WriteBuffer(); }
  // LevelDB flushes after every block of a table, but nobody reads a table before it is synced.
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override {
    if (const leveldb::Status written = WriteBuffer(); !written.ok()) return written;
    Require(file_->Sync(), path_, "sync");
    if (!std::exchange(has_name_, true))
      Require(files_.SyncDirectory(DirectoryOf(path_)), path_, "sync of its directory");
    return leveldb::Status::OK();
  }

 private:
  leveldb::Status WriteBuffer() {
    if (buffer_.empty()) return leveldb::Status::OK();
    const Status written = room_.Try([this] { return file_->Write(size_, buffer_); });
    size_ += buffer_.size();
    buffer_.clear();
    if (size_ - written_back_ >= kWriteBackBytes) {
      // Whole pages only: the last would be written twice.
      const uint64_t end = size_ - size_ % kWriteBackBytes;
      file_->BeginWriteBack(written_back_, end - written_back_);
      written_back_ = end;
    }
    return ToLevelDb(written);
  }

  paxos::FileSystem& files_;
  RoomWait& room_;
  const std::string path_;
  const std::unique_ptr<paxos::File> file_;
  std::string buffer_;
  uint64_t size_ = 0;          // bytes written
  uint64_t written_back_ = 0;  // of those, what the device was told to take in
  bool has_name_ = false;
};

// Discards what is written to it, and counts it.
class DiscardedLog final : public leveldb::WritableFile {
 public:
  explicit DiscardedLog(FlushWatch& flushes) : flushes_(flushes) {}

  leveldb::Status Append(const leveldb::Slice& bytes) override {
    flushes_.OnLogWritten(bytes.size());
    return leveldb::Status::OK();
  }
  leveldb::Status Close() override { return leveldb::Status::OK(); }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override { return leveldb::Status::OK(); }

 private:
  FlushWatch& flushes_;
};

class Lock final : public leveldb::FileLock {
 public:
  explicit Lock(std::unique_ptr<paxos::FileLock> lock) : lock_(std::move(lock)) {}

 private:
  const std::unique_ptr<paxos::FileLock> lock_;
};

// Wraps an opened file in an `Adapter`; sets `*out` to null after an error.
template <typename Adapter, typename Opened, typename Out>
leveldb::Status Adapt(StatusOr<Opened> opened, Out** out) {
  *out = opened.ok() ? new Adapter(*std::move(opened)) : nullptr;
  return ToLevelDb(opened.status());
}

StatusOr<std::unique_ptr<paxos::File>> CreateEmpty(paxos::FileSystem& files, const std::string& path) {
  if (files.Exists(path)) RETURN_IF_ERROR(files.Remove(path));
  return files.Create(path);
}

}  // namespace

leveldb::Status StoreEnv::NewSequentialFile(const std::string& path, leveldb::SequentialFile** file) {
  return Adapt<SequentialFile>(files_.Open(path), file);
}

leveldb::Status StoreEnv::NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** file) {
  if (MemoryReads::IsOn()) {
    MemoryReads::Miss();
    *file = nullptr;
    return leveldb::Status::IOError(path, "not open yet");
  }
  const leveldb::Status opened = Adapt<RandomAccessFile>(files_.Open(path), file);
  // LevelDB's Get passes this status on, and NotFound would then mean that there is no such key.
  return opened.IsNotFound() ? leveldb::Status::Corruption(path, "the table file is missing") : opened;
}

leveldb::Status StoreEnv::NewWritableFile(const std::string& path, leveldb::WritableFile** file) {
  if (IsLog(path)) {
    *file = new DiscardedLog(flushes_);
    flushes_.OnLogCreated(path);
    return leveldb::Status::OK();
  }
  *file = nullptr;
  StatusOr<std::unique_ptr<paxos::File>> made = absl::UnknownError(path);
  const Status found_room = room_.Try([&] { return (made = CreateEmpty(files_, path)).status(); });
  if (!found_room.ok()) return ToLevelDb(found_room);
  *file = new WritableFile(files_, room_, path, *std::move(made));
  return leveldb::Status::OK();
}

// LevelDB uses this only to continue a log.
leveldb::Status StoreEnv::NewAppendableFile(const std::string& path, leveldb::WritableFile** file) {
  *file = nullptr;
  return leveldb::Status::NotSupported(path, "files are not appended to");
}

leveldb::Status StoreEnv::GetChildren(const std::string& directory, std::vector<std::string>* names) {
  StatusOr<std::vector<std::string>> listed = files_.List(directory);
  if (listed.ok()) *names = *std::move(listed);
  for (std::string& log : flushes_.Logs()) names->push_back(std::move(log));
  return ToLevelDb(listed.status());
}

leveldb::Status StoreEnv::RemoveFile(const std::string& path) {
  if (IsLog(path)) {
    flushes_.OnLogRemoved(path);
    // Former versions had them on the disk.
    if (!files_.Exists(path)) return leveldb::Status::OK();
  }
  return ToLevelDb(files_.Remove(path));
}

leveldb::Status StoreEnv::CreateDir(const std::string& directory) {
  return ToLevelDb(files_.CreateDirectory(directory));
}

leveldb::Status StoreEnv::RemoveDir(const std::string& directory) {
  return leveldb::Status::NotSupported(directory, "directories are not removed");
}

leveldb::Status StoreEnv::GetFileSize(const std::string& path, uint64_t* bytes) {
  *bytes = 0;
  const StatusOr<std::unique_ptr<paxos::File>> file = files_.Open(path);
  if (!file.ok()) return ToLevelDb(file.status());
  const StatusOr<uint64_t> size = (*file)->Size();
  *bytes = size.value_or(0);
  return ToLevelDb(size.status());
}

leveldb::Status StoreEnv::RenameFile(const std::string& from, const std::string& to) {
  if (const Status renamed = room_.Try([&] { return files_.Rename(from, to); }); !renamed.ok()) {
    return ToLevelDb(renamed);
  }
  Require(files_.SyncDirectory(DirectoryOf(to)), to, "sync of its directory");
  return leveldb::Status::OK();
}

leveldb::Status StoreEnv::LockFile(const std::string& path, leveldb::FileLock** lock) {
  return Adapt<Lock>(files_.Lock(path), lock);
}

leveldb::Status StoreEnv::UnlockFile(leveldb::FileLock* lock) {
  delete lock;
  return leveldb::Status::OK();
}

leveldb::Status StoreEnv::NewLogger(const std::string& path, leveldb::Logger** logger) {
  *logger = nullptr;
  return leveldb::Status::NotSupported(path, "LevelDB's messages go to the node's log");
}

Status FlushStoreFiles(paxos::FileSystem& files, const std::string& directory) {
  if (!files.Exists(directory)) return OkStatus();
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(directory));
  for (const std::string& name : names) {
    if (name != "CURRENT" && !name.starts_with("MANIFEST-")) continue;
    ASSIGN_OR_RETURN(const std::unique_ptr<paxos::File> file, files.Open(directory + "/" + name));
    RETURN_IF_ERROR(file->Sync());
    RETURN_IF_ERROR(file->DropCache());
  }
  return files.SyncDirectory(directory);
}

Status RemoveStoreFiles(paxos::FileSystem& files, const std::string& directory) {
  if (!files.Exists(directory)) return OkStatus();
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(directory));
  for (const std::string& name : names) RETURN_IF_ERROR(files.Remove(StrCat(directory, "/", name)));
  return files.RemoveDirectory(directory);
}

}  // namespace decree::kv
