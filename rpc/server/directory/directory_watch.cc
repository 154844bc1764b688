#include "rpc/server/directory/directory_watch.h"

#include <sys/stat.h>

#include <cerrno>

#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {

DirectoryWatch::DirectoryWatch(const std::string& data, const std::string& store) : store_(store) {
  for (const std::string& path : {data, LogPath(data), LogPath(data) + "/identity", store}) {
    struct stat found;
    // A path that cannot be examined now is not watched.
    if (stat(path.c_str(), &found) != 0) continue;
    watched_.push_back({.path = path, .device = found.st_dev, .inode = found.st_ino});
  }
}

Status DirectoryWatch::Check() const {
  for (const Watched& directory : watched_) {
    struct stat found;
    const bool is_there = stat(directory.path.c_str(), &found) == 0;
    if (is_there && found.st_dev == directory.device && found.st_ino == directory.inode) continue;
    if (!is_there && errno != ENOENT && errno != ENOTDIR) continue;  // The log or the store will notice.
    return absl::DataLossError(
        StrCat(directory.path, is_there ? ": the directory was replaced" : ": the directory was removed",
               " while the node was running, so further writes would be lost. Put the same directory back and restart "
               "the node, or replace the node (`decreed join --replace`)"));
  }
  return OkStatus();
}

}  // namespace decree::rpc
