#pragma once
// Recovers LevelDB's MANIFEST, its list of tables, from a write that a power loss has torn.
//
// LevelDB ignores a last record that is cut short. But a disk may keep any sectors of a write that was not synced, and
// a record with a hole in it makes LevelDB refuse the whole store. Nothing rests on such a record: LevelDB removes no
// table, and no log is trimmed, before it is synced.
//
// If a synced record has decayed in just the same way, erasing it leaves an earlier state. That one either lacks
// tables, or ends before the log begins, and is refused; or it is brought up to date from the log.

#include <string>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"

namespace decree::kv {

// Durably erases the last record of the MANIFEST if it is torn, and returns whether it was. Any other damage is left as
// it is. The store in `directory` must not be open.
StatusOr<bool> EraseTornManifestRecord(paxos::FileSystem& files, const std::string& directory);

}  // namespace decree::kv
