#include "rpc/common/backup/backup_file.h"

#include <cerrno>
#include <cstring>
#include <iostream>
#include <utility>

#include "paxos/base/byte_reader.h"
#include "paxos/base/checksum.h"

namespace decree::rpc {
namespace {

constexpr size_t kFrameBytes = sizeof(uint32_t) + sizeof(uint64_t);
// A piece, and a value more.
constexpr uint32_t kBlockBytesMax = 8 << 20;

}  // namespace

std::string BackupFraming::Frame(std::string_view block) {
  checksum_ = Checksum(block, checksum_);
  std::string frame;
  frame.reserve(kFrameBytes + block.size());
  PutU32(frame, static_cast<uint32_t>(block.size()));
  PutU64(frame, checksum_);
  frame.append(block);
  return frame;
}

// ---- Writing ----

StatusOr<std::unique_ptr<BackupFileWriter>> BackupFileWriter::Open(const std::string& file) {
  ASSIGN_OR_RETURN(std::unique_ptr<PartFile> part, PartFile::Open(file));
  return std::unique_ptr<BackupFileWriter>(new BackupFileWriter(std::move(part)));
}

BackupFileWriter::~BackupFileWriter() {
  // No backup could go on with it.
  if (!is_finished_) static_cast<void>(file_->Keep(0));
}

Status BackupFileWriter::Write(const v1::BackupBlock& block) {
  if (block.has_head()) {
    if (bytes_ > 0 && !file_->CanKeep()) {
      has_failed_ = true;
      return absl::AbortedError(
          "the backup was interrupted, and cannot restart because its output is not a regular file; run the command "
          "again");
    }
    RETURN_IF_ERROR(file_->Keep(0));
    framing_ = {};
    changes_ = bytes_ = 0;
    RETURN_IF_ERROR(Append(std::string(BackupFraming::MagicOf(block.head()))));
  }
  changes_ += static_cast<uint64_t>(block.changes().changes_size());
  return Append(framing_.Frame(block.SerializeAsString()));
}

Status BackupFileWriter::Finish() {
  v1::BackupBlock end;
  end.mutable_end()->set_changes(changes_);
  RETURN_IF_ERROR(Append(framing_.Frame(end.SerializeAsString())));
  const Status status = file_->Finish();
  is_finished_ = status.ok();
  has_failed_ = !status.ok();
  return status;
}

Status BackupFileWriter::Append(const std::string& bytes) {
  bytes_ += bytes.size();
  const Status status = file_->Write(bytes);
  has_failed_ = !status.ok();
  return status;
}

// ---- Reading ----

StatusOr<std::unique_ptr<BackupFileReader>> BackupFileReader::Open(const std::string& path) {
  std::unique_ptr<BackupFileReader> reader(new BackupFileReader(path));
  if (path == "-") {
    reader->in_ = &std::cin;
  } else {
    reader->file_.open(path, std::ios::binary);
    if (!reader->file_.is_open()) return absl::NotFoundError(StrCat(path, ": ", std::strerror(errno)));
  }
  std::string magic(BackupFraming::kMagic.size(), '\0');
  reader->in_->read(magic.data(), static_cast<std::streamsize>(magic.size()));
  if (magic != BackupFraming::kMagic && magic != BackupFraming::kMagicWithLeases &&
      magic != BackupFraming::kMagicWithUsers) {
    return absl::FailedPreconditionError(StrCat(path,
                                                ": the file is not a backup that this version can read; create one "
                                                "with `decree backup`. To copy from etcd, use `decree mirror`"));
  }
  reader->bytes_ = magic.size();
  ASSIGN_OR_RETURN(v1::BackupBlock first, reader->ReadBlock());
  if (!first.has_head()) return reader->Damaged("its header is missing");
  reader->head_ = std::move(*first.mutable_head());
  return reader;
}

StatusOr<std::optional<v1::BackupChanges>> BackupFileReader::Next() {
  ASSIGN_OR_RETURN(v1::BackupBlock block, ReadBlock());
  if (block.has_changes()) {
    changes_ += static_cast<uint64_t>(block.changes().changes_size());
    return std::optional(std::move(*block.mutable_changes()));
  }
  if (!block.has_end() || block.end().changes() != changes_) return Damaged("changes are missing");
  if (!IsAtEnd()) return Damaged("data follows its end marker");
  return std::optional<v1::BackupChanges>();
}

bool BackupFileReader::IsAtEnd() {
  constexpr size_t kSha256Bytes = 32;
  const std::string padding = BackupFraming::EtcdPadding(bytes_);
  std::string rest(padding.size() + kSha256Bytes + 1, '\0');
  in_->read(rest.data(), static_cast<std::streamsize>(rest.size()));
  const auto size = static_cast<size_t>(in_->gcount());
  return size == 0 || (size == padding.size() + kSha256Bytes && rest.starts_with(padding));
}

StatusOr<v1::BackupBlock> BackupFileReader::ReadBlock() {
  std::string frame(kFrameBytes, '\0');
  in_->read(frame.data(), static_cast<std::streamsize>(frame.size()));
  ByteReader reader(frame);
  const uint32_t size = reader.U32();
  const uint64_t checksum = reader.U64();
  if (!in_->good()) return Damaged("the file is truncated");
  if (size > kBlockBytesMax) return Damaged("a block has an impossible length");
  std::string bytes(size, '\0');
  in_->read(bytes.data(), size);
  if (!in_->good()) return Damaged("the file is truncated");
  framing_.Frame(bytes);
  v1::BackupBlock block;
  if (framing_.checksum() != checksum || !block.ParseFromString(bytes)) return Damaged("a checksum does not match");
  bytes_ += kFrameBytes + size;
  return block;
}

Status BackupFileReader::Damaged(std::string_view what) const {
  return absl::DataLossError(
      StrCat(path_, ": the backup is damaged after byte ", bytes_, ": ", std::string(what), ". Use another backup"));
}

}  // namespace decree::rpc
