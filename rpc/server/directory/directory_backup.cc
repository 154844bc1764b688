#include "rpc/server/directory/directory_backup.h"

#include <memory>
#include <utility>

#include "kv/backup/backup_reader.h"
#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/node/replay.h"
#include "rpc/common/backup/backup_file.h"
#include "rpc/server/directory/data_directory.h"
#include "rpc/server/directory/legacy_upgrade.h"

namespace decree::rpc {
namespace {

constexpr size_t kPieceBytes = 1 << 20;
// What LevelDB keeps in memory is gone with the process: so nothing of what may never have been chosen gets to the
// disk.
constexpr size_t kMemoryBytes = 1 << 30;

// Up to where a state has everything, for the operator.
StatusOr<std::string> ApplyLog(const ServerOptions& server, paxos::SegmentLog& log, kv::StateMachine& machine) {
  ASSIGN_OR_RETURN(const paxos::Slot chosen, paxos::BringUpToDate(server.core, log, machine, nullptr));
  RETURN_IF_ERROR(paxos::ApplyAccepted(server.core, log, machine, nullptr));
  const paxos::Slot last = machine.applied();
  return StrCat("all chosen writes up to slot ", chosen.value(),
                last > chosen ? StrCat(", and unconfirmed writes up to slot ", last.value()) : "");
}

Status WriteBackup(const kv::BackupReader& state, const std::string& cluster, const std::string& file) {
  ASSIGN_OR_RETURN(const std::unique_ptr<BackupFileWriter> writer, BackupFileWriter::Open(file));
  v1::BackupBlock block;
  *block.mutable_head() = state.Head();
  block.mutable_head()->set_cluster(cluster);
  RETURN_IF_ERROR(writer->Write(block));
  for (std::optional<kv::Revision> next = kv::Revision(); next.has_value();) {
    kv::BackupReader::Piece piece = state.Read(*next, kPieceBytes);
    *block.mutable_changes() = std::move(piece.changes);
    RETURN_IF_ERROR(writer->Write(block));
    next = piece.next;
  }
  return writer->Finish();
}

}  // namespace

StatusOr<std::string> BackUpDirectory(const ServerOptions& server, const std::string& file, paxos::FileSystem& files) {
  RETURN_IF_ERROR(CheckUpgraded(server, files));
  const StatusOr<std::unique_ptr<paxos::SegmentLog>> log = OpenDataDirectory(server, files, nullptr);
  // This may be all that is left, and then the store alone is better than nothing.
  if (!log.ok() && !absl::IsDataLoss(log.status())) return log.status();
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, paxos::SegmentLog::ReadIdentity(files, LogPath(server.data)));
  kv::StoreOptions options = server.store;
  options.write_buffer_bytes = kMemoryBytes;
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StoreHome> home,
                   kv::StoreHome::Open(files, StorePath(server.data), options));
  ASSIGN_OR_RETURN(const std::unique_ptr<kv::StateMachine> machine,
                   kv::StateMachine::Open(*home, paxos::EncodeOwner(identity), server.memory));
  if (!machine->has_state()) {
    return absl::FailedPreconditionError(StrCat(
        server.data, ": this node's store was deleted and is not rebuilt yet; back up another node's directory"));
  }
  RETURN_IF_ERROR(paxos::CheckLevelOfState(server.core, identity, *machine));
  std::string contents = StrCat("the store alone, up to slot ", machine->applied().value(),
                                ". The log could not be used: ", std::string(log.status().message()));
  if (log.ok()) {
    ASSIGN_OR_RETURN(contents, ApplyLog(server, **log, *machine));
  }
  RETURN_IF_ERROR(WriteBackup(kv::BackupReader(machine->view(), machine->SizeBytes()), identity.cluster, file));
  return StrCat("Backed up ", server.data, " to ", file, ": ", contents,
                ". Writes that were acknowledged later, by other nodes, are missing.");
}

}  // namespace decree::rpc
