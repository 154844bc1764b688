#include "tests/sim/sim_node.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/log/segments/segment.h"

namespace decree::sim {
namespace {

constexpr char kLogDirectory[] = "log";
constexpr char kCluster[] = "simulated";

Time DrawClockStart(Random& random) { return Time(random.Between(Seconds(1), Seconds(1'000'000))); }

}  // namespace

SimNode::SimNode(World& world, paxos::NodeId id, Random random, std::optional<paxos::Configuration> joined)
    : world_(world),
      id_(id),
      random_(random),
      versions_(Random(random).Next() ^ 0x76657273696f6e73),
      slow_disk_(Random(random).Next() ^ 0x736c6f7773796e63),
      clock_(world.queue, DrawClockStart(random_)),
      disk_(random_.Fork()),
      files_(disk_.files(), [this](auto operation) { return OnDiskOperation(operation); }),
      may_crash_(world.swarm.faults.Has(Fault::kCrashAtWrite)),
      may_change_version_(world.swarm.faults.Has(Fault::kUpgrade)),
      restart_max_(world.swarm.restart_max),
      sync_max_(world.swarm.sync_max) {
  Format(std::move(joined));
}

void SimNode::Format(std::optional<paxos::Configuration> joined) {
  incarnation_ = joined.has_value() ? joined->Find(id_)->incarnation : paxos::Incarnation(random_.Next() | 1);
  const paxos::LogIdentity identity{.cluster = kCluster,
                                    .node = id_,
                                    .incarnation = incarnation_,
                                    .founding = world_.swarm.founding,
                                    .joined = std::move(joined)};
  const Status formatted = paxos::SegmentLog::Format(disk_.files(), kLogDirectory, identity);
  CHECK(formatted.ok()) << formatted;
}

uint64_t SimNode::life() const { return process_->node->replica().self().life.value(); }

// ---- The process ----

void SimNode::Boot() {
  CHECK(!IsUp());
  clock_.BeginEvent();
  MakeRoom();
  DrawVersion();
  try {
    StartProcess();
  } catch (const paxos::SimulatedCrash&) {
    world_.trace.Count("crash during recovery");
    return Die(disk_.DrawDeath());
  }
  world_.trace.Print([&](auto& out) { out << 'n' << id_ << " starts"; });
  world_.trace.Count("start");
  FinishStep();
}

// An operator goes back only before the cluster uses what is new.
void SimNode::DrawVersion() {
  if (!may_change_version_) return;
  if (versions_.Chance(0.5)) {
    speaks_ = kNewest;
  } else if (!world_.is_upgraded) {
    speaks_ = 1;
  }
}

StatusOr<std::unique_ptr<paxos::Node>> SimNode::StartNode(Process& process) {
  paxos::Options options = world_.swarm.options;
  options.speaks = {.number = speaks_, .version = "newest"};
  if (speaks_ < paxos::kPipeliningLevel) options.slots_in_flight_max = 1;
  return paxos::Node::Start(options, *process.log, *process.machine, *this, clock_, paxos::Life(random_.Next() | 1),
                            random_.Next());
}

void SimNode::StartProcess() {
  auto process = std::make_unique<Process>();
  StatusOr<std::unique_ptr<paxos::SegmentLog>> log = paxos::SegmentLog::Open(files_, kLogDirectory, world_.swarm.log);
  CHECK(log.ok()) << "n" << id_ << " does not start: " << log.status();
  process->log = *std::move(log);
  if (process->log->recovered().torn_tail) world_.trace.Count("torn write cut off");
  process->machine = std::make_unique<SimMachine>(
      files_, paxos::EncodeOwner(process->log->identity()), world_.swarm.has_narrow_disks,
      world_.swarm.faults.Has(Fault::kSlowStore),
      [this](auto slots, auto answers, uint64_t digest) { world_.oracle.OnApplied(id_, slots, answers, digest); },
      [this](paxos::Slot slot, uint64_t digest) {
        world_.trace.Count("snapshot installed");
        // The log is cut off next.
        if (may_crash_ && random_.Chance(0.3)) CrashAtWrite(random_.Between(1, 5));
        world_.oracle.OnInstalled(id_, slot, digest);
        if (world_.spoilt.contains(snapshot_source_)) SpoilState();
      },
      [this] {
        world_.trace.Count("the store waited for room");
        disk_.SetFreeBytes(paxos::SimulatedFileSystem::kUnlimited);
      });
  CHECK(process->machine->applied() >= durable_ || !process->machine->has_state())
      << "n" << id_ << " has lost what its store called durable";
  StatusOr<std::unique_ptr<paxos::Node>> node = StartNode(*process);
  if (!node.ok() && speaks_ < kNewest && absl::IsFailedPrecondition(node.status())) {
    world_.trace.Count("a start needed a newer version");
    InstallNewest();
    node = StartNode(*process);
  }
  CHECK(node.ok()) << "n" << id_ << " does not start: " << node.status();
  process->node = *std::move(node);
  const paxos::Slot last = process->log->recovered().last_slot;
  const StatusOr<std::vector<paxos::Vote>> votes =
      process->log->Read(paxos::kFirstSlot, last, std::numeric_limits<size_t>::max());
  CHECK(votes.ok()) << votes.status();
  world_.oracle.OnStart(process->node->replica(), process->log->recovered().trim_point, *votes);
  last_role_ = paxos::Role::kFollower;
  if (world_.swarm.uses_service) {
    process->service =
        std::make_unique<SimService>(world_, *this, *process->node, process->machine->machine(), random_.Fork());
  }
  process_ = std::move(process);
  // Two leases at once would hardly ever show it, for a start also waits to hear from all others (rule 10).
  CHECK(GrantEnd() >= grant_end_ || process_->log->recovered().promised.IsNone())
      << "rule 7: n" << id_ << " has forgotten the lease that it granted";
}

Time SimNode::GrantEnd() const {
  const Time now = clock_.Now();
  return now + process_->node->replica().acceptor().LeaseLeftAgainst(paxos::kNoNode, now);
}

void SimNode::DieFor(Death death, Duration away_max) {
  const bool power_loss = death == Death::kPowerLoss;
  world_.trace.Count(power_loss ? "power loss" : "kill");
  world_.trace.Print([&](auto& out) { out << 'n' << id_ << (power_loss ? " loses power" : " is killed"); });
  process_.reset();
  world_.spoilt.erase(id_);
  inbox_.clear();
  disk_.Crash(death);
  disk_fails_after_ = 0;
  world_.oracle.OnCrash(id_);
  // A step is carried out at once, however long it takes. The process has not lived to see the end of this one.
  if (worked_until_ > world_.queue.now()) grant_end_ = Time::min();
  wake_at_ = Instant::max();
  // At least a little later than whatever the dying process had under way.
  const Duration away = clock_.spent() + random_.Between(Milliseconds(1), away_max);
  busy_until_ = world_.queue.now() + away;
  worked_until_ = busy_until_;
  BootAfter(away);
}

void SimNode::BootAfter(Duration delay) {
  world_.queue.After(delay, [this] {
    if (!IsUp() && !is_away_) Boot();
  });
}

void SimNode::Leave() {
  is_away_ = true;
  if (IsUp()) Die(Death::kPowerLoss);
}

void SimNode::Discard() {
  is_discarded_ = true;
  Leave();
  disk_.Replace();
}

void SimNode::Return() {
  CHECK(!IsDiscarded());
  is_away_ = false;
  BootAfter(std::max(Duration(0), busy_until_ - world_.queue.now()));
}

void SimNode::ReplaceDisk() {
  DieFor(Death::kKilled, restart_max_);
  disk_.Replace();
  world_.oracle.OnNewDisk(id_);
  durable_ = {};
  auth_revision_ = 0;
  Format();
}

void SimNode::CopyDirectory() {
  disk_.Copy();
  copied_ = node().replica().AgesOfDirectories().at(id_);
  // The disk may have more than the node has heard of.
  copied_->promised = node().replica().acceptor().promised();
  copied_->group = process_->log->last_group().Next();
}

void SimNode::PutBackDirectory() {
  DieFor(Death::kKilled, restart_max_);
  disk_.PutBackCopy();
  world_.oracle.OnOldDirectory(id_);
  durable_ = {};
  auth_revision_ = 0;
}

void SimNode::SpoilState() {
  process_->machine->is_spoilt = true;
  world_.spoilt.insert(id_);
}

void SimNode::Pause(Duration duration) { busy_until_ = std::max(busy_until_, world_.queue.now()) + duration; }

void SimNode::AtRest(std::function<void()> action) {
  if (worked_until_ <= world_.queue.now()) return action();
  world_.queue.At(worked_until_, [this, action = std::move(action)] { AtRest(action); });
}

void SimNode::SetClockRate(int64_t ppm) {
  AtRest([this, ppm] {
    clock_.SetRate(ppm);
    OnClockChanged();
  });
}

void SimNode::LeapClock(Duration ahead) {
  AtRest([this, ahead] {
    if (world_.queue.now() < leaps_after_) return;
    leaps_after_ = world_.queue.now() + 2 * world_.swarm.founding.lease;
    clock_.Leap(ahead);
    OnClockChanged();
  });
}

void SimNode::OnClockChanged() {
  if (!IsUp()) return;
  NoteLease(clock_.Now());
  WakeForDeadline();
}

void SimNode::FillDisk(paxos::Room room, uint64_t free_bytes) {
  disk_.SetFreeBytes(free_bytes);
  Do([room](paxos::Node& node) { node.SetDisk({.room = room, .missing_bytes = 1, .directory = "disk"}); });
}

uint64_t SimNode::FreeBytes() { return disk_.files().FreeBytes(kLogDirectory).value(); }

std::vector<std::string> SimNode::SealedSegments() {
  std::vector<std::string> names = disk_.files().List(kLogDirectory).value();
  std::erase_if(names, [](const std::string& name) { return !paxos::Segment::NumberOf(name).has_value(); });
  names.pop_back();
  return names;
}

void SimNode::ToggleRot(const std::string& segment) {
  constexpr uint64_t kRotEveryBytes = 500;
  const std::string path = StrCat(kLogDirectory, "/", segment);
  const uint64_t size = disk_.files().Open(path).value()->Size().value();
  for (uint64_t offset = paxos::kSegmentHeaderBytes; offset < size; offset += kRotEveryBytes) disk_.Rot(path, offset);
}

void SimNode::StopFaults() {
  MakeRoom();
  may_crash_ = false;
  may_change_version_ = false;
  disk_.StopFaults();
  disk_fails_after_ = 0;
  sync_max_ = Milliseconds(1);
  restart_max_ = Milliseconds(100);
  // A pause is cut short; what the process has done took the time that it took.
  busy_until_ = std::max(worked_until_, std::min(busy_until_, world_.queue.now() + Seconds(1)));
  if (!IsUp()) return;
  WakeForDeadline();
  if (process_->log_work.has_value()) FinishLogWorkAfter(sync_max_);
}

// ---- Inputs ----

void SimNode::Receive(const paxos::Envelope& envelope) {
  const auto* const piece = std::get_if<paxos::SnapshotAnswer>(&envelope.message);
  if (piece != nullptr && piece->slot != paxos::kNoSlot) snapshot_source_ = envelope.from;
  Do([envelope](paxos::Node& node) { node.OnMessage(envelope); });
}

void SimNode::Do(Input input) {
  if (!IsUp()) return;
  inbox_.push_back(std::move(input));
  WakeAt(std::max(world_.queue.now(), busy_until_));
}

void SimNode::WakeAt(Instant when) {
  if (when >= wake_at_) return;
  wake_at_ = when;
  world_.queue.At(when, [this, when] {
    if (!IsUp() || wake_at_ != when) return;  // Overtaken by an earlier call, or by a death.
    wake_at_ = Instant::max();
    TakeTurn();
  });
}

void SimNode::WakeForDeadline() {
  Time deadline = process_->node->NextDeadline();
  if (process_->service != nullptr) deadline = std::min(deadline, process_->service->NextDeadline());
  if (deadline != kTimeNever) WakeAt(std::max(clock_.WhenShows(deadline), busy_until_));
  if (!inbox_.empty()) WakeAt(std::max(world_.queue.now(), busy_until_));
}

void SimNode::TakeTurn() {
  if (busy_until_ > world_.queue.now()) return WakeAt(busy_until_);  // Paused meanwhile.
  clock_.BeginEvent();
  SimService* const service = process_->service.get();
  if (service != nullptr) service->BeginIteration();
  revisions_elsewhere_[revision()] = world_.oracle.model().revision();
  try {
    // Sometimes a turn takes in only a part of what waits.
    size_t inputs = random_.Chance(0.8) ? inbox_.size() : random_.Below(inbox_.size() + 1);
    for (; inputs > 0; --inputs) {
      const Input input = std::move(inbox_.front());
      inbox_.pop_front();
      input(*process_->node);
    }
    if (world_.swarm.faults.Has(Fault::kSlowStore)) disk_.DropCaches();
    if (service != nullptr) service->BeforeTurn();
    process_->node->Turn();
    if (service != nullptr) service->AfterTurn();
    WorkInBackground();
    // LevelDB works where a snapshot is thrown away, too, and a destructor cannot throw.
    process_->machine->EndIfCrashed();
    if (inbox_.empty() && random_.Chance(0.5)) process_->node->OnIdle();
  } catch (const paxos::SimulatedCrash&) {
    world_.trace.Count("crash in the middle of a turn");
    return Die(disk_.DrawDeath());
  }
  WriteLogBeside();
  FinishStep();
}

// Nothing of it is on the disk before it ends: a process that dies earlier has not begun. One that dies in the middle
// does so at the end.
void SimNode::WriteLogBeside() {
  std::optional<paxos::BackgroundWork> work = process_->node->TakeLogWork();
  if (!work.has_value()) return;
  process_->log_work = std::move(work);
  const bool hangs = may_crash_ && slow_disk_.Chance(0.002);
  if (hangs) world_.trace.Count("a sync hung");
  FinishLogWorkAfter(clock_.spent() + slow_disk_.Between(Duration(1), hangs ? Seconds(10) : sync_max_));
}

void SimNode::FinishLogWorkAfter(Duration duration) {
  world_.queue.After(duration, [this, life = life()] {
    // It may have been finished earlier, see StopFaults.
    if (!IsUp() || this->life() != life || !process_->log_work.has_value()) return;
    const paxos::BackgroundWork work = *std::exchange(process_->log_work, std::nullopt);
    is_beside_ = true;
    try {
      work.run();
    } catch (const paxos::SimulatedCrash&) {
      is_beside_ = false;
      world_.trace.Count("crash while the log was written");
      return Die(disk_.DrawDeath());
    }
    is_beside_ = false;
    Do([done = work.done](paxos::Node&) { done(); });
  });
}

// The work goes on beside some turns before it is done.
void SimNode::WorkInBackground() {
  if (process_->background_work != nullptr) {
    if (random_.Chance(0.5)) std::exchange(process_->background_work, nullptr)();
  } else if (process_->node->log() != nullptr) {
    const bool may_grow = process_->node->replica().acceptor().disk().room == paxos::Room::kForAll;
    process_->background_work = process_->log->TakeBackgroundWork(may_grow);
  }
  while (const std::optional<paxos::BackgroundWork> work = process_->node->TakeBackgroundWork()) {
    DoBeside(*work, random_.Between(Duration(1), sync_max_));
  }
  while (const std::optional<paxos::BackgroundWork> work = process_->node->TakeApplyWork()) {
    DoBeside(*work, slow_disk_.Between(Duration(1), sync_max_));
  }
}

void SimNode::DoBeside(const paxos::BackgroundWork& work, Duration duration) {
  work.run();
  // Another process has other work.
  world_.queue.After(clock_.spent() + duration, [this, life = life(), done = work.done] {
    if (IsUp() && this->life() == life) Do([done](paxos::Node&) { done(); });
  });
}

void SimNode::FinishStep() {
  durable_ = std::max(durable_, process_->machine->durable());
  worked_until_ = world_.queue.now() + clock_.spent();
  busy_until_ = std::max(busy_until_, worked_until_);
  const paxos::Replica& replica = process_->node->replica();
  if (!replica.WhyItMustEnd().empty()) return OnEnd(replica.WhyItMustEnd());
  CheckVersion();
  CheckRights();
  const Time local_now = clock_.Now();
  world_.oracle.OnStep(replica, local_now, world_.swarm.options);
  for (const std::string& problem : process_->node->TakeProblems()) {
    const bool may_lack_room = world_.swarm.has_narrow_disks || world_.swarm.faults.Has(Fault::kFullDisks);
    if (may_lack_room && problem.find("does not fit on") != std::string::npos) continue;
    if (world_.oracle.HasAnyGoneBack() && problem.find("old copy of its") != std::string::npos) continue;
    if (world_.has_rot && problem.find("is damaged") != std::string::npos) continue;
    LOG(FATAL) << "n" << id_ << " finds fault where nobody lies: " << problem;
  }
  NoteLease(local_now);
  grant_end_ = GrantEnd();
  world_.trace.Mix(id_.value(), replica.chosen_index().value() ^ replica.promised().round << 32);
  NoteConfiguration();
  NoteRole();
  clock_.BeginEvent();
  WakeForDeadline();
}

void SimNode::OnEnd(const std::string& why) {
  if (why.find("feature level") != std::string::npos) {
    CHECK_LT(speaks_, kNewest) << why;
    world_.trace.Count("a node needed a newer version");
    InstallNewest();
    return DieBriefly();
  }
  world_.trace.Count("a node on an old directory has ended");
  // Whoever starts it once more must fare no better.
  if (!std::exchange(was_found_old_, true)) return DieBriefly();
  Discard();
}

// What is new is not for the old version to apply.
void SimNode::CheckVersion() {
  if (!world_.swarm.faults.Has(Fault::kUpgrade)) return;
  const StatusOr<paxos::Configuration> applied = paxos::CurrentConfiguration(*process_->log, *process_->machine);
  CHECK(applied.ok()) << applied.status();
  CHECK_LE(applied->level.number, speaks_) << "n" << id_ << " goes on with what only newer versions understand";
  world_.is_upgraded |= applied->level.number == kNewest;
}

void SimNode::CheckRights() {
  if (process_->service == nullptr) return;
  rpc::AccessControl& access = process_->service->access();
  if (access.FindDenial(rpc::CallerIdentity{.is_system = true}, rpc::NeedsUser()).has_value()) return;
  const uint64_t before = std::exchange(auth_revision_, access.table().state().revision());
  CHECK_GE(auth_revision_, before) << "rights: n" << id_ << " serves with rights that it has seen changed";
  CHECK(!process_->log->identity().joined.has_value() || !process_->machine->configuration().empty())
      << "rights: n" << id_ << " serves from a state before it joined";
}

void SimNode::NoteLease(Time local_now) {
  const Duration left = process_->node->replica().LeaseLeft(local_now);
  world_.oracle.OnLease(id_, busy_until_, left > Duration::zero() ? clock_.WhenShows(local_now + left) : Instant());
}

void SimNode::NoteConfiguration() {
  const paxos::Replica& replica = process_->node->replica();
  if (replica.configured_at() == last_configured_at_ && !last_configuration_.members.empty()) return;
  if (last_role_ == paxos::Role::kLeader) world_.on_barrier_chosen(*this, last_configuration_);
  last_configured_at_ = replica.configured_at();
  last_configuration_ = replica.configuration();
}

void SimNode::NoteRole() {
  const paxos::Role role = process_->node->replica().role();
  if (role == last_role_) return;
  last_role_ = role;
  if (role == paxos::Role::kLeader) {
    world_.trace.Count("leader elected");
    world_.on_new_leader(*this);
  }
  world_.trace.Print([&](auto& out) {
    out << 'n' << id_ << " is a " << RoleName(role) << " now, ballot " << process_->node->replica().ballot();
  });
}

void SimNode::Send(paxos::Envelope envelope) {
  world_.oracle.OnSend(process_->node->replica(), envelope);
  // Nobody needs it then, and without it the seeds that once found something run as they did.
  if (world_.is_basic && std::holds_alternative<paxos::StampEcho>(envelope.message)) return;
  world_.network->Send(envelope, clock_.spent());
}

bool SimNode::OnDiskOperation(TimedFileSystem::Operation operation) {
  if (operation == TimedFileSystem::Operation::kSync && !is_beside_) {
    clock_.Spend(random_.Between(Duration(0), sync_max_));
  }
  if (disk_fails_after_ == 0 || --disk_fails_after_ > 0) return true;
  world_.trace.Count("failing disk");
  if (operation == TimedFileSystem::Operation::kSync) disk_.FailNextSync();
  return false;
}

}  // namespace decree::sim
