#include "rpc/server/directory/file_system_kind.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <glog/logging.h>

namespace decree::rpc {

std::string_view CopyOnWriteName(int64_t type) {
  // These two are not in the kernel headers of Debian 12.
  constexpr int64_t kZfs = 0x2fc12fc1;
  constexpr int64_t kBcachefs = 0xca451a4e;
  switch (type) {
    case BTRFS_SUPER_MAGIC:
      return "btrfs";
    case kZfs:
      return "ZFS";
    case kBcachefs:
      return "bcachefs";
    default:
      return "";
  }
}

void WarnOfCopyOnWrite(const std::string& directory) {
  struct statfs status {};
  if (statfs(directory.c_str(), &status) != 0) return;
  const std::string_view name = CopyOnWriteName(status.f_type);
  LOG_IF(WARNING, !name.empty()) << directory << " is on " << name
                                 << ", which needs free space even to overwrite a file. If it fills up, this node can "
                                    "neither vote nor start. Use ext4 or XFS";
}

}  // namespace decree::rpc
