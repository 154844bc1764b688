#pragma once
// One node of the simulated cluster: a machine with a disk and a clock that last, and a process on
// it, a real `paxos::Node` with a real log and a real state machine, that comes and goes.
//
// The process does one thing at a time. What its syncs take is time in which its inputs wait.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/node/node.h"
#include "tests/sim/network.h"
#include "tests/sim/node_clock.h"
#include "tests/sim/oracle.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_machine.h"
#include "tests/sim/sim_service.h"
#include "tests/sim/swarm.h"
#include "tests/sim/timed_file_system.h"
#include "tests/sim/trace.h"
#include "tests/support/history.h"

namespace decree::sim {

class SimNode;

// What all nodes and clients share.
struct World {
  EventQueue queue;
  Trace trace;
  Swarm swarm;
  std::unique_ptr<Network> network;
  Oracle oracle;
  check::History history;
  // Nodes use what only the newest version of the program understands.
  bool is_upgraded = false;
  // How many of the clients' operations are of the kinds that the model alone judges.
  double modelled_share = 0;
  // Authentication comes and goes. All clients but the tenant then act as the system, which may do everything.
  bool has_users = false;
  std::string AsSystem(v1::Command command) const {
    if (has_users) command.mutable_principal()->set_is_system(true);
    return command.SerializeAsString();
  }
  // See RunOptions.
  bool is_basic = false;
  bool has_only_quorum_reads = false;
  // The highest revision that a client has been told.
  uint64_t newest_told = 0;
  // The node with this id; null if it has not been created yet.
  std::function<SimNode*(paxos::NodeId)> find_node;
  // Called when a node has begun to lead.
  std::function<void(const SimNode& leader)> on_new_leader = [](const SimNode&) {};
  // Called when a leader has learnt that a change from this configuration is chosen.
  std::function<void(const SimNode& leader, const paxos::Configuration& before)> on_barrier_chosen;
  // The nodes whose current process has a wrong state. A snapshot passes it on.
  std::set<paxos::NodeId> spoilt;
  // Some node may find corruption in its log.
  bool has_rot = false;

  World(bool prints, bool checks_leases) : trace(queue, prints), oracle(queue, checks_leases) {}
};

class SimNode final : private paxos::Transport {
 public:
  using Input = std::function<void(paxos::Node&)>;
  // The feature level of the newest version of the program; clusters that are to be upgraded begin with the first.
  static constexpr uint32_t kNewest = paxos::kSpokenLevel;

  // `joined`: the configuration that names it first, if it is none of the first members.
  SimNode(World& world, paxos::NodeId id, Random random, std::optional<paxos::Configuration> joined = {});

  // ---- The process ----

  // Starts the process and keeps it running from then on: when it dies, it starts again later.
  void Boot();
  void Die(Death death) { DieFor(death, restart_max_); }
  // It starts again at once.
  void DieBriefly() { DieFor(Death::kKilled, Milliseconds(2)); }
  // It dies, and stays away until it returns.
  void Leave();
  void Return();
  bool IsAway() const { return is_away_; }
  // It was removed from the cluster: what is left of it is thrown away.
  void Discard();
  bool IsDiscarded() const { return is_discarded_; }
  // It dies, and starts again on a new disk that is formatted anew.
  void ReplaceDisk();
  // Somebody copies the data directory of the running process.
  void CopyDirectory();
  // How far the directory had come then; nothing if nobody has copied it.
  const std::optional<paxos::DirectoryAge>& copied() const { return copied_; }
  // It dies, and starts again on that copy.
  void PutBackDirectory();
  // From its next start on it runs the newest version of the program.
  void InstallNewest() { speaks_ = kNewest; }
  // The state of its state machine goes wrong, for as long as the process is up.
  void SpoilState();
  // The number of this formatting of the disk.
  paxos::Incarnation incarnation() const { return incarnation_; }
  // It does nothing for so long; its inputs wait.
  void Pause(Duration duration);
  bool IsUp() const { return process_ != nullptr; }
  // Up, and not held up by a slow disk or a pause.
  bool IsReady() const { return IsUp() && busy_until_ <= world_.queue.now(); }
  const paxos::Node& node() const { return *process_->node; }
  // Only if the swarm uses it, and in an input.
  SimService& service() { return *process_->service; }
  // The number of this process: another one for each life of each node.
  uint64_t life() const;

  // ---- Inputs; lost if the process is down ----

  void Receive(const paxos::Envelope& envelope);
  void Do(Input input);
  // What the state machine holds now. Only while the process is up.
  KeyReading ReadKey(const std::string& key) const { return process_->machine->ReadKey(key); }
  // The answer of the state machine, now, as a client gets it. Only while the process is up.
  WriteAnswer ReadAnswer(const std::string& bytes) const { return process_->machine->ReadAnswer(bytes); }
  std::shared_ptr<const kv::View> view() const { return process_->machine->view(); }
  uint64_t revision() const { return process_->machine->revision(); }
  // For each revision that this node has had, the newest that any node had applied while it did.
  const std::map<uint64_t, uint64_t>& revisions_elsewhere() const { return revisions_elsewhere_; }
  uint64_t digest() const { return process_->machine->digest(); }

  // ---- Faults ----

  // The process dies at the `writes`-th write from now.
  void CrashAtWrite(uint64_t writes) { disk_.CrashAfter(writes); }
  // The process dies at the `operations`-th write or sync from now, which fails: the disk answers EIO,
  // and what was to be synced may never get there.
  void FailDiskAfter(uint64_t operations) { disk_fails_after_ = operations; }
  // The node finds that its disk has so much room, until somebody makes more. What has to be written to start again, or
  // by LevelDB, which waits, finds room: that is somebody, too.
  void FillDisk(paxos::Room room, uint64_t free_bytes);
  void MakeRoom() { FillDisk(paxos::Room::kForAll, paxos::SimulatedFileSystem::kUnlimited); }
  uint64_t FreeBytes();
  // The names of the log's segments that are no longer appended to, in order.
  std::vector<std::string> SealedSegments();
  // Corrupts most records of the segment. A second call repairs them.
  void ToggleRot(const std::string& segment);
  void SetSyncTime(Duration longest) { sync_max_ = longest; }
  void SetClockRate(int64_t ppm);
  // Not more than once in every lease: leaps would add up.
  void LeapClock(Duration ahead);
  // No death is sudden any more.
  void StopFaults();

  const NodeClock& clock() const { return clock_; }
  paxos::NodeId id() const { return id_; }

 private:
  struct Process {
    ~Process() {
      if (service != nullptr) service->Stop();
    }

    std::unique_ptr<paxos::SegmentLog> log;
    std::unique_ptr<SimMachine> machine;
    std::unique_ptr<SimService> service;  // null unless the swarm uses it; the node holds its calls
    std::unique_ptr<paxos::Node> node;
    std::function<void()> background_work;  // under way, if there is any
    std::optional<paxos::BackgroundWork> log_work;
  };

  void Send(paxos::Envelope envelope) override;

  void Format(std::optional<paxos::Configuration> joined = {});
  void BootAfter(Duration delay);
  // Installs another version, now and then.
  void DrawVersion();
  void StartProcess();
  StatusOr<std::unique_ptr<paxos::Node>> StartNode(Process& process);
  void TakeTurn();
  void WorkInBackground();
  // Another thread does it now, and the node hears of that later.
  void DoBeside(const paxos::BackgroundWork& work, Duration duration);
  void WriteLogBeside();
  void FinishLogWorkAfter(Duration duration);
  void FinishStep();
  void OnEnd(const std::string& why);
  void CheckVersion();
  void CheckRights();
  // Sees to it that TakeTurn is called then, or earlier.
  void WakeAt(Instant when);
  void WakeForDeadline();
  bool OnDiskOperation(TimedFileSystem::Operation operation);
  void DieFor(Death death, Duration away_max);
  // Does it as soon as the process's clock has not been read for a time that is still to come.
  void AtRest(std::function<void()> action);
  void OnClockChanged();
  void NoteLease(Time local_now);
  void NoteRole();
  void NoteConfiguration();
  // Until when, by its own clock, the node promises nothing to another leader.
  Time GrantEnd() const;

  World& world_;
  const paxos::NodeId id_;
  Random random_;
  Random versions_;
  Random slow_disk_;
  uint32_t speaks_ = world_.swarm.founding.level.number;
  NodeClock clock_;
  SimDisk disk_;
  TimedFileSystem files_;
  paxos::Incarnation incarnation_;

  std::unique_ptr<Process> process_;  // null while it is down
  std::deque<Input> inbox_;
  Instant worked_until_;  // its clock has been read for times up to here
  Instant busy_until_;    // at work or paused
  Instant wake_at_ = Instant::max();
  bool may_crash_;  // by faults of its own
  bool may_change_version_;
  Duration restart_max_;
  Duration sync_max_;
  bool is_beside_ = false;         // what happens to the disk is done by another thread than the node's
  uint64_t disk_fails_after_ = 0;  // 0: never
  paxos::Slot durable_;            // which the state machine must never fall behind again
  uint64_t auth_revision_ = 0;     // the newest that this disk's processes have applied
  std::map<uint64_t, uint64_t> revisions_elsewhere_;
  bool is_away_ = false;
  bool is_discarded_ = false;
  bool was_found_old_ = false;  // its directory
  std::optional<paxos::DirectoryAge> copied_;
  Time grant_end_ = Time::min();  // after its last step
  Instant leaps_after_;
  paxos::Role last_role_ = paxos::Role::kFollower;
  paxos::Slot last_configured_at_;
  paxos::Configuration last_configuration_;
  paxos::NodeId snapshot_source_;  // of the latest piece that has arrived
};

}  // namespace decree::sim
