#include "rpc/server/directory/ballast.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <glog/logging.h>

namespace decree::rpc {
namespace {

constexpr uint64_t kGivenUpBelow = 16 << 20;

}  // namespace

Ballast::Ballast(const std::string& data) : path_(data + "/ballast") {
  struct stat status;
  is_there_ = stat(path_.c_str(), &status) == 0;
}

void Ballast::Adjust(uint64_t free_bytes, bool has_room) {
  if (is_there_ && free_bytes < kGivenUpBelow) {
    is_there_ = false;
    if (unlink(path_.c_str()) == 0)
      LOG(WARNING) << "the disk is full; the reserve file " << path_ << " was deleted to free some space";
  }
  if (!is_there_ && has_room) Make();
}

void Ballast::Make() {
  // It is tried once: a file system that cannot do it will not be able to later.
  is_there_ = true;
  const int file = open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  const int error = file < 0 ? errno : posix_fallocate(file, 0, kBytes);
  if (file >= 0) close(file);
  LOG_IF(WARNING, error != 0) << path_ << " cannot be created: " << std::strerror(error);
}

}  // namespace decree::rpc
