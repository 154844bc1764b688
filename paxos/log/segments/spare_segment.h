#pragma once
// A file of zeros, made ahead of its use as the log's next segment.
//
// A sync of a file that has grown writes its metadata too, and takes half as long again. In this file a sync never
// does. The zeros are written piece by piece beside the log's thread. A segment that was trimmed is used again, so a
// log that is trimmed as fast as it is written neither takes room on the disk nor frees any, which holds up its syncs.
//
// For the log's thread.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/segments/segment.h"

namespace decree::paxos {

class SpareSegment {
 public:
  // `bytes`: how long the file is to be. What an earlier process has left in the directory is to be removed before.
  SpareSegment(FileSystem& files, const std::string& directory, uint64_t bytes);

  static std::string Path(const std::string& directory) { return directory + "/segment.spare"; }

  // What is to be done next so that the file has `needed` bytes, or all; null if it has, or if the last piece of work
  // is under way. To be run once, on any thread, while the file system is there.
  std::function<void()> TakeWork(uint64_t needed);
  // The file, if it is ready; it is the caller's now.
  std::optional<BlankFile> Take();
  // Makes a file that the log has no more use for the spare one, or the one after that, or has it removed.
  Status Recycle(const std::string& path);
  // After `Take`: makes the file that was kept for this the spare one, if there is such a file.
  Status Refill();
  // Removes one of the files that are not needed; null if there is none. To be run like the work above: it takes the
  // file system tens of milliseconds to free so much, and a node that has caught up lets the others trim many segments
  // at once. Without `may_keep` none is kept but the spare one.
  std::function<void()> TakeRemoval(bool may_keep);

 private:
  struct Making;

  bool IsUnderWay() const;
  StatusOr<bool> HasTheSize(const std::string& path) const;

  FileSystem& files_;
  const std::string path_;
  const uint64_t bytes_;
  std::optional<std::string> next_;  // a trimmed segment, under its old name
  std::vector<std::string> unused_;
  std::shared_ptr<Making> making_;  // null: there is no such file
};

}  // namespace decree::paxos
