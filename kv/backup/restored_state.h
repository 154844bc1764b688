#pragma once
// Builds the state of a backup in the store of a node that was just formatted, for a cluster of its own.

#include <cstdint>

#include <map>
#include <string>

#include "decree/v1/backup.pb.h"
#include "kv/history/revision_jumps.h"
#include "kv/keys/key_codec.h"
#include "kv/received_state.h"
#include "kv/state.h"
#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/base/status.h"

namespace decree::kv {

class RestoredState {
 public:
  // `home` and `machine`, which must be empty, must outlive this object.
  RestoredState(StoreHome& home, StateMachine& machine, const v1::BackupHead& head, uint64_t revision_min = 0);

  // The next changes. kDataLoss: no node has ever made them.
  Status Write(const v1::BackupChanges& changes);
  // These were all. The state machine has them from now on, which is durable. Clients see that it is another cluster's
  // by the epoch, which is one higher.
  Status Install();

 private:
  Status WriteLeases(leveldb::WriteBatch& batch);

  State state_;
  RevisionJumps jumps_;
  std::string auth_;
  ReceivedState received_;
  Revision last_;
  std::map<uint64_t, LeaseRecord> leases_;
  std::map<std::string, uint64_t> leased_keys_;  // as of the last change written
};

}  // namespace decree::kv
