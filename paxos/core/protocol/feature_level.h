#pragma once
// What the members of a cluster say to each other and write down while they do not all run the same version.
//
// Whatever only newer versions understand belongs to a feature level: a kind of command, record or message, and all
// that changes what a command does to the state. The configuration names the level of its cluster, and what belongs to
// a higher one is not used. It is raised by an entry of the log once every member speaks more, so that all nodes change
// over at the same slot, and do so again when they read their logs. From then on no older version takes part.

#include <cstdint>
#include <string>

#include "paxos/base/status.h"

namespace decree::paxos {

struct FeatureLevel {
  uint32_t number = 1;
  // A version of the program that speaks it, for operators; empty for the first level.
  std::string version;

  friend bool operator==(const FeatureLevel&, const FeatureLevel&) = default;

  // It may come from a damaged disk.
  Status Validate() const;
};

// Since 0.2.0: a leader may have several slots in flight. That is safe only if whoever leads next closes them all, the
// ones that it cannot see too (rule 2), which 0.1.0 does not.
inline constexpr uint32_t kPipeliningLevel = 2;
// Since 0.3.0: the state machine has guards, counters, appends, conditional deletes and deletes of ranges.
inline constexpr uint32_t kGuardsLevel = 3;
// Since 0.4.0: it has transactions, and so keys that were set at a sub-revision other than 0.
inline constexpr uint32_t kTransactionsLevel = 4;
// Since 0.8.0: the ids of its sessions differ from those that any other cluster gives.
inline constexpr uint32_t kOwnSessionsLevel = 5;
// Since 0.9.0: a command can make the revision jump ahead, which a restored cluster does first.
inline constexpr uint32_t kRevisionJumpLevel = 6;
// Since 0.10.0: leases, values above 1 MiB, and the options of puts and ranges that etcd's API needs.
inline constexpr uint32_t kLeasesLevel = 7;
// Since 0.11.0: users and roles, numeric compares, and revision jumps that an operator asks for.
inline constexpr uint32_t kUsersLevel = 8;
// Since 0.12.0: revision jumps that stay below 10^14, and guards on jumps, compactions and changes of users.
inline constexpr uint32_t kShortJumpsLevel = 9;

// What this program speaks: all levels up to this one.
inline constexpr uint32_t kSpokenLevel = kShortJumpsLevel;

// kFailedPrecondition: what to install where the cluster has come to this level, and the program is too old for it.
Status NeedsNewerVersion(const FeatureLevel& level);

}  // namespace decree::paxos
