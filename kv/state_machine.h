#pragma once
// The replicated key-value store: applies the log's commands and answers reads.
//
// It is deterministic: the effect and the result of a command depend only on the state and the command. So all replicas
// that have applied the same slots have the same state and the same `digest`. The applied slot is written in the same
// batch as the data, so that after a crash the log can be replayed from there. (kv/README.md describes the keys,
// proto/decree/v1/log.proto the commands.)
//
// Passive. One thread applies; any thread may read a `View`.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/auth/rights.h"
#include "kv/command.h"
#include "kv/history/compaction.h"
#include "kv/history/revision_jumps.h"
#include "kv/history/revision_times.h"
#include "kv/keys/key_record.h"
#include "kv/keys/newest_records.h"
#include "kv/keys/overlay.h"
#include "kv/leases/lease_operations.h"
#include "kv/operations/needs.h"
#include "kv/sessions/sessions.h"
#include "kv/store/staged_writes.h"
#include "kv/store/store.h"
#include "kv/store/store_home.h"
#include "kv/view.h"
#include "kv/watch/change_ring.h"
#include "paxos/base/ids.h"
#include "paxos/base/state_machine.h"
#include "paxos/base/status.h"

namespace decree::kv {

class StateMachine final : public paxos::StateMachine {
 public:
  // Opens the state in the home's store. `home` must outlive the result. `owner` identifies the state; a store with
  // another owner, or of a newer format, is refused.
  static StatusOr<std::unique_ptr<StateMachine>> Open(StoreHome& home, const std::string& owner,
                                                      const MemoryOptions& memory = {}) {
    return Open(home, home.store(), owner, memory);
  }

  // ---- paxos::StateMachine ----

  paxos::Slot applied() const override { return state_.applied; }
  paxos::Slot durable() const override { return std::max(found_, paxos::Slot(store_->durable_mark())); }
  void BeginCheckpoint() override;
  std::string configuration() const override { return configuration_; }
  paxos::LogTime log_time() const override { return state_.log_time; }
  uint64_t digest() const override { return state_.digest; }
  Duration Pause() const override { return store_->PauseAfter(last_bytes_); }
  bool ReadAhead(const paxos::SlotCommands& slot, std::vector<std::function<void()>>& reads) override;
  uint64_t ReadProgress() const override;
  // A restarted node serves stale reads without a quorum, and must not do so with rights that it has seen revoked.
  bool MustSurviveRestart(const paxos::SlotCommands& slot) const override;
  void Apply(std::span<const paxos::SlotCommands> slots, std::vector<paxos::CommandAnswer>* answers) override;
  std::shared_ptr<const paxos::SnapshotReader> TakeSnapshot() override;
  std::unique_ptr<paxos::SnapshotWriter> ReceiveSnapshot(paxos::Slot slot, uint64_t bytes) override;
  paxos::Slot installed() const override { return home_->installed(); }
  Status GiveUp(uint64_t bytes) override;
  bool has_state() const override { return !home_->is_given_up(); }

  // ---- Reads ----

  const State& state() const { return state_; }
  // The key's current record; nothing if there is no such key. For the applying thread.
  std::optional<KeyRecord> Get(std::string_view key);
  // The same without waiting for the disk: false if that would be necessary.
  bool GetFromMemory(std::string_view key, std::optional<KeyRecord>& record) {
    return newest_->RecordFromMemory(key, record);
  }
  // Work for any thread, which brings that record into memory.
  std::function<void()> Prefetch(std::string_view key);
  // The size of the key's value, without reading it; the largest there can be if it is not in memory.
  size_t ValueBytes(std::string_view key);
  // The serialised CommandResult of a session's request that was already carried out. Nothing if it was not, if it
  // belongs to no session, or if its number was another request's. Leaves `request` unchanged. For the applying thread.
  std::optional<std::string> AnswerTo(v1::Command& request) const;
  // What became of a session's request; fills in `result` if it has ended. For the applying thread.
  RequestFate FateOf(uint64_t session, uint64_t number, v1::CommandResult& result) const;
  // Like `View::RecordsOf`, but false if it would wait for the disk, or take long. For the applying thread.
  bool RecordsFromMemory(const v1::CommandResult& result, std::optional<Records>& records) const;
  // The state as applied so far; the same object until the next `Apply`. For the applying thread.
  std::shared_ptr<const View> view();
  uint64_t SizeBytes() const { return store_->SizeBytes(); }
  size_t CacheBytes() const { return newest_->bytes(); }
  // The newest revision of those known that was made at this log time or before; 0 if there is none.
  uint64_t RevisionAt(paxos::LogTime time) const;
  const RevisionJumps& jumps() const { return jumps_; }
  const LeaseTable& leases() const { return leases_; }
  // Never null. Each change replaces the table.
  const AuthTablePtr& auth() const { return auth_; }
  // Another user's session looks like an unknown one.
  bool HidesSession(const Rights& rights, uint64_t session) const;
  // Like `kv::WorkOf`, and for a revocation the work of deleting the keys that the lease has now.
  size_t WorkOf(const v1::Command& command) const;

  // ---- Watches ----

  // Starts to keep the changes of later revisions in memory, unless it does already. Installing a snapshot stops that.
  const ChangeRing& RecordChanges(size_t bytes_max);
  void StopRecordingChanges() { recent_.reset(); }
  // Null if the change was removed, or reading it would wait for the disk.
  ChangePtr ChangeFromMemory(Revision revision) const;

  // ---- Removing what compactions have let go of (history/compaction.h), and states that were replaced ----

  std::function<void()> TakeRemoval();
  std::function<void()> TakeMerge(uint64_t gain_bytes_min = kMergeGainBytesMin);

  // ---- Loading the key index of a large store while the node serves ----

  // Work for any thread; null if there is none. Call `FinishIndexLoad` once it has run.
  std::function<void()> TakeIndexLoad() {
    return newest_->is_loading() ? newest_->BeginLoad(view()->snapshot()) : nullptr;
  }
  void FinishIndexLoad() { newest_->FinishLoad(); }

  Sessions::Usage session_usage() const { return sessions_.usage(); }

 private:
  friend class ReceivedState;

  // A command's position in the log.
  struct Position {
    paxos::Slot slot;
    uint32_t index = 0;

    // Differs for any two commands.
    uint64_t Number() const;
  };
  // The command being executed, and the batch that it writes to.
  struct Context {
    Position position;
    Overlay& overlay;
    LeaseOperations& leases;
  };

  static StatusOr<std::unique_ptr<StateMachine>> Open(StoreHome& home, std::shared_ptr<Store> store,
                                                      const std::string& owner, const MemoryOptions& memory);
  StateMachine(StoreHome& home, std::shared_ptr<Store> store, std::string owner, const MemoryOptions& memory,
               const State& state, std::string configuration, RevisionTimes times, RevisionJumps jumps,
               std::shared_ptr<Compaction> compaction, Sessions sessions, LeaseTable leases, AuthTablePtr auth);
  // With all that it has.
  StateMachine(StateMachine&&) = default;
  StateMachine& operator=(StateMachine&&) = default;

  std::function<void()> ReadRangesAhead(std::vector<RangeLookup> lookups);
  // What was read ahead, after seeing to it that ranges stay cheap.
  std::shared_ptr<StoredHeads> TakeRangesAhead();
  std::function<void()> ReadLeasedKeysAhead(std::vector<uint64_t> leases);
  size_t RevocationWorkOf(uint64_t lease) const;
  bool IsInMemory(const Lookup& lookup);
  v1::CommandResult Execute(std::string_view bytes, const Context& context);
  // False if the command's principal may not execute it; `result` is then the refusal, which no session keeps.
  bool Authorize(v1::Command& command, const Context& context, v1::CommandResult& result);
  void ChangeUsers(const v1::AuthOperation& operation, Overlay& overlay, v1::CommandResult& result);
  void ExecuteInSession(v1::Command& command, const Context& context, v1::CommandResult& result);
  // Executes a request that is new in its session, and keeps its result.
  void ExecuteAndKeep(const SessionRequest& request, v1::Command& command, const Context& context,
                      v1::CommandResult& result);
  void OpenSession(const v1::Command& command, const Position& position, Overlay& overlay, v1::CommandResult& result);
  void Compact(const v1::CompactOperation& compact, v1::CommandResult& result);
  void Jump(const v1::JumpOperation& jump, Overlay& overlay, v1::CommandResult& result);
  void CloseSession(const v1::Command& command, Overlay& overlay, v1::CommandResult& result);
  void Settle(const v1::Command& command, Overlay& overlay, v1::CommandResult& result);
  // Carries out an operation on keys or leases.
  void ExecuteOnKeys(v1::Command& command, const Context& context, v1::CommandResult& result);
  void Stamp(v1::CommandResult& result) const;
  std::string StoredAnswer(uint64_t session, uint64_t number) const;
  void Flush(Overlay& overlay);
  // Brings the store up to the applied slot. Not while one is being applied.
  Store& CurrentStore();

  // None of these is constant: a whole state can be replaced.
  StoreHome* home_;
  std::shared_ptr<Store> store_;
  std::string owner_;
  MemoryOptions memory_;
  paxos::Slot found_;  // applied when the store was opened, and durable since
  State state_;
  std::string configuration_;
  RevisionTimes times_;
  RevisionJumps jumps_;
  std::shared_ptr<Compaction> compaction_;
  Sessions sessions_;
  LeaseTable leases_;
  AuthTablePtr auth_;
  std::optional<ChangeRing> recent_;
  std::unique_ptr<StagedWrites> writes_;
  std::unique_ptr<NewestRecords> newest_;
  std::shared_ptr<const View> view_;           // null after an `Apply` until it is needed
  size_t last_bytes_ = 0;                      // that the last `Apply` has written
  std::shared_ptr<StoredHeads> ranges_ahead_;  // for the next `Apply`
  size_t range_slots_ = 0;                     // slots with ranges, since the last checkpoint that they have caused
};

}  // namespace decree::kv
