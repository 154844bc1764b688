#pragma once
// A node's open data directory: its log and its state machine.

#include <memory>

#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/base/progress.h"
#include "paxos/fs/posix_file_system.h"
#include "paxos/log/segment_log.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

struct Storage {
  // Migrates an old format and recovers from a crash. The store keeps at most `store_files_max` files open.
  static StatusOr<std::unique_ptr<Storage>> Open(const ServerOptions& options, int store_files_max,
                                                 const OnProgress& on_progress);

  paxos::PosixFileSystem files;
  std::unique_ptr<paxos::SegmentLog> log;
  std::unique_ptr<kv::StoreHome> home;
  std::unique_ptr<kv::StateMachine> machine;
};

}  // namespace decree::rpc
