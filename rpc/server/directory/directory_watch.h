#pragma once
// Notices when the data directory of a running node is removed, replaced, or lazily unmounted. Its files stay open and
// accept every write, but nothing written would be found after a restart: a node that went on voting would promise what
// it cannot keep.

#include <sys/types.h>

#include <string>
#include <vector>

#include "paxos/base/status.h"

namespace decree::rpc {

class DirectoryWatch {
 public:
  // Remembers the directory as it is now, and the one of the store in it. It must be formatted.
  DirectoryWatch(const std::string& data, const std::string& store);

  const std::string& store() const { return store_; }

  // kDataLoss, naming what is gone, if the directory is not the same any more.
  Status Check() const;

 private:
  struct Watched {
    std::string path;
    dev_t device = 0;
    ino_t inode = 0;
  };

  std::string store_;
  std::vector<Watched> watched_;
};

}  // namespace decree::rpc
