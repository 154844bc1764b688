#pragma once
// Reads this node's state for backups, piece by piece, beside everything else (kv/backup/backup_reader.h).
//
// The client asks for one piece after the other, and the node keeps the state as long. It is not kept for long when the
// client has gone, nor for ever when it has not: what was overwritten since takes room on the disk meanwhile. Where
// others need the place, a client that asks for nothing soon loses it.

#include <cstdint>
#include <map>
#include <memory>

#include "decree/v1/admin.pb.h"
#include "kv/backup/backup_reader.h"
#include "kv/state_machine.h"
#include "paxos/log/segment_log.h"
#include "paxos/node/node.h"
#include "rpc/loop/executor.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/call.h"

namespace decree::rpc {

class BackupService {
 public:
  using ReadCall = CallPtr<v1::ReadBackupRequest, v1::ReadBackupResponse>;

  // All references must outlive the service. `reads` does the work.
  BackupService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, const paxos::LogIdentity& identity,
                Executor& reads);

  void Serve(const ReadCall& call);

 private:
  struct Backup {
    std::shared_ptr<const kv::BackupReader> reader;
    Time ends;  // whatever the client does
    Time used;  // when the client last asked for something, or was told it
  };

  // For one more, if need be of a client that seems to have gone.
  bool MakePlace();
  void Begin(const ReadCall& call);
  void ReadPiece(const ReadCall& call, const std::shared_ptr<const kv::BackupReader>& reader);
  void Forget();

  Scheduler& loop_;
  paxos::Node& node_;
  kv::StateMachine& machine_;
  const paxos::LogIdentity& identity_;
  Executor& reads_;
  // By the number that the client was told. No other backup of any node ever has it, so that nobody goes on with the
  // state of another.
  std::map<uint64_t, Backup> backups_;
  uint64_t last_number_;
  Timer forget_;
};

}  // namespace decree::rpc
