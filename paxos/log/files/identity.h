#pragma once
// The owner of a log directory. Every file of the log names its owner, so that a file of another node, or of
// an earlier life of this one, is never taken for ours (rule 10).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/base/status.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/types.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/files/block.h"

namespace decree::paxos {

// Written once, when the directory is formatted.
struct LogIdentity {
  std::string cluster;  // chosen by the operator, the same on all nodes
  NodeId node;
  Incarnation incarnation;
  Configuration founding;
  // The configuration that named this node first, if it has joined later. It knows no other before it has learnt more.
  std::optional<Configuration> joined = {};
  // The member whose vote it is to get when it has caught up; kNoNode: a vote more.
  NodeId replaces = {};
  // Lower only in a directory of version 0.1.0 before its upgrade. Until then the files that this version reads too
  // keep that format.
  uint32_t format = kLogFormatVersion;

  const Configuration& first_known() const { return joined.has_value() ? *joined : founding; }

  friend bool operator==(const LogIdentity&, const LogIdentity&) = default;
};

// A cluster's name must fit into the header of every segment.
inline constexpr size_t kClusterBytesMax = 128;

// What is wrong with it, in words for the operator.
Status ValidateIdentity(const LogIdentity& identity);

// Cluster, node and incarnation in bytes: what every file is marked with.
std::string EncodeOwner(const LogIdentity& identity);
// Refuses the file `where` unless it is marked with this owner.
Status CheckOwner(std::string_view owner, const LogIdentity& identity, const std::string& where);

// Contents of the identity file.
std::string EncodeIdentity(const LogIdentity& identity);
StatusOr<LogIdentity> DecodeIdentity(std::string_view bytes, const std::string& where);

}  // namespace decree::paxos
