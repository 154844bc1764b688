#include "rpc/server.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <string>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "absl/strings/str_join.h"
#include "paxos/base/end_process.h"
#include "rpc/channel_arguments.h"
#include "rpc/deadline.h"
#include "rpc/directory/data_directory.h"
#include "rpc/directory/file_system_kind.h"
#include "rpc/directory/legacy_upgrade.h"
#include "rpc/peer/address_probe.h"
#include "rpc/tls/port_tls.h"

namespace decree::rpc {
namespace {

// After this long without a request the log is idle: it syncs its watermark and prepares a segment.
constexpr Duration kIdleAfter = Milliseconds(50);
// The time limits for stopping: to hand leadership over, which takes several syncs of disks that may be busy, for
// clients to leave, to answer requests, to close the ports, and to see the last events.
constexpr Duration kHandOverMax = Milliseconds(2500);
constexpr Duration kLeaveMax = Milliseconds(500);
// For so long a former leader tells clients who leads now, before it sends them away: a client that knows no other
// node's address by itself, and is sent away with a request on its way, would find a closed port.
constexpr Duration kTellFor = Milliseconds(40);
constexpr Duration kDrainMax = Milliseconds(800);
constexpr Duration kLookEvery = Milliseconds(5);
constexpr Duration kShutdownMax = Milliseconds(200);
constexpr Duration kCloseMax = Milliseconds(700);

constexpr Duration kCheckEvery = Seconds(1);

// The most memory that gRPC may use for clients: for connections, calls, and messages that have arrived in part or wait
// to be admitted.
constexpr size_t kClientMemoryMax = 112 << 20;

// A node has one call of each kind here, and two for a moment while it reconnects.
constexpr int kPeerCallsTold = 4;
constexpr Callers::Limits kPeerCalls{.calls = 256, .calls_held = 512, .calls_of_one = 16};

const std::vector<std::string> kClientServices = {"decree.v1.KV", "decree.v1.Admin", "grpc.health.v1.Health",
                                                  "grpc.reflection.v1alpha.ServerReflection"};

// The limits on writes forwarded by all other nodes, with room for one more command from each. Half a node's part more
// makes sure that each of them may take its own (SharedPool).
Admission::Limits ForwardedLimits(size_t others, size_t command_bytes_max) {
  const size_t bytes =
      Forwarder::kSentBytesMax + Admission::BytesOf(command_bytes_max) + Forwarder::kSentMax * Admission::BytesOf(0);
  return {.requests_max = others * Forwarder::kSentMax + Forwarder::kSentMax / 2,
          .bytes_max = others * bytes + bytes / 2};
}

// An election takes two round trips, like a connection, so its timeout shows how long the operator expects them to be.
PeerLinkOptions LinkOptions(const ServerOptions& options, const PortTls& tls) {
  return {.patience = ConnectTimeout(2 * options.core.election_timeout_min), .credentials = tls.channel_credentials()};
}

// This node as the newest configuration has it that the node itself or another member knows.
paxos::Member FindSelf(const ServerOptions& options, const PeerLinkOptions& links, const paxos::SegmentLog& log,
                       paxos::KnownMembers known) {
  const paxos::LogIdentity& identity = log.identity();
  if (const auto& kept = log.recovered().members; kept.has_value() && kept->slot > known.slot) known = *kept;
  // One that was removed goes on where it was, until the others can do without it.
  const paxos::Member* self = known.configuration.Find(identity.node);
  if (self == nullptr) self = identity.first_known().Find(identity.node);
  CHECK(self != nullptr) << "the directory's configuration does not name its node";
  if (!options.listen_client.empty() && !options.listen_peer.empty()) return *self;
  const PeerIdentity own = MakePeerIdentity(identity, paxos::Life(RandomNumber()), "", options.core.speaks.number);
  return ProbeOwnAddresses(own, *self, known.configuration, known.slot, links.patience, links.credentials);
}

}  // namespace

struct Server::Recovered {
  std::unique_ptr<PortTls> client_tls;
  std::unique_ptr<PortTls> peer_tls;
  paxos::PosixFileSystem files;
  std::unique_ptr<paxos::SegmentLog> log;
  std::unique_ptr<kv::StoreHome> home;
  std::unique_ptr<kv::StateMachine> machine;
};

// ---- Starting ----

StatusOr<std::unique_ptr<Server>> Server::Start(const ServerOptions& options, const OnProgress& on_progress) {
  ASSIGN_OR_RETURN(const FileShares files,
                   ShareFiles(RaiseFileLimit(), options.store.open_files_max, options.connections_max));
  kv::StoreOptions store_options = options.store;
  store_options.open_files_max = files.store;
  auto recovered = std::make_unique<Recovered>();
  ASSIGN_OR_RETURN(recovered->client_tls, PortTls::Open(PortTls::Kind::kClient, options.client_tls));
  ASSIGN_OR_RETURN(recovered->peer_tls, PortTls::Open(PortTls::Kind::kPeer, options.peer_tls));
  if (const StatusOr<uint64_t> free = recovered->files.FreeBytes(options.data); free.ok()) {
    Ballast(options.data).Adjust(*free, false);
  }
  WarnOfCopyOnWrite(options.data);
  RETURN_IF_ERROR(UpgradeLegacyDirectory(options, recovered->files, on_progress));
  ASSIGN_OR_RETURN(recovered->log, OpenDataDirectory(options, recovered->files, on_progress));
  ASSIGN_OR_RETURN(recovered->home, kv::StoreHome::Open(recovered->files, StorePath(options.data), store_options));
  const paxos::LogIdentity& identity = recovered->log->identity();
  ASSIGN_OR_RETURN(recovered->machine,
                   kv::StateMachine::Open(*recovered->home, paxos::EncodeOwner(identity), options.memory));
  ASSIGN_OR_RETURN(const paxos::Configuration members,
                   paxos::CurrentConfiguration(*recovered->log, *recovered->machine));
  const paxos::Member self = FindSelf(options, LinkOptions(options, *recovered->peer_tls), *recovered->log,
                                      {.slot = recovered->machine->applied(), .configuration = members});
  std::unique_ptr<Server> server(
      new Server(options, files, std::move(recovered), self, std::max<size_t>(members.members.size() - 1, 2)));
  RETURN_IF_ERROR(server->TakePorts());
  RETURN_IF_ERROR(server->StartNode(on_progress));
  server->OpenServices();
  LOG(INFO) << "n" << identity.node << " of cluster '" << identity.cluster
            << "' serves: clients=" << server->client_port_.address() << " peers=" << server->peer_port_.address()
            << " chosen_index=" << server->node_->replica().chosen_index() << " version=" << options.core.speaks.version
            << " files_max=" << files.limit << " connections_max=" << files.clients
            << " client_tls=" << options.client_tls.Describe() << " peer_tls=" << options.peer_tls.Describe();
  return server;
}

Server::Server(const ServerOptions& options, const FileShares& files, std::unique_ptr<Recovered> recovered,
               const paxos::Member& self, size_t others)
    : options_(options),
      recovered_(std::move(recovered)),
      own_(MakePeerIdentity(recovered_->log->identity(), paxos::Life(RandomNumber()), self.peer_address,
                            options.core.speaks.number)),
      loop_(clock_),
      answers_(loop_, {}),
      peer_answers_(loop_, PeerService::kAnswerLimits),
      client_port_(loop_, answers_,
                   {.address = options.listen_client.empty() ? self.client_address : options.listen_client,
                    .purpose = StrCat("this port is for clients; other nodes call ", self.peer_address),
                    .connections = {.all = files.clients, .of_a_client = options.client_connections_max},
                    .message_bytes_max = kClientMessageBytesMax,
                    .memory_max = kClientMemoryMax,
                    .tls = recovered_->client_tls->server_credentials(),
                    .accepts_clear_text = options.client_tls.accepts_clear_text()}),
      peer_port_(loop_, peer_answers_,
                 {.address = options.listen_peer.empty() ? self.peer_address : options.listen_peer,
                  .purpose = StrCat("this port is for other nodes; clients call ", self.client_address),
                  .connections = {.all = files.peers, .of_a_client = files.peers, .trusts_used = true},
                  .rates = {.per_second = 128, .burst = 1024},
                  .calls = kPeerCalls,
                  .calls_told = kPeerCallsTold,
                  .message_bytes_max = kMessageBytesMax,
                  .tls = recovered_->peer_tls->server_credentials(),
                  .accepts_clear_text = options.peer_tls.accepts_clear_text()}),
      peers_in_(loop_, own_, peer_answers_, !options.peer_tls.accepts_clear_text()),
      peers_out_(loop_, own_, LinkOptions(options, *recovered_->peer_tls)),
      forwarder_(loop_, own_, LinkOptions(options, *recovered_->peer_tls)),
      admission_(loop_, options.AdmissionLimits()),
      forwarded_(loop_, ForwardedLimits(others, options.core.command_bytes_max)),
      background_(loop_),
      snapshots_(loop_),
      log_writer_(loop_),
      apply_reads_(loop_, kReadThreads),
      scrub_(
          loop_, background_, options.scrub_every, [this] { return FileChecks(); }, Random(RandomNumber())),
      store_upkeep_(loop_, *recovered_->machine),
      directory_(options.data, recovered_->home->path()),
      disk_(recovered_->files, options.data,
            {.reserve_bytes = options.store.disk_reserve_bytes, .store_bytes_max = options.store_bytes_max}),
      ballast_(options.data),
      check_timer_(loop_.timers(), [this] { Check(); }),
      disk_timer_(loop_.timers(), [this] { MeasureDisk(); }),
      memory_(options.MemoryMax(), MemoryActions()),
      stop_wakeup_(loop_, [this] { is_stopping_ = is_told_to_stop_ = true; }) {}

Server::~Server() {
  // The queue must be drained even if the start failed half-way.
  if (client_port_.is_serving() && !is_closed_) Close();
}

// An address that the members agreed on may be wrong, and the node must run to learn of a better one.
Status Server::Bind(Port& port, const std::string& given) {
  const Status bound = port.Bind();
  if (bound.ok() || !given.empty()) return bound;
  return Status(
      bound.code(),
      StrCat(std::string(bound.message()),
             ". If this node has moved, run `decree member update-address` and start it again. If no other member "
             "is running, give its new addresses as --listen-client and --listen-peer"));
}

Status Server::TakePorts() {
  RETURN_IF_ERROR(Bind(client_port_, options_.listen_client));
  RETURN_IF_ERROR(Bind(peer_port_, options_.listen_peer));
  std::vector<std::string> exposed;
  for (const Port* const port : {&client_port_, &peer_port_}) {
    if (port->IsExposed()) exposed.push_back(port->address());
  }
  LOG_IF(WARNING, !exposed.empty()) << "anyone who reaches " << absl::StrJoin(exposed, " or ")
                                    << " can read and change all keys, because clear text is accepted. See the TLS "
                                       "options in `decreed serve --help`";
  RETURN_IF_ERROR(client_port_.Serve());
  return peer_port_.Serve();
}

Status Server::StartNode(const OnProgress& on_progress) {
  paxos::Options core = options_.core;
  core.pending_bytes_max += forwarded_.bytes_max();
  ASSIGN_OR_RETURN(node_, paxos::Node::Start(core, *recovered_->log, *recovered_->machine, peers_out_, clock_,
                                             own_.self.life, RandomNumber(), on_progress));
  node_->WhenLogWriteWaits([this] { HandOutLogWork(); });
  return OkStatus();
}

void Server::OpenServices() {
  Methods& methods = client_port_.methods();
  kv_ = std::make_unique<KvService>(
      loop_, methods, *node_, *recovered_->machine, forwarder_,
      KvService::Bounds{
          .admission = admission_, .forwarded = forwarded_, .answers = answers_, .queue_delay = options_.queue_delay},
      RestoreJump::IsRequiredBy(recovered_->log->identity().founding));
  auto_compaction_ = std::make_unique<AutoCompaction>(loop_, *node_, *recovered_->machine, options_.history);
  status_ = std::make_unique<NodeStatusReport>(
      NodeStatusReport::Sources{.clock = clock_,
                                .node = *node_,
                                .cluster = recovered_->log->identity().cluster,
                                .machine = *recovered_->machine,
                                .disk_free_bytes = [this] { return disk_.free_bytes(); },
                                .is_lease_used = options_.core.uses_lease,
                                .peers_connected = [this] { return peers_out_.connected(); },
                                .stale_reads = [this] { return kv_->stale_reads(); },
                                .fill_clients = [this](v1::NodeStatusResponse& status) { FillClients(status); },
                                .problems = [this] { return Problems(); }});
  admin_ = std::make_unique<AdminService>(loop_, methods, *node_, *status_);
  const paxos::LogIdentity& identity = recovered_->log->identity();
  backups_ = std::make_unique<BackupService>(loop_, methods, *node_, *recovered_->machine, identity, snapshots_);
  member_changes_ = std::make_unique<MemberChanges>(loop_, methods, *node_, identity, forwarder_);
  promotion_ = std::make_unique<Promotion>(loop_, node_->replica(), identity, *member_changes_);
  health_ = std::make_unique<HealthService>(methods);
  reflection_ = std::make_unique<ReflectionService>(loop_, methods, kClientServices);
  peers_in_.Open(
      peer_port_.methods(), node_->replica(), [this](const paxos::Envelope& envelope) { node_->OnMessage(envelope); },
      [this](PeerService::ForwardedCall call) {
        call.is_member_change() ? member_changes_->OnForwarded(call) : kv_->OnForwarded(std::move(call));
      },
      [this] { FollowPeers(); });
  FollowPeers();
  client_port_.Open();
  peer_port_.Open();
  memory_.Start(clock_);
  MeasureDisk();
  Check();
}

void Server::FollowPeers() {
  if (is_closed_) return;
  const paxos::Replica& replica = node_->replica();
  followed_at_ = replica.configured_at();
  const PeerPlaces places = FindPeers(replica.configuration(), own_.self.node, peers_in_.Callers());
  peers_out_.Follow(places, replica);
  forwarder_.Follow(places, replica);
}

void Server::Check() {
  // The state of another node may have taken the place of this one's.
  if (const std::string store = recovered_->home->path(); store != directory_.store()) {
    directory_ = DirectoryWatch(options_.data, store);
  }
  const Status status = directory_.Check();
  if (!status.ok()) EndProcess(StrCat(std::string(status.message()), ". The process ends"));
  if (const std::string refusal = peers_out_.Refusal(); !refusal.empty()) node_->OnRefused(refusal);
  if (!node_->replica().WhyItMustEnd().empty()) is_stopping_ = true;
  recovered_->client_tls->Reload(own_.address);
  recovered_->peer_tls->Reload(own_.address);
  status_->NoteProblems();
  for (const std::string& problem : MoveProblems()) {
    LOG_EVERY_T(WARNING, 600) << problem;
  }
  FollowPeers();
  check_timer_.Set(loop_.Now() + kCheckEvery);
}

void Server::MeasureDisk() {
  disk_.Measure(recovered_->machine->SizeBytes());
  node_->SetDisk(disk_.room());
  ballast_.Adjust(disk_.free_bytes(), disk_.room().room == paxos::Room::kForAll);
  disk_timer_.Set(loop_.Now() + disk_.LookAgainAfter());
}

// ---- Running ----

Status Server::Run() {
  while (!is_stopping_) Step(kTimeNever);
  const bool has_left = node_->replica().has_left();
  LOG(INFO) << "n" << own_.self.node
            << (has_left ? " was removed from the cluster, and stops when the others can do without it" : " stops");
  Drain();
  // Until then they may need what it alone knows (rule 9).
  while (has_left && !is_told_to_stop_ && !node_->replica().is_removed()) Step(kTimeNever);
  Close();
  if (const std::string problem = node_->replica().WhyItMustEnd(); !problem.empty())
    return absl::FailedPreconditionError(problem);
  if (!has_left || !node_->replica().is_removed()) return OkStatus();
  return absl::FailedPreconditionError(
      StrCat("n", own_.self.node.value(), " was removed from the cluster, and the others do without it. ",
             options_.data, " may be removed; to come back, this machine joins anew (`decreed join`)"));
}

void Server::Step(Time until) {
  until = std::min({until, node_->NextDeadline(), loop_.timers().NextDeadline()});
  const bool has_idle_work = node_->HasIdleWork();
  if (has_idle_work) until = std::min(until, loop_.Now() + kIdleAfter);
  const uint64_t slow_before = node_->slow_work().count();
  const size_t events = loop_.Poll(until);
  loop_.timers().RunDue(loop_.Now());
  kv_->BeforeTurn();
  peers_in_.Flush();
  TendLog();
  node_->Turn();
  HandOutWork();
  if (followed_at_ != node_->replica().configured_at()) FollowPeers();
  // Clients go elsewhere while this node still knows who leads.
  if (node_->replica().has_left()) is_stopping_ = true;
  NoteProblems();
  peers_in_.Flush();
  peers_in_.ReadOn();
  kv_->AfterTurn();
  admin_->AfterTurn();
  health_->SetReady(kv_->IsReady());
  if (events == 0 && has_idle_work) node_->OnIdle();
  HandOutWork();
  // Where nothing that is measured by itself was slow.
  SlowWork& slow_work = node_->slow_work();
  if (slow_work.count() == slow_before) slow_work.Note("handling requests", loop_.Now() - loop_.woke_at());
}

void Server::TendLog() {
  // Before the node's turn: while much is written to a slow disk, another thread has the log after each.
  paxos::SegmentLog* const log = node_->log();
  if (log == nullptr) return;
  // A file that is made ahead of its use takes room that others may need.
  const bool may_grow = disk_.room().room == paxos::Room::kForAll;
  if (auto work = log->TakeBackgroundWork(may_grow)) background_.Run(std::move(work), [] {});
}

void Server::HandOutWork() {
  while (auto work = node_->TakeBackgroundWork()) snapshots_.Run(std::move(work->run), std::move(work->done));
  HandOutLogWork();
  while (auto work = node_->TakeApplyWork()) apply_reads_.Run(std::move(work->run), std::move(work->done));
}

void Server::HandOutLogWork() {
  if (auto work = node_->TakeLogWork()) log_writer_.Run(std::move(work->run), std::move(work->done));
}

void Server::NoteProblems() {
  for (const std::string& problem : node_->TakeProblems()) {
    // A faulty peer may cause many problems, each with a different text.
    if (!problems_.Note(problem, loop_.Now())) continue;
    LOG_EVERY_T(ERROR, 1) << problem;
  }
  if (node_->replica().is_halted()) health_->SetNotServing();
}

MemoryGuard::Actions Server::MemoryActions() {
  return {.reset_busiest =
              [this] {
                client_port_.ResetBusiest();
                peer_port_.ResetBusiest();
              },
          .reset_all =
              [this] {
                client_port_.ResetAll();
                peer_port_.ResetAll();
              },
          .note =
              [this](const std::string& problem) {
                const std::lock_guard lock(memory_mutex_);
                LOG_IF(WARNING, memory_problems_.Note(problem, clock_.Now())) << problem;
              }};
}

std::vector<std::string> Server::MemoryProblems() const {
  const std::lock_guard lock(memory_mutex_);
  return memory_problems_.Recent(clock_.Now());
}

void Server::FillClients(v1::NodeStatusResponse& status) {
  const Port::Usage usage = client_port_.CountUsage();
  status.set_client_connections(usage.connections);
  status.set_client_connections_max(usage.connections_max);
  status.set_client_calls(usage.calls);
  status.set_client_calls_max(usage.calls_max);
  *status.mutable_writes() = kv_->write_counts();
}

std::vector<std::string> Server::MoveProblems() const {
  const paxos::Member* const self = node_->replica().configuration().Find(own_.self.node);
  if (self == nullptr) return {};
  const bool is_there = (!options_.listen_peer.empty() || self->peer_address == peer_port_.address()) &&
                        (!options_.listen_client.empty() || self->client_address == client_port_.address());
  if (is_there) return {};
  return {StrCat("n", self->id.value(), " was moved to ", self->peer_address, " and ", self->client_address,
                 ", and listens there from its next start on; restart it")};
}

std::vector<std::string> Server::Problems() const {
  std::vector<std::string> problems = problems_.Recent(loop_.Now());
  for (const auto& others :
       {peers_out_.Problems(), peers_in_.Problems(), client_port_.Problems(), peer_port_.Problems(), scrub_.Problems(),
        disk_.Problems(), promotion_->Problems(), kv_->Problems(), MoveProblems(), MemoryProblems(),
        recovered_->client_tls->problems(), recovered_->peer_tls->problems()}) {
    problems.insert(problems.end(), others.begin(), others.end());
  }
  if (node_->IsLogHanging()) {
    problems.push_back(StrCat("its disk at ", options_.data,
                              " does not answer, so it does not vote and serves stale reads only; see to the disk, or "
                              "replace the node"));
  }
  return problems;
}

std::optional<std::vector<paxos::FileCheck>> Server::FileChecks() {
  if (node_->log() == nullptr) return std::nullopt;
  std::vector<paxos::FileCheck> checks = node_->log()->FileChecks();
  std::vector<paxos::FileCheck> tables = recovered_->home->store()->FileChecks();
  std::move(tables.begin(), tables.end(), std::back_inserter(checks));
  return checks;
}

// ---- Stopping ----

void Server::Drain() {
  health_->Close();
  store_upkeep_.Close();
  // Requests wait here until the next leader is known, and are then forwarded.
  const bool led = node_->TransferLeadership() == paxos::TransferResult::kBegun;
  const auto is_handing_over = [&] {
    const paxos::Replica& replica = node_->replica();
    const bool has_other = replica.leader() != paxos::kNoNode && replica.leader() != own_.self.node;
    return led && !has_other && !replica.IsCutOff(loop_.Now());
  };
  for (const Time until = loop_.Now() + kHandOverMax; is_handing_over() && loop_.Now() < until;) {
    Step(loop_.Now() + kLookEvery);
  }
  const Time began = loop_.Now();
  const Time end = began + kDrainMax;
  const auto serve_clients_until = [this](Time until) {
    while (client_port_.CountUsage().connections > 0 && loop_.Now() < until) Step(loop_.Now() + kLookEvery);
  };
  if (led) serve_clients_until(began + kTellFor);
  client_port_.StopAccepting();
  // Pipelines end first, because gRPC's shutdown cancels a new stream without saying that nothing was executed.
  kv_->ClosePipelines();
  serve_clients_until(loop_.Now() + kTellFor);
  client_shutdown_ = std::jthread([this] { client_port_.Shutdown(DeadlineIn(kDrainMax)); });
  serve_clients_until(began + kLeaveMax);
  kv_->Close();
  const auto is_serving = [&] {
    return admission_.requests() + admission_.waiting() + forwarded_.requests() > 0 || kv_->has_unserved();
  };
  while (is_serving() && loop_.Now() < end) Step(end);
  // Else the next start applies it again.
  kv::StateMachine& machine = *recovered_->machine;
  for (const paxos::Slot applied = machine.applied(); machine.durable() < applied && loop_.Now() < end;) {
    machine.BeginCheckpoint();
    Step(std::min(end, loop_.Now() + kLookEvery));
  }
}

void Server::Close() {
  is_closed_ = true;
  client_port_.StopListening();
  peer_port_.StopListening();
  peers_out_.Close();
  forwarder_.Close();
  answers_.Close();
  peer_answers_.Close();
  std::atomic<bool> is_shut_down{false};
  std::thread shutdown([&] {
    const gpr_timespec until = DeadlineIn(kShutdownMax);
    peer_port_.Shutdown(until);
    if (client_shutdown_.joinable()) client_shutdown_.join();
    client_port_.Shutdown(until);
    is_shut_down = true;
  });
  const Time end = loop_.Now() + kDrainMax + kCloseMax;
  while (loop_.Now() < end && (!is_shut_down || loop_.pending() > 0)) {
    loop_.Poll(loop_.Now() + Milliseconds(5));
    loop_.timers().RunDue(loop_.Now());
    peers_in_.Flush();
    peers_in_.ReadOn();
    if (kv_ != nullptr) kv_->BeforeTurn();
  }
  shutdown.join();
  // Everything acknowledged is in the log, so nothing is lost by cutting off the rest.
  if (loop_.pending() > 0) {
    LOG(WARNING) << loop_.pending() << " operations did not end in time and are cut off";
    google::FlushLogFiles(google::INFO);
    _exit(0);
  }
}

}  // namespace decree::rpc
