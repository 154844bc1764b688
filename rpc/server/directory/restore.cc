#include "rpc/server/directory/restore.h"

#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "kv/backup/restored_state.h"
#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/log/files/identity.h"
#include "rpc/common/backup/backup_file.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

// Reads the whole file before anything is written.
StatusOr<paxos::Origin> CheckBackup(const std::string& file) {
  if (std::error_code unknown; file == "-" || std::filesystem::is_fifo(file, unknown)) {
    return absl::InvalidArgumentError(
        "the backup must be a file, not a pipe, because it is verified before it is restored");
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<BackupFileReader> reader, BackupFileReader::Open(file));
  for (bool is_last = false; !is_last;) {
    ASSIGN_OR_RETURN(const std::optional<v1::BackupChanges> changes, reader->Next());
    is_last = !changes.has_value();
  }
  return paxos::Origin{.slot = paxos::Slot(reader->head().slot()), .checksum = reader->checksum()};
}

Status RestoreStore(const ServerOptions& server, const std::string& owner, const std::string& file,
                    uint64_t revision_min, paxos::FileSystem& files) {
  ASSIGN_OR_RETURN(const std::unique_ptr<BackupFileReader> reader, BackupFileReader::Open(file));
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StoreHome> home,
                   kv::StoreHome::Open(files, StorePath(server.data), server.store));
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StateMachine> machine,
                   kv::StateMachine::Open(*home, owner, server.memory));
  kv::RestoredState restored(*home, *machine, reader->head(), revision_min);
  for (;;) {
    ASSIGN_OR_RETURN(const std::optional<v1::BackupChanges> changes, reader->Next());
    if (!changes.has_value()) break;
    RETURN_IF_ERROR(restored.Write(*changes));
  }
  return restored.Install();
}

// Leaves nothing of an earlier attempt.
Status Clear(const std::string& data, paxos::FileSystem& files) {
  RETURN_IF_ERROR(kv::StoreHome::Abandon(files, StorePath(data), kv::StoreHome::Next::kEmpty));
  if (!files.Exists(LogPath(data))) return OkStatus();
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(LogPath(data)));
  for (const std::string& name : names) RETURN_IF_ERROR(files.Remove(StrCat(LogPath(data), "/", name)));
  return files.RemoveDirectory(LogPath(data));
}

// The directory counts as restored, or as empty.
Status EndRestoring(const std::string& data, paxos::FileSystem& files) {
  RETURN_IF_ERROR(files.Remove(StrCat(data, "/", kRestoringFile)));
  return files.SyncDirectory(data);
}

// Nobody else uses the directory until the lock is gone.
StatusOr<std::unique_ptr<paxos::FileLock>> BeginRestoring(const std::string& data, paxos::FileSystem& files) {
  const std::string mark = StrCat(data, "/", kRestoringFile);
  const bool has_been_tried = files.Exists(mark);
  if (!has_been_tried) RETURN_IF_ERROR(PrepareDataDirectory(data, files));
  ASSIGN_OR_RETURN(std::unique_ptr<paxos::FileLock> lock, files.Lock(mark));
  if (!files.Exists(mark))
    return absl::FailedPreconditionError(
        StrCat(data, ": another `decreed restore` has just finished here; start the node with `decreed serve`"));
  RETURN_IF_ERROR(files.SyncDirectory(data));
  if (has_been_tried) RETURN_IF_ERROR(Clear(data, files));
  return lock;
}

}  // namespace

StatusOr<std::string> RestoreBackup(const ServerOptions& server, const InitOptions& init, const std::string& file,
                                    paxos::FileSystem& files) {
  ASSIGN_OR_RETURN(paxos::Origin origin, CheckBackup(file));
  // Nodes with different minimums have different states, and must not form a cluster.
  origin.checksum ^= init.revision_min;
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, FoundingIdentity(server, init, origin));
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::FileLock> lock, BeginRestoring(server.data, files));
  Status restored = FormatDataDirectory(server.data, identity, files);
  if (restored.ok()) restored = RestoreStore(server, paxos::EncodeOwner(identity), file, init.revision_min, files);
  // What cannot be removed now is at the next attempt.
  if (!restored.ok() && !Clear(server.data, files).ok()) return restored;
  RETURN_IF_ERROR(EndRestoring(server.data, files));
  RETURN_IF_ERROR(restored);
  return StrCat("Restored ", file, " to ", server.data, " for node ", server.node, " of cluster '", server.cluster,
                "'. Restore all its members from the same file, and start them with `decreed serve`.");
}

}  // namespace decree::rpc
