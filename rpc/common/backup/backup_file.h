#pragma once
// The file of a backup; proto/decree/v1/backup.proto describes it.

#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "decree/v1/backup.pb.h"
#include "paxos/base/status.h"
#include "rpc/common/backup/part_file.h"

namespace decree::rpc {

// Makes the bytes of a file, block by block.
class BackupFraming {
 public:
  // What the file begins with.
  static constexpr std::string_view kMagic = "DecreeB1";
  static constexpr std::string_view kMagicWithLeases = "DecreeB2";
  static constexpr std::string_view kMagicWithUsers = "DecreeB3";
  static std::string_view MagicOf(const v1::BackupHead& head) {
    if (!head.auth().empty()) return kMagicWithUsers;
    return head.leases().empty() ? kMagic : kMagicWithLeases;
  }
  // The zeros that follow a file of this size in etcd's Snapshot call, before its SHA-256.
  static std::string EtcdPadding(uint64_t bytes) { return std::string((512 - bytes % 512) % 512, '\0'); }

  // The bytes of the next block, which is a serialised BackupBlock.
  std::string Frame(std::string_view block);
  // Of all blocks so far: no other backup has it.
  uint64_t checksum() const { return checksum_; }

 private:
  uint64_t checksum_ = 0;
};

// Writes a file that is there only when it is whole; see PartFile for its name. Of one that is not, nothing stays.
class BackupFileWriter {
 public:
  static StatusOr<std::unique_ptr<BackupFileWriter>> Open(const std::string& file);
  ~BackupFileWriter();
  BackupFileWriter(const BackupFileWriter&) = delete;
  BackupFileWriter& operator=(const BackupFileWriter&) = delete;

  // The head, which comes first, or changes. What was written before a head is dropped.
  Status Write(const v1::BackupBlock& block);
  // Call it behind the last changes.
  Status Finish();

  uint64_t changes() const { return changes_; }
  uint64_t bytes() const { return bytes_; }
  // The file cannot be written, whoever is asked for the state.
  bool has_failed() const { return has_failed_; }

 private:
  explicit BackupFileWriter(std::unique_ptr<PartFile> file) : file_(std::move(file)) {}

  Status Append(const std::string& bytes);

  const std::unique_ptr<PartFile> file_;
  BackupFraming framing_;
  uint64_t changes_ = 0;
  uint64_t bytes_ = 0;
  bool has_failed_ = false;
  bool is_finished_ = false;
};

class BackupFileReader {
 public:
  // kFailedPrecondition if it is no backup. "-" stands for standard input.
  static StatusOr<std::unique_ptr<BackupFileReader>> Open(const std::string& path);

  // The first block of a sound file.
  const v1::BackupHead& head() const { return head_; }
  // The next changes; nothing behind the last. kDataLoss names the place if the file is damaged or cut short.
  StatusOr<std::optional<v1::BackupChanges>> Next();

  uint64_t bytes() const { return bytes_; }  // read so far
  uint64_t changes() const { return changes_; }
  // Of the whole file, once all of it is read.
  uint64_t checksum() const { return framing_.checksum(); }

 private:
  explicit BackupFileReader(std::string path) : path_(std::move(path)) {}

  StatusOr<v1::BackupBlock> ReadBlock();
  // Whether nothing follows, or only what etcd's Snapshot call adds.
  bool IsAtEnd();
  Status Damaged(std::string_view what) const;

  const std::string path_;
  std::ifstream file_;
  std::istream* in_ = &file_;
  v1::BackupHead head_;
  BackupFraming framing_;
  uint64_t bytes_ = 0;
  uint64_t changes_ = 0;
};

}  // namespace decree::rpc
