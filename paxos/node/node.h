#pragma once
// One node without its threads and sockets: drives the replica, writes its records to the log,
// applies what is chosen, and keeps track of the requests that wait for it.
//
// Passive and single-threaded: an event loop feeds it, then calls `Turn`, which carries out all that
// follows: messages go out first, then the log is written and synced while they travel, then chosen
// entries are applied. The simulator drives the same object on simulated disks, clocks and networks.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "paxos/base/duration_histogram.h"
#include "paxos/base/progress.h"
#include "paxos/base/slow_work.h"
#include "paxos/base/state_machine.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "paxos/core/protocol/command_bytes.h"
#include "paxos/core/replica.h"
#include "paxos/log/segment_log.h"
#include "paxos/node/apply_queue.h"
#include "paxos/node/command_source.h"
#include "paxos/node/log_worker.h"
#include "paxos/node/published_state.h"
#include "paxos/node/snapshot_transfer.h"
#include "paxos/node/transport.h"

namespace decree::paxos {

// How a proposed command ended.
struct ProposalEnd {
  enum class Kind {
    kApplied,     // Executed; `answer` is the state machine's.
    kNotLeader,   // Never proposed: safe to send again, to the leader if that is known.
    kOverloaded,  // Never proposed; wait a little before trying again.
    kTooLarge,    // Never proposed, and never can be.
    kDiskFull,    // Never proposed; `Replica::FindFullDisk` says whose disk has no room for it.
    kAlarm,       // Never proposed; `Replica::alarms` says why nothing may be written.
    kDeadline,    // Never proposed; its deadline passed while it waited.
    kSuperseded,  // Proposed, but another value was chosen in its slot: it never happened.
    kUnknown,     // Proposed, and lost sight of: it may have happened, or may yet.
  };
  Kind kind = Kind::kApplied;
  std::string answer;
};

struct ReadEnd {
  bool granted = false;  // The state machine may be read now.
  RefusedRead::Reason reason = RefusedRead::Reason::kNoLeader;
};

// What a node has done since its start.
struct NodeCounts {
  DurationHistogram log_syncs;  // each write of the log, with its sync
  DurationHistogram applies;    // each batch of slots
  uint64_t snapshots_installed = 0;
};

using OnProposalEnd = std::function<void(ProposalEnd)>;
using OnReadEnd = std::function<void(ReadEnd)>;

// What a node knows of the members before it starts: the newest configuration that the state machine holds, or the
// first that the directory names. After `decreed rebuild` it is the copy beside the log.
StatusOr<Configuration> CurrentConfiguration(const SegmentLog& log, const StateMachine& state_machine);

class Node {
 public:
  // Recovers a node from its log and state machine: replays what is chosen and not yet applied.
  // All references must outlive the node. `life` and `seed` are fresh random numbers. Errors: the
  // log lacks a slot that the state machine needs, or `options` contradict the configuration.
  static StatusOr<std::unique_ptr<Node>> Start(const Options& options, SegmentLog& log, StateMachine& state_machine,
                                               Transport& transport, const Clock& clock, Life life, uint64_t seed,
                                               const OnProgress& on_progress = {});

  // `action` is called as soon as `TakeLogWork` has a write, so that a slow disk works while earlier slots are applied.
  void WhenLogWriteWaits(std::function<void()> action) { on_log_write_waiting_ = std::move(action); }
  // `source` is asked whenever this node could propose; null: nobody is.
  void DrawCommandsFrom(CommandSource* source) { source_ = source; }

  // ---- Inputs; each is followed, sooner or later, by a Turn ----

  void OnMessage(const Envelope& envelope);
  // `done` is called once, in this call or a later Turn. A command whose deadline passes before it
  // has a slot is dropped. `done` may call Propose and Read again, but not Turn. `needed`: see Replica.
  // If this node loses its leadership and does not soon learn the outcome, `done` gets kUnknown, unless
  // `awaits_outcome`.
  void Propose(CommandBytes command, Time deadline, OnProposalEnd done, Room needed = Room::kForAll,
               bool awaits_outcome = false);
  // `done` is called once, in this call or a later Turn, as soon as the state machine is fresh
  // enough for a linearizable read.
  void Read(OnReadEnd done, ReadProof proof = ReadProof::kLeaseOrRound);
  // Whether the state machine may be read at once, under the lease.
  bool ReadUnderLease();
  // The state machine misses no write that was completed longer ago: zero under the lease, else as in
  // Replica::Staleness.
  std::optional<Duration> Staleness() const;
  // See Replica::TransferLeadership.
  TransferResult TransferLeadership(NodeId heir = kNoNode);
  // See Replica::ChangeMembers.
  Status ChangeMembers(const MemberChange& change, bool accepts_risk);
  Status CheckChange(const MemberChange& change, bool accepts_risk) const;
  // See Replica::OnRefused.
  void OnRefused(const Rejection& rejection) { replica_.OnRefused(rejection, clock_.Now(), out_); }
  // See Replica::ClearAlarms.
  void ClearAlarms() { replica_.ClearAlarms(clock_.Now(), out_); }

  // How much room this node's disk has: to be told at the start and whenever it changes, soon.
  void SetDisk(DiskRoom disk) { replica_.SetDisk(std::move(disk)); }

  // What takes too long for this thread: to be taken after each Turn, until there is nothing. `done` is an input. Each
  // kind has a thread of its own, so that writes wait for nothing else.
  std::optional<BackgroundWork> TakeBackgroundWork() { return snapshots_.TakeWork(); }
  std::optional<BackgroundWork> TakeLogWork() { return log_.TakeWork(); }
  // By default the log is handed out only while the disk is slow.
  void AlwaysHandOutLogWork() { log_.AlwaysHandOut(); }
  void SetBriefLogWait(LogWorker::BriefWait wait) { log_.SetBriefWait(std::move(wait)); }
  std::optional<BackgroundWork> TakeApplyWork() { return unapplied_.TakeWork(); }
  // To be called when no input is waiting: see SegmentLog::OnIdle.
  void OnIdle();
  bool HasIdleWork() const { return log() != nullptr && log()->HasIdleWork(); }
  // Null while another thread uses it.
  SegmentLog* log() const { return log_.log(); }
  // What the log takes on disk, by and large.
  uint64_t log_bytes() const { return log_.bytes(); }
  // The disk has not come back from a write or read of the log for far longer than a working one takes. Until it does,
  // this node applies nothing new.
  bool IsLogHanging() const { return log_.IsOutFor(options_.StallTimeout()); }
  // False while a node that has joined replays the history from before it was added.
  bool HasAppliedAdmission() const { return has_applied_admission_; }

  // Does everything that has become possible. Afterwards nothing is left to do before the next
  // input or `NextDeadline`.
  void Turn();

  Time NextDeadline() const;
  // Whether all that it has learnt is durable and applied.
  bool IsAtRest() const { return IsEmpty(out_) && unwritten_.empty() && unapplied_.empty() && !log_.is_out(); }
  // How long a change of leader may take before requests are told that something is wrong.
  Duration hand_over_max() const { return options_.election_timeout_max * 3 / 2; }
  size_t batch_bytes_max() const { return options_.batch_bytes_max; }
  const Replica& replica() const { return replica_; }
  // What has held this node up; whoever drives it adds what else does.
  SlowWork& slow_work() { return slow_work_; }
  const SlowWork& slow_work() const { return slow_work_; }
  // For other threads.
  const PublishedState& published() const { return published_; }
  ReadCounts read_counts() const;
  const NodeCounts& counts() const { return counts_; }
  // What came up since the last call that cannot be right, for the operator; one line each, a few at most.
  std::vector<std::string> TakeProblems() { return std::exchange(problems_, {}); }
  // Changes whenever the role, the leader or the ballot does.
  uint64_t leadership_changes() const { return leadership_changes_; }

 private:
  // A command that has a slot and waits for what will be chosen there.
  struct Proposed {
    Ballot ballot;
    uint32_t index = 0;
    OnProposalEnd done;
    bool awaits_outcome = false;
  };

  Node(const Options& options, SegmentLog& log, StateMachine& state_machine, Transport& transport, const Clock& clock,
       const Identity& self, const RecoveredState& recovered, uint64_t seed);

  static bool IsEmpty(const Output& out);
  Time DrawsCommandsAt() const;
  void Carry(Output& out);  // One round of Turn.
  // Makes what waits for it durable, if the disk has room.
  void WriteLog();
  void OnWritten(std::vector<RecordBatch> batches, std::optional<Group> group);
  // Applies what is chosen, as far as the state machine can.
  void ApplyChosen();
  void Send(std::vector<Envelope> messages);
  void NotePlacements(const std::vector<Placement>& placements);
  void Apply(const ApplyQueue::Batch& batch);
  void Answer(std::span<const ChosenEntry> entries, std::vector<CommandAnswer>& answers);
  // Saves a new configuration beside the log.
  void KeepMembers();
  // Lets go of what nobody needs any more (rule 11).
  void TrimLog();
  // The state of another node takes the place of this one's, if all of it is there.
  void InstallSnapshot();
  // Does without a state, if only so that of another node has room.
  void MakeRoomForSnapshot();
  // The state machine has come to this slot: whoever waited for it may read.
  void ServeGranted(Slot applied);
  void TellEnds(Output& out);  // Tells the waiting requests what has become of them.
  // One page a turn: clients are served between the pages that a peer lacks.
  void ReadLog();
  void OnLogRead(const LogRead& read, const StatusOr<std::vector<Vote>>& votes);
  void NoteProblem(const Status& problem);
  // When this node cannot learn any more what becomes of anything.
  Time IsAloneFrom() const;
  // When what was proposed is lost sight of: also where this node leads no more, and has not learnt for long.
  Time LosesSightAt() const;
  void LoseSight();
  void NoteAdmission();
  void NoteLeadership();
  void Publish();

  const Options options_;
  SlowWork slow_work_;
  NodeCounts counts_;
  LogWorker log_;
  StateMachine& state_machine_;
  Transport& transport_;
  const Clock& clock_;
  Replica replica_;
  std::function<void()> on_log_write_waiting_ = [] {};
  CommandSource* source_ = nullptr;

  Output out_;  // What the inputs since the last Turn have asked for.
  // Where the disk is full, these wait until there is room.
  std::vector<RecordBatch> unwritten_;
  Time try_again_at_ = Time::min();
  ApplyQueue unapplied_;
  std::deque<LogRead> log_reads_;  // one for each peer at most
  Time trim_again_at_ = Time::min();
  Slot members_kept_at_;      // the replica's `configured_at` when KeepMembers last looked
  bool writes_wait_ = false;  // until what else is to be done with the log has had its turn
  bool has_applied_admission_ = false;
  bool may_lose_sight_ = false;  // `proposed_` may have a command that does not await its outcome
  uint64_t next_request_ = 1;
  std::unordered_map<uint64_t, Proposed> queued_;  // by ProposalId, until it has a slot
  std::map<Slot, std::vector<Proposed>> proposed_;
  std::unordered_map<uint64_t, OnReadEnd> reading_;  // by ReadId, until granted or refused
  std::map<Slot, std::vector<OnReadEnd>> granted_;   // until applied

  std::vector<std::string> problems_;
  size_t bytes_since_checkpoint_ = 0;  // of the entries applied
  SnapshotTransfer snapshots_;
  uint64_t bytes_without_room_ = 0;  // of a state that is missing, and had no room beside the present one

  PublishedState published_;
  LeaseView last_published_;
  uint64_t reads_under_lease_ = 0;  // that never reached the replica

  Time led_until_ = Time::min();  // at the last Turn of its leading
  uint64_t leadership_changes_ = 0;
  std::pair<NodeId, Ballot> last_leadership_;
};

}  // namespace decree::paxos
