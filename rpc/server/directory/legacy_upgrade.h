#pragma once
// Upgrades a data directory of version 0.1.0 (log format 1, state format 4).
//
// That version never trimmed its log, and its log files are still readable, so the identity, the promise and every vote
// stay where they are. Only the store is new:
//
//   1. Replay the log into `store.upgraded`, up to the slot that the old store has applied.
//   2. Compare the two stores, and flush the new one.
//   3. Rewrite the log's identity file in the current format. This commits the upgrade.
//   4. Remove the old store, and rename the new one.
//
// After a crash before step 3 the upgrade starts over, and version 0.1.0 can still use the directory. After a later
// crash it continues with step 4.

#include "paxos/base/progress.h"
#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Does nothing to a directory of a later version.
Status UpgradeLegacyDirectory(const ServerOptions& server, paxos::FileSystem& files, const OnProgress& on_progress);

// kFailedPrecondition if the directory still needs the upgrade.
Status CheckUpgraded(const ServerOptions& server, paxos::FileSystem& files);

}  // namespace decree::rpc
