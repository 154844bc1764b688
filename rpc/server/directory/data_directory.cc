#include "rpc/server/directory/data_directory.h"

#include <pwd.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include <glog/logging.h>

#include "paxos/core/protocol/member_change.h"
#include "paxos/log/log_directory.h"

namespace decree::rpc {
namespace {

namespace fs = std::filesystem;

template <typename... Parts>
Status Refuse(const Parts&... parts) {
  return absl::FailedPreconditionError(StrCat(parts...));
}

// Makes the directory and its missing parents; their names are durable on return.
Status CreateDirectories(const fs::path& path, paxos::FileSystem& files) {
  if (path.empty() || files.Exists(path.string())) return OkStatus();
  const fs::path parent = path.parent_path();
  RETURN_IF_ERROR(CreateDirectories(parent, files));
  RETURN_IF_ERROR(files.CreateDirectory(path.string()));
  return files.SyncDirectory(parent.empty() ? "." : parent.string());
}

// A directory that does not say whose it is must not have been a node's.
Status CheckUnused(const std::string& data, paxos::FileSystem& files) {
  if (!files.Exists(StorePath(data))) return OkStatus();
  return Refuse(data, ": a node has used the directory, but the file ", paxos::IdentityPath(LogPath(data)),
                " is missing; restore it, or join as a new node with another directory (`decreed join --replace`)");
}

Status CheckNotRestoring(const std::string& data, paxos::FileSystem& files) {
  if (!files.Exists(StrCat(data, "/", kRestoringFile))) return OkStatus();
  return Refuse(data, ": `decreed restore` did not finish here. Run it again, with the same options");
}

// An error that names the owner if the directory is already formatted.
Status CheckNotFormatted(const std::string& data, paxos::FileSystem& files) {
  RETURN_IF_ERROR(CheckNotRestoring(data, files));
  const auto identity = paxos::SegmentLog::ReadIdentity(files, LogPath(data));
  if (absl::IsNotFound(identity.status())) return CheckUnused(data, files);
  RETURN_IF_ERROR(identity.status());
  return Refuse(data, ": the directory is formatted already, for node ", identity->node.value(), " of cluster \"",
                identity->cluster,
                "\". Start it with `decreed serve`, or give another directory. Reformatting loses the node's promises: "
                "move this directory away only if its cluster never bootstrapped, is abandoned or has removed this "
                "node, or if you replace the node (`decreed join --replace`)");
}

Status CheckOptions(const ServerOptions& server, const paxos::LogIdentity& found) {
  const std::string& data = server.data;
  if (!server.cluster.empty() && found.cluster != server.cluster) {
    return absl::InvalidArgumentError(StrCat(data, ": the directory belongs to cluster \"", found.cluster,
                                             "\", and --cluster is \"", server.cluster,
                                             "\"; give the directory of that cluster's node"));
  }
  if (server.node != 0 && found.node.value() != server.node) {
    return absl::InvalidArgumentError(StrCat(data, ": the directory belongs to node ", found.node.value(),
                                             ", and --node is ", server.node, "; give the directory of that node"));
  }
  return server.core.ValidateWith(found.first_known());
}

}  // namespace

std::string LogPath(const std::string& data) { return data + "/log"; }
std::string StorePath(const std::string& data) { return data + "/store"; }

Status PrepareDataDirectory(const std::string& data, paxos::FileSystem& files) {
  RETURN_IF_ERROR(CheckNotFormatted(data, files));
  if (files.Exists(data)) {
    ASSIGN_OR_RETURN(std::vector<std::string> names, files.List(data));
    std::erase(names, "lost+found");  // A new file system has it.
    // An unfinished format has left that, or the log files have their place here.
    std::erase(names, "log");
    std::erase(names, kJoiningFile);
    std::erase_if(names, [](const std::string& name) { return name.starts_with("decreed.log"); });
    if (!names.empty()) {
      return Refuse(data, ": the directory holds ", names.front(), names.size() > 1 ? " and more" : "",
                    "; give an empty one, or one that does not exist");
    }
  }
  return CreateDirectories(fs::path(data).lexically_normal(), files);
}

Status FormatDataDirectory(const std::string& data, const paxos::LogIdentity& identity, paxos::FileSystem& files) {
  RETURN_IF_ERROR(paxos::SegmentLog::Format(files, LogPath(data), identity));
  return files.SyncDirectory(data);
}

StatusOr<paxos::LogIdentity> FoundingIdentity(const ServerOptions& server, const InitOptions& init,
                                              const paxos::Origin& restored) {
  ASSIGN_OR_RETURN(paxos::Configuration founding, init.FoundingConfiguration());
  // Nobody speaks less yet.
  ASSIGN_OR_RETURN(founding, After(paxos::RaiseLevel{server.core.speaks}, founding));
  founding.restored = restored;
  RETURN_IF_ERROR(init.Check(server));
  return paxos::LogIdentity{.cluster = server.cluster,
                            .node = paxos::NodeId(server.node),
                            .incarnation = paxos::Incarnation(RandomNumber()),
                            .founding = std::move(founding)};
}

Status CheckOwner(const std::string& data) {
  struct stat status;
  if (stat(data.c_str(), &status) != 0 || status.st_uid == geteuid()) return OkStatus();
  const passwd* const user = getpwuid(status.st_uid);
  const std::string name = user != nullptr ? user->pw_name : StrCat("#", status.st_uid);
  if (geteuid() != 0) {
    // Rights may have been given to a group.
    if (access(LogPath(data).c_str(), R_OK | W_OK | X_OK) == 0 || errno != EACCES) return OkStatus();
    return Refuse(data, ": the directory belongs to user ", name,
                  ", and the current user has no access; run decreed as ", name, ", or change the owner (chown -R)");
  }
  return Refuse(data, ": the directory belongs to user ", name, ", who could not read files that root creates; run ",
                "decreed as that user, as in `sudo -u ", name, " decreed ...`, or make root the owner");
}

Status CheckFits(const ServerOptions& server, paxos::FileSystem& files) {
  const auto found = paxos::SegmentLog::ReadIdentity(files, LogPath(server.data));
  return found.ok() ? CheckOptions(server, *found) : OkStatus();
}

StatusOr<std::unique_ptr<paxos::SegmentLog>> OpenDataDirectory(const ServerOptions& server, paxos::FileSystem& files,
                                                               const OnProgress& on_progress) {
  const std::string& data = server.data;
  RETURN_IF_ERROR(CheckNotRestoring(data, files));
  const auto found = paxos::SegmentLog::ReadIdentity(files, LogPath(data));
  if (absl::IsNotFound(found.status())) {
    RETURN_IF_ERROR(CheckUnused(data, files));
    if (files.Exists(StrCat(data, "/", kJoiningFile))) {
      return Refuse(data, ": `decreed join` did not finish here. Run it again, with the same options");
    }
    return Refuse(data,
                  ": the directory holds no node's data; check --data. For a new cluster, run `decreed init` first; "
                  "after a lost disk, run `decreed join --replace`; to try Decree out, run `decreed dev`");
  }
  RETURN_IF_ERROR(found.status());
  // At once, and not when the log has been read.
  RETURN_IF_ERROR(CheckOptions(server, *found));
  return paxos::SegmentLog::Open(files, LogPath(data), server.log, on_progress);
}

uint64_t RandomNumber() {
  uint64_t number = 0;
  while (number == 0) {
    PCHECK(getrandom(&number, sizeof(number), 0) == sizeof(number));
  }
  return number;
}

}  // namespace decree::rpc
