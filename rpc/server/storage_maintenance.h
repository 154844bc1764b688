#pragma once
// The background work on a running node's data directory: measuring free space, preparing and removing log segments,
// removing compacted revisions, and scrubbing. Exits the process if the directory disappears.
//
// Not thread-safe.

#include <cstdint>
#include <optional>
#include <vector>

#include "paxos/node/node.h"
#include "rpc/loop/background_threads.h"
#include "rpc/server/directory/ballast.h"
#include "rpc/server/directory/directory_watch.h"
#include "rpc/server/directory/disk_gauge.h"
#include "rpc/server/directory/scrub.h"
#include "rpc/server/directory/store_upkeep.h"
#include "rpc/server/storage.h"
#include "rpc/service/admin/node_problem.h"

namespace decree::rpc {

class StorageMaintenance {
 public:
  // All references must outlive this object.
  StorageMaintenance(EventLoop& loop, const ServerOptions& options, Storage& storage, paxos::Node& node);

  // Call it before each turn of the node: with a slow disk, another thread holds the log after every turn.
  void BeforeTurn();
  // Starts no further removal of revisions.
  void Close() { store_upkeep_.Close(); }

  uint64_t free_bytes() const { return disk_.free_bytes(); }
  void ReportProblems(NodeProblems& problems) const;

 private:
  void CheckDirectory();
  void MeasureDisk();
  std::optional<std::vector<paxos::FileCheck>> FileChecks();

  EventLoop& loop_;
  const ServerOptions& options_;
  Storage& storage_;
  paxos::Node& node_;
  BackgroundThreads thread_;
  Scrub scrub_;
  StoreUpkeep store_upkeep_;
  DirectoryWatch directory_;
  DiskGauge disk_;
  Ballast ballast_;
  Timer directory_timer_;
  Timer disk_timer_;
};

}  // namespace decree::rpc
