#pragma once
// A node's data directory: `log/` holds the log and names the owner, `store/` holds the state. `decreed init` makes it,
// `decreed serve` opens it.

#include <cstdint>
#include <memory>
#include <string>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/segment_log.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// What `decreed join` notes in the directory until it is formatted.
inline constexpr char kJoiningFile[] = "joining";
// While it is there, a backup is being restored, and whatever else there is may be incomplete.
inline constexpr char kRestoringFile[] = "restoring";

std::string LogPath(const std::string& data);
std::string StorePath(const std::string& data);

// Refuses to run in another user's directory: as root, after which that user could not start the node any more, or
// without the rights.
Status CheckOwner(const std::string& data);

// Of one node of a new cluster. `restored`: the backup that the cluster is to begin with.
StatusOr<paxos::LogIdentity> FoundingIdentity(const ServerOptions& server, const InitOptions& init,
                                              const paxos::Origin& restored = {});

// Makes `data` ready to be formatted: creates it. Refuses a directory that holds anything but the remains of an
// interrupted formatting, or the lost+found of a new file system.
Status PrepareDataDirectory(const std::string& data, paxos::FileSystem& files);
// Formats a directory that is ready for this node; durable on return.
Status FormatDataDirectory(const std::string& data, const paxos::LogIdentity& identity, paxos::FileSystem& files);

// Refuses options with which the node of `server.data` would not start. A directory that is not formatted takes all.
Status CheckFits(const ServerOptions& server, paxos::FileSystem& files);

// Opens and locks the log. Errors name the directory, why it is refused, and what to do; kInvalidArgument if the
// options name another cluster or node.
StatusOr<std::unique_ptr<paxos::SegmentLog>> OpenDataDirectory(const ServerOptions& server, paxos::FileSystem& files,
                                                               const OnProgress& on_progress);

// A random number from the system's generator, never 0.
uint64_t RandomNumber();

}  // namespace decree::rpc
