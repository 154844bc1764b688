#include "rpc/common/backup/part_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

namespace decree::rpc {
namespace {

// The files hold keys and values.
constexpr mode_t kPrivateMode = S_IRUSR | S_IWUSR;

Status SyncDirectoryOf(const std::string& file) {
  const std::filesystem::path parent = std::filesystem::path(file).parent_path();
  const int directory = open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const int error = directory >= 0 && fsync(directory) == 0 ? 0 : errno;
  if (directory >= 0) close(directory);
  // A write-only directory cannot be opened, and some network file systems cannot sync one.
  if (error == 0 || error == EACCES || error == EINVAL) return OkStatus();
  return absl::UnavailableError(
      StrCat(file, " is complete, but its directory cannot be synced: ", std::strerror(error)));
}

}  // namespace

bool HasPart(const std::string& file) {
  std::error_code unknown;
  const std::filesystem::file_status status = std::filesystem::status(file, unknown);
  return file != "-" && (!std::filesystem::exists(status) || std::filesystem::is_regular_file(status));
}

std::string TargetOf(const std::string& file) {
  constexpr int kLinksMax = 40;
  std::filesystem::path path(file);
  std::error_code error;
  for (int links = 0; links < kLinksMax && std::filesystem::is_symlink(path, error); ++links) {
    const std::filesystem::path target = std::filesystem::read_symlink(path, error);
    if (error) break;
    path = path.parent_path() / target;
  }
  return path.string();
}

std::string PartPath(const std::string& file) { return TargetOf(file) + ".part"; }

StatusOr<std::unique_ptr<PartFile>> PartFile::Open(const std::string& file) {
  if (file == "-") return std::unique_ptr<PartFile>(new PartFile("-", "", stdout));
  const bool has_part = HasPart(file);
  const std::string path = has_part ? PartPath(file) : file;
  const int descriptor = open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, kPrivateMode);
  std::FILE* const out = descriptor < 0 ? nullptr : fdopen(descriptor, "ab");
  std::unique_ptr<PartFile> writer(new PartFile(path, has_part ? TargetOf(file) : "", out));
  if (out == nullptr) return writer->Error("cannot be opened");
  if (!has_part) return writer;
  // An older version may have left the part. File systems without modes, such as FAT, reject the change.
  if (fchmod(descriptor, kPrivateMode) != 0 && errno != EPERM && errno != EOPNOTSUPP) {
    return writer->Error("cannot be made private");
  }
  struct stat locked, present;
  // Whoever had the lock may have renamed the file meanwhile.
  if (flock(fileno(out), LOCK_EX | LOCK_NB) != 0 || fstat(fileno(out), &locked) != 0 ||
      stat(path.c_str(), &present) != 0 || locked.st_ino != present.st_ino) {
    return absl::FailedPreconditionError(
        StrCat(path, " is being written by another command; wait until that one has finished, or give another file"));
  }
  writer->is_own_part_ = true;
  return writer;
}

Status PartFile::Keep(uint64_t bytes) {
  if (final_path_.empty() || ftruncate(fileno(out_), static_cast<off_t>(bytes)) == 0) return OkStatus();
  return Error("cannot be truncated");
}

PartFile::~PartFile() {
  if (out_ == nullptr || out_ == stdout) return;
  // While it is locked, so that it is nobody else's.
  struct stat status;
  if (is_own_part_ && fstat(fileno(out_), &status) == 0 && status.st_size == 0) std::remove(path_.c_str());
  std::fclose(out_);
}

Status PartFile::Error(const char* what) const {
  return absl::UnavailableError(StrCat(path_, " ", what, ": ", std::strerror(errno)));
}

Status PartFile::Write(std::string_view lines) {
  if (std::fwrite(lines.data(), 1, lines.size(), out_) != lines.size() || std::fflush(out_) != 0) {
    return Error("cannot be written");
  }
  return OkStatus();
}

Status PartFile::Finish() {
  if (final_path_.empty()) return OkStatus();
  if (fsync(fileno(out_)) != 0) return Error("cannot be synced");
  if (std::rename(path_.c_str(), final_path_.c_str()) != 0) return Error("cannot be renamed");
  is_own_part_ = false;
  return SyncDirectoryOf(final_path_);
}

}  // namespace decree::rpc
