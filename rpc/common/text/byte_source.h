#pragma once
// A stream of bytes, in pieces of bounded size.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/base/status.h"

namespace decree::rpc {

class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // Appends the next piece, as soon as there is any. Returns false at the end.
  virtual StatusOr<bool> ReadInto(std::string& bytes) = 0;
};

class FileSource final : public ByteSource {
 public:
  // "-" is standard input. Errors do not name the file.
  static StatusOr<std::unique_ptr<FileSource>> Open(const std::string& path);
  ~FileSource() override;
  FileSource(const FileSource&) = delete;
  FileSource& operator=(const FileSource&) = delete;

  StatusOr<bool> ReadInto(std::string& bytes) override;
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  explicit FileSource(int file) : file_(file) {}

  const int file_;
  uint64_t bytes_read_ = 0;
};

class MemorySource final : public ByteSource {
 public:
  // `bytes` must outlive this object.
  explicit MemorySource(std::string_view bytes, size_t piece_bytes = 64 << 10)
      : rest_(bytes), piece_bytes_(piece_bytes) {}

  StatusOr<bool> ReadInto(std::string& bytes) override;

 private:
  std::string_view rest_;
  const size_t piece_bytes_;
};

}  // namespace decree::rpc
