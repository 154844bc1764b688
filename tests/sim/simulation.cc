#include "tests/sim/simulation.h"

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "tests/sim/calm_faults.h"
#include "tests/sim/lag_faults.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_holder.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_tenant.h"
#include "tests/sim/sim_watcher.h"
#include "tests/support/linearizability.h"

namespace decree::sim {
namespace {

using paxos::Slot;

// Some hundred times what a run takes.
constexpr uint64_t kStepsMax = 20'000'000;

class Simulation {
 public:
  explicit Simulation(const RunOptions& options)
      : options_(options),
        random_(options.seed * 2 + options.nodes),
        world_(options.trace, !options.clocks_beyond_margin) {
    world_.swarm = Swarm::Draw(options.seed, random_, options.nodes, options.faults, options.clocks_beyond_margin);
    if (!options.basic_workload) world_.modelled_share = 0.2 * static_cast<double>(Random(options.seed).Below(4));
    world_.swarm.uses_service =
        options.service == "all" || (options.service == "some" && world_.swarm.uses_service && !options.basic_workload);
    world_.find_node = [this](paxos::NodeId id) {
      return id.value() <= nodes_.size() ? nodes_[id.value() - 1].get() : nullptr;
    };
    world_.is_basic = options.basic_workload;
    world_.has_only_quorum_reads = options.quorum_reads;
    world_.network =
        std::make_unique<Network>(world_.queue, world_.trace, random_.Fork(), [this](const paxos::Envelope& envelope) {
          // One that was added may not have been started yet.
          if (envelope.to.value() <= nodes_.size()) nodes_[envelope.to.value() - 1]->Receive(envelope);
        });
    world_.network->SetLinks(world_.swarm.links);
    if (world_.swarm.links.bytes_per_second > 0) world_.trace.Count("fault: slow-links");
    for (uint32_t id = 1; id <= options.nodes; ++id) {
      nodes_.push_back(std::make_unique<SimNode>(world_, paxos::NodeId(id), random_.Fork()));
    }
    nemesis_ = std::make_unique<Nemesis>(world_, nodes_, random_.Fork());
    world_.on_new_leader = [this](const SimNode& leader) { nemesis_->OnNewLeader(leader); };
    world_.on_barrier_chosen = [this](const SimNode& leader, const paxos::Configuration& before) {
      nemesis_->OnBarrierChosen(leader, before);
    };
    for (uint32_t id = 1; id <= world_.swarm.clients; ++id) {
      const bool uses_sessions = random_.Chance(world_.swarm.session_share);
      clients_.push_back(std::make_unique<SimClient>(world_, nodes_, seen_, id, uses_sessions, random_.Fork()));
    }
    last_client_ = std::make_unique<SimClient>(world_, nodes_, seen_, world_.swarm.clients + 1,
                                               /*uses_sessions=*/false, random_.Fork());
  }

  RunResult Run() {
    for (const auto& node : nodes_) {
      const auto ppm_max = static_cast<uint64_t>(world_.swarm.clock_ppm_max);
      node->SetClockRate(static_cast<int64_t>(random_.Below(2 * ppm_max + 1)) - world_.swarm.clock_ppm_max);
      node->Boot();
    }
    for (const auto& client : clients_) client->Begin();
    BeginCoordination();
    if (world_.swarm.compaction_gap_max > Duration::zero()) CompactLater();
    calm_faults_.Begin(options_.faulty);
    world_.queue.After(world_.swarm.calm_before, [this] { nemesis_->Begin(); });
    if (world_.swarm.faults.Has(Fault::kMemberChanges)) operator_.Begin();
    RunUntil(Instant(world_.swarm.calm_before + options_.faulty));
    RunUntil(world_.queue.now() + nemesis_->BeginLastAct());

    is_calm_ = true;
    nemesis_->Stop();
    operator_.Stop();
    for (const auto& client : clients_) client->Stop();
    for (SimHolder& holder : holders_) holder.Stop();
    tenant_.Stop();
    if (HasBegun()) ExpectEverything();
    return {.hash = world_.trace.hash(),
            .virtual_time = world_.queue.now().time_since_epoch(),
            .chosen = world_.oracle.chosen(),
            .operations = world_.history.size(),
            .counts = world_.trace.counts()};
  }

 private:
  void BeginCoordination() {
    Random random(options_.seed ^ 0x6c6561736573);
    if (!world_.swarm.uses_service || options_.clocks_beyond_margin || random.Chance(0.3)) return;
    for (uint32_t id = 100; id < 103; ++id) holders_.emplace_back(world_, nodes_, id, random.Fork()).Step();
    for (const char* const prefix : {"", "m", "lock"})
      watchers_.emplace_back(world_, nodes_, prefix, random.Fork()).Step();
    if (!world_.swarm.faults.Has(Fault::kUpgrade) && random.Chance(0.4)) tenant_.Begin();
  }

  void ExpectCoordinationToSettle() {
    const check::KvModel& model = world_.oracle.model();
    const Duration limit = Seconds(120) + SnapshotTime();
    CHECK(RunUntil([&] { return model.lease_count() == 0; }, limit)) << "leases: one does not expire; " << Describe();
    for (SimWatcher& watcher : watchers_) {
      CHECK(RunUntil([&] { return watcher.revision() == model.revision(); }, limit))
          << "watches: one does not catch up; " << Describe();
      watcher.Stop();
    }
  }

  // Anybody may ask for it at any time.
  void CompactLater() {
    world_.queue.After(compactions_.Between(Milliseconds(1), world_.swarm.compaction_gap_max), [this] {
      if (is_calm_) return;
      SimNode& node = *nodes_[compactions_.Below(nodes_.size())];
      if (node.IsUp()) {
        v1::Command command;
        command.mutable_compact()->set_revision(compactions_.Between(1, node.ReadKey("").revision));
        node.Do([bytes = world_.AsSystem(command)](paxos::Node& process) {
          process.Propose(bytes, kTimeNever, [](const paxos::ProposalEnd&) {});
        });
      }
      CompactLater();
    });
  }

  void ExpectEverything() {
    CHECK(RunUntil([this] { return operator_.IsIdle(); }, Seconds(120) + SnapshotTime()))
        << "rule 9: a change of the members does not end; " << Describe();
    ExpectProgress();
    ExpectCoordinationToSettle();
    calm_faults_.Strike();
    lag_faults_.Inject();
    ExpectCatchUp();
    ReadEverything();
    ExpectAgreement();
    ExpectCounts();
    const check::Verdict verdict = check::CheckHistory(world_.history);
    CHECK(verdict.ok) << "history: " << verdict.problem;
  }

  // The cluster has begun or does so now. It never does if a node was formatted anew after some had heard
  // it and before all had; then the nodes must say so.
  bool HasBegun() {
    const auto has_begun = [this] {
      return std::any_of(nodes_.begin(), nodes_.end(),
                         [](const auto& node) { return node->IsUp() && node->node().replica().has_begun(); });
    };
    if (RunUntil(has_begun, Seconds(120))) return true;
    world_.trace.Count("never begun");
    CHECK(nemesis_->has_replaced_disk()) << "rule 10: the members do not meet; " << Describe();
    bool is_told = false;
    for (const auto& node : nodes_) {
      is_told |= node->IsUp() && !node->node().replica().meeting().Obstacles().empty();
    }
    CHECK(is_told) << "rule 10: nobody says why the cluster does not begin; " << Describe();
    return false;
  }

  // It was formatted anew, or removed, and can never take part again.
  bool IsLost(const SimNode& node) const {
    return node.IsDiscarded() || (node.IsUp() && node.node().replica().is_removed()) ||
           world_.oracle.roster().at(node.id()) != node.incarnation();
  }

  // A seed that comes to no end, while its time stands still, is a finding too.
  void Step() {
    CHECK_LT(++steps_, kStepsMax) << "too many events; " << Describe();
    world_.queue.Step();
  }

  void RunUntil(Instant end) {
    while (!world_.queue.empty() && world_.queue.next() <= end) Step();
  }

  // Goes on until the condition holds; whether it came to hold in time.
  template <typename Condition>
  bool RunUntil(Condition condition, Duration limit) {
    const Instant end = world_.queue.now() + limit;
    while (!condition()) {
      if (world_.queue.empty() || world_.queue.next() > end) return false;
      Step();
    }
    return true;
  }

  // Without faults a write must go through within ten election timeouts, counted from when every
  // process is at work again, and the time for what a node lacks that may be needed.
  void ExpectProgress() {
    AwaitAllReady();
    bool written = false;
    last_client_->WriteAtLast("last", [&] { written = true; });
    const Duration foreseen = SnapshotTime();
    const Duration limit = 10 * world_.swarm.options.election_timeout_max + Seconds(2) + foreseen +
                           LinkTime(2 * LagOfTheLast().bytes + world_.swarm.links.queue_bytes_max);
    const auto is_written = [&] { return written; };
    // A log is trimmed meanwhile if it may keep only little for others.
    CHECK(RunUntil(is_written, limit) || RunUntil(is_written, SnapshotTime() - foreseen))
        << "no write goes through after the faults have stopped; " << Describe();
    for (const auto& node : nodes_) {
      if (node->IsAway() && !node->IsDiscarded()) node->Return();
    }
    AwaitAllReady();
  }

  // All that are to be there.
  void AwaitAllReady() {
    const auto all_ready = [this] {
      return std::all_of(nodes_.begin(), nodes_.end(),
                         [](const auto& node) { return node->IsAway() || node->IsReady(); });
    };
    CHECK(RunUntil(all_ready, Seconds(120))) << "a process does not come up; " << Describe();
  }

  // How long a link takes for so much; zero if it has no limit.
  Duration LinkTime(uint64_t bytes) const {
    const uint64_t rate = world_.swarm.links.bytes_per_second;
    return rate == 0 ? Duration::zero() : Milliseconds(static_cast<int64_t>(bytes * 1000 / rate));
  }

  // How long a node may take for the state of another; zero if nobody needs one.
  Duration SnapshotTime() const {
    std::vector<const paxos::Replica*> replicas;
    for (const auto& node : nodes_) {
      if (!IsLost(*node) && node->IsUp()) replicas.push_back(&node->node().replica());
    }
    const Slot goal = LagOfTheLast().goal;
    // Whoever has the log may be about to trim it.
    const bool is_log_kept = world_.swarm.options.absence_max > Seconds(30);
    const bool is_needed = std::any_of(replicas.begin(), replicas.end(), [&](const auto* replica) {
      const Slot known = replica->chosen_index();
      return known < goal && std::none_of(replicas.begin(), replicas.end(), [&](const auto* other) {
               return is_log_kept && other->chosen_index() > known && other->acceptor().trim_point() <= known;
             });
    });
    if (!is_needed) return Duration::zero();
    const uint64_t bytes = 2 * world_.oracle.BytesBetween(paxos::kNoSlot, goal);
    const auto pieces = static_cast<int64_t>(bytes / world_.swarm.options.snapshot_piece_bytes);
    return Seconds(10) + pieces * Milliseconds(200) + LinkTime(bytes) + TurnsTime();
  }

  // How long nodes wait until each has had its turn to give up its state: they try ever more seldom.
  Duration TurnsTime() const {
    return world_.swarm.has_narrow_disks ? Seconds(70) * (1 + std::ssize(nodes_)) : Duration(0);
  }

  // How far the last node is behind the first; of those that are up and can take part.
  struct Lag {
    Slot goal;
    uint64_t bytes = 0;
  };
  Lag LagOfTheLast() const {
    Lag lag;
    Slot least = Slot::Max();
    for (const auto& node : nodes_) {
      if (IsLost(*node) || !node->IsUp()) continue;
      lag.goal = std::max(lag.goal, node->node().replica().chosen_index());
      least = std::min(least, node->node().replica().chosen_index());
    }
    if (least < lag.goal) lag.bytes = world_.oracle.BytesBetween(least, lag.goal);
    return lag;
  }

  // What a node lacks comes about as fast as the links allow.
  void ExpectCatchUp() {
    if (world_.swarm.links.bytes_per_second == 0) return;
    const auto [goal, lacking] = LagOfTheLast();
    if (LinkTime(lacking) > Seconds(1)) world_.trace.Count("much to catch up on slow links");
    const auto is_there = [&] {
      return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
        return IsLost(*node) || (node->IsUp() && node->node().replica().chosen_index() >= goal);
      });
    };
    const Duration foreseen = SnapshotTime();
    const Duration limit = 10 * world_.swarm.options.election_timeout_max + Seconds(2) + foreseen +
                           LinkTime(3 * lacking + world_.swarm.links.queue_bytes_max);
    // A log is trimmed meanwhile if it may keep only little for others.
    CHECK(RunUntil(is_there, limit) || RunUntil(is_there, SnapshotTime() - foreseen))
        << "catching up takes too long: bytes=" << lacking << Describe();
  }

  // The state that all that happened has led to, key by key.
  void ReadEverything() {
    const auto quiet = [this] {
      for (const auto& client : clients_) {
        if (!client->IsQuiet()) return false;
      }
      return true;
    };
    // What was done to the nodes last may have left no quorum without one that lacks a state.
    const Duration limit = Seconds(30) + SnapshotTime();
    CHECK(RunUntil(quiet, limit)) << "an operation does not end; " << Describe();
    std::set<std::string> keys;
    for (const check::Operation& operation : world_.history) {
      if (operation.kind != check::OperationKind::kModelled) keys.insert(operation.key);
    }
    size_t waiting = keys.size();
    for (const std::string& key : keys) last_client_->ReadAtLast(key, [&] { --waiting; });
    CHECK(RunUntil([&] { return waiting == 0; }, limit)) << "a read does not end; " << Describe();
  }

  // What was only ever counted up by one: each acknowledged time counts once, and what is not known
  // once at most.
  void ExpectCounts() const {
    for (const std::string_view key : {kCountedByPuts, kCountedBySwaps}) {
      uint64_t acknowledged = 0;
      uint64_t unknown = 0;
      uint64_t count = 0;
      for (const check::Operation& operation : world_.history) {
        if (operation.key != key) continue;
        if (operation.IsWrite() && operation.ending == check::Ending::kUnknown) ++unknown;
        if (operation.IsWrite() && operation.IsAnswered() && operation.changed) ++acknowledged;
        if (operation.IsWrite() || !operation.IsAnswered() || !operation.cell.has_value()) continue;
        count = std::max<uint64_t>(
            count, key == kCountedByPuts ? operation.cell->version : std::stoull(operation.cell->value));
      }
      CHECK_GE(count, acknowledged) << "sessions: an acknowledged increment is lost: " << key;
      CHECK_LE(count, acknowledged + unknown) << "sessions: an increment counts twice: " << key;
    }
  }

  void ExpectAgreement() {
    const auto equal = [this] {
      const auto living = static_cast<size_t>(
          std::count_if(nodes_.begin(), nodes_.end(), [this](const auto& node) { return !IsLost(*node); }));
      const SimNode* first = nullptr;
      for (const auto& node : nodes_) {
        if (IsLost(*node)) continue;
        if (!node->IsUp()) return false;
        if (first == nullptr) first = node.get();
        if (node->node().replica().applied() != first->node().replica().applied()) return false;
        if (node->digest() != first->digest()) return false;
        // Each has been told by the others that their states are the same.
        const paxos::StateComparison& states = node->node().replica().states();
        CHECK(states.Unlike().empty()) << "n" << node->id() << " was told of another state than its own";
        if (states.Alike().size() < living - 1) return false;
      }
      return true;
    };
    CHECK(RunUntil(equal, Seconds(60) + TurnsTime())) << "the nodes do not become equal; " << Describe();
  }

  std::string Describe() const {
    std::ostringstream text;
    for (const auto& node : nodes_) {
      text << "\n  n" << node->id() << ": ";
      if (!node->IsUp()) {
        text << "down";
        continue;
      }
      const paxos::Replica& replica = node->node().replica();
      text << RoleName(replica.role()) << " follows=n" << replica.leader() << " ballot=" << replica.ballot()
           << " promised=" << replica.promised() << " chosen_index=" << replica.chosen_index()
           << " applied=" << replica.applied();
    }
    return text.str();
  }

  const RunOptions options_;
  uint64_t steps_ = 0;
  Random random_;
  Random compactions_{options_.seed ^ 0x636f6d70616374};  // of its own, so that what the others draw stays as it was
  bool is_calm_ = false;                                  // there are no more faults
  World world_;
  Nodes nodes_;
  std::unique_ptr<Nemesis> nemesis_;
  Operator operator_{world_, nodes_, Random(options_.seed ^ 0x6f70657261746f72)};  // like the compactions
  CalmFaults calm_faults_{world_, nodes_, Random(options_.seed ^ 0x636f70696573206f),
                          [this](const auto& condition, Duration limit) { return RunUntil(condition, limit); },
                          [this](const SimNode& node) { return IsLost(node); }};
  LagFaults lag_faults_{world_, nodes_, Random(options_.seed ^ 0x6c616767696e6720),
                        [this](const auto& condition, Duration limit) { return RunUntil(condition, limit); },
                        [this](const SimNode& node) { return IsLost(node); }};
  SeenCells seen_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  std::unique_ptr<SimClient> last_client_;
  std::list<SimHolder> holders_;
  std::list<SimWatcher> watchers_;
  SimTenant tenant_{world_, nodes_, Random(options_.seed ^ 0x74656e616e74)};
};

}  // namespace

RunResult RunSimulation(const RunOptions& options) { return Simulation(options).Run(); }

}  // namespace decree::sim
