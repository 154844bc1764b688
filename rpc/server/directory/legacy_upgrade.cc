#include "rpc/server/directory/legacy_upgrade.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include <glog/logging.h>

#include "kv/legacy_store.h"
#include "kv/state_machine.h"
#include "kv/store/store_env.h"
#include "kv/store/store_home.h"
#include "paxos/log/log_directory.h"
#include "paxos/node/replay.h"
#include "rpc/common/options/units.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

std::string UpgradedStorePath(const ServerOptions& server) { return StorePath(server.data) + ".upgraded"; }

bool HasLegacyLog(const ServerOptions& server, paxos::FileSystem& files) {
  const StatusOr<paxos::LogIdentity> identity = paxos::SegmentLog::ReadIdentity(files, LogPath(server.data));
  return identity.ok() && identity->format < paxos::kLogFormatVersion;
}

bool NeedsUpgrade(const ServerOptions& server, paxos::FileSystem& files) {
  return HasLegacyLog(server, files) || files.Exists(UpgradedStorePath(server));
}

// Adds the remedy to an error about the old store.
Status WithRebuildAdvice(const Status& error) {
  if (error.ok()) return error;
  return {error.code(), StrCat(error.message(), ". To upgrade from the log alone, run `decreed rebuild` first")};
}

Status BuildUpgradedStore(const ServerOptions& server, paxos::FileSystem& files, paxos::SegmentLog& log,
                          const OnProgress& on_progress) {
  const std::string owner = paxos::EncodeOwner(log.identity());
  // Without an old store there is nothing to compare, and the regular start replays the log.
  if (!files.Exists(StorePath(server.data))) return OkStatus();
  const StatusOr<kv::LegacyStore> old = kv::LegacyStore::Open(files, StorePath(server.data), owner);
  RETURN_IF_ERROR(WithRebuildAdvice(old.status()));
  kv::StoreOptions options = server.store;
  options.open_files_max = 64;  // The limit on open files may be low, and two stores are open.
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StoreHome> home,
                   kv::StoreHome::Open(files, UpgradedStorePath(server), options));
  // LevelDB needs spare capacity while it merges tables.
  RETURN_IF_ERROR(home->CheckRoom(old->SizeBytes() + old->SizeBytes() / 2));
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StateMachine> machine,
                   kv::StateMachine::Open(*home, owner, server.memory));
  RETURN_IF_ERROR(paxos::ApplyUpTo(server.core, log, *machine, old->applied(), on_progress));
  RETURN_IF_ERROR(WithRebuildAdvice(old->CheckEquals(*machine->view())));
  while (machine->durable() < machine->applied()) {
    machine->BeginCheckpoint();
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return OkStatus();
}

Status UpgradeAndCommit(const ServerOptions& server, paxos::FileSystem& files, paxos::SegmentLog& log,
                        const OnProgress& on_progress) {
  LOG(INFO) << "upgrading a data directory of version 0.1.0: data=" << server.data;
  RETURN_IF_ERROR(kv::RemoveStoreFiles(files, UpgradedStorePath(server)));
  if (const Status built = BuildUpgradedStore(server, files, log, on_progress); !built.ok()) {
    kv::RemoveStoreFiles(files, UpgradedStorePath(server)).IgnoreError();
    return {built.code(),
            StrCat("cannot upgrade ", server.data, ", which version 0.1.0 can still use: ", built.message())};
  }
  RETURN_IF_ERROR(files.SyncDirectory(server.data));
  paxos::LogIdentity identity = log.identity();
  identity.format = paxos::kLogFormatVersion;
  const std::string path = paxos::IdentityPath(LogPath(server.data));
  RETURN_IF_ERROR(paxos::WriteSuccessor(files, path, paxos::EncodeIdentity(identity)));
  RETURN_IF_ERROR(paxos::PutSuccessorInPlace(files, path));
  LOG_IF(WARNING, server.history.is_compacted) << "version 0.1.0 kept every revision, but from now on the history is "
                                                  "compacted. To keep it, set --compaction off "
                                               << "on every node: history_time=" << FormatDuration(server.history.time)
                                               << " history_revisions=" << server.history.revisions;
  return OkStatus();
}

}  // namespace

Status UpgradeLegacyDirectory(const ServerOptions& server, paxos::FileSystem& files, const OnProgress& on_progress) {
  if (!NeedsUpgrade(server, files)) return OkStatus();
  // The open log locks the directory.
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::SegmentLog> log, OpenDataDirectory(server, files, on_progress));
  if (HasLegacyLog(server, files)) RETURN_IF_ERROR(UpgradeAndCommit(server, files, *log, on_progress));
  if (!files.Exists(UpgradedStorePath(server))) return OkStatus();
  RETURN_IF_ERROR(kv::RemoveStoreFiles(files, StorePath(server.data)));
  RETURN_IF_ERROR(files.Rename(UpgradedStorePath(server), StorePath(server.data)));
  return files.SyncDirectory(server.data);
}

Status CheckUpgraded(const ServerOptions& server, paxos::FileSystem& files) {
  if (!NeedsUpgrade(server, files)) return OkStatus();
  return absl::FailedPreconditionError(
      StrCat(server.data, " has the format of version 0.1.0. Run `decreed serve` on it once, which upgrades it"));
}

}  // namespace decree::rpc
