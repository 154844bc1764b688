#pragma once
// The newest configuration that the node has learnt, in a file of its own.
//
// The log and the store are authoritative. This copy tells a node without a store who the members are, and tells a
// starting node its addresses before the log is replayed. A missing or damaged file counts as no copy.

#include <optional>
#include <string>

#include "paxos/base/status.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/types.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/files/identity.h"

namespace decree::paxos {

struct KnownMembers {
  Slot slot;  // the configuration was in force after this slot
  Configuration configuration;
};

// Durable on return.
Status WriteMembers(FileSystem& files, const std::string& directory, const LogIdentity& identity,
                    const KnownMembers& members);
std::optional<KnownMembers> ReadMembers(FileSystem& files, const std::string& directory, const LogIdentity& identity);

}  // namespace decree::paxos
