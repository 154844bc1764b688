#include "rpc/common/text/byte_source.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace decree::rpc {

StatusOr<std::unique_ptr<FileSource>> FileSource::Open(const std::string& path) {
  const int file = path == "-" ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return absl::ErrnoToStatus(errno, "cannot be read");
  std::unique_ptr<FileSource> source(new FileSource(file));
  struct stat kind {};
  if (path != "-" && fstat(file, &kind) == 0 && S_ISDIR(kind.st_mode))
    return absl::ErrnoToStatus(EISDIR, "cannot be read");
  return source;
}

FileSource::~FileSource() { close(file_); }

StatusOr<bool> FileSource::ReadInto(std::string& bytes) {
  std::array<char, 64 << 10> piece;
  // A signal ends the wait, so that a command can stop while its pipe is quiet.
  const ssize_t count = read(file_, piece.data(), piece.size());
  if (count < 0) return absl::UnavailableError(StrCat("cannot be read: ", std::strerror(errno)));
  bytes.append(piece.data(), count);
  bytes_read_ += count;
  return count > 0;
}

StatusOr<bool> MemorySource::ReadInto(std::string& bytes) {
  const std::string_view piece = rest_.substr(0, piece_bytes_);
  rest_.remove_prefix(piece.size());
  bytes += piece;
  return !piece.empty();
}

}  // namespace decree::rpc
