#include "rpc/server/server.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <string>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/thread_name.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/deadline.h"
#include "rpc/peer/address_probe.h"
#include "rpc/server/machine.h"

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
// Meanwhile the caches grow by much less than the slack in --memory.
constexpr Duration kMeasureCachesEvery = Milliseconds(250);
// The status page waits this long for other nodes, and a shutdown for the page.
constexpr Duration kReportWithinMax = Seconds(2);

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

// ---- Starting ----

StatusOr<std::unique_ptr<Server>> Server::Start(const ServerOptions& options, const OnProgress& on_progress) {
  ASSIGN_OR_RETURN(const FileShares files,
                   ShareFiles(RaiseFileLimit(), options.store.open_files_max, options.connections_max));
  ASSIGN_OR_RETURN(Ports::Tls tls, Ports::Tls::Open(options));
  ASSIGN_OR_RETURN(std::unique_ptr<Storage> storage, Storage::Open(options, files.store, on_progress));
  const paxos::LogIdentity& identity = storage->log->identity();
  ASSIGN_OR_RETURN(const paxos::Configuration members, paxos::CurrentConfiguration(*storage->log, *storage->machine));
  const paxos::Member self = FindSelf(options, LinkOptions(options, *tls.peer), *storage->log,
                                      {.slot = storage->machine->applied(), .configuration = members});
  std::unique_ptr<Server> server(new Server(options, files, std::move(tls), std::move(storage), self,
                                            std::max<size_t>(members.members.size() - 1, 2)));
  RETURN_IF_ERROR(server->ports_.Bind());
  RETURN_IF_ERROR(server->StartNode(on_progress));
  server->MakeServices();
  server->OpenPorts();
  LOG(INFO) << "n" << identity.node << " of cluster '" << identity.cluster
            << "' serves: clients=" << server->ports_.client().address() << " peers=" << server->ports_.peer().address()
            << " chosen_index=" << server->node_->replica().chosen_index() << " version=" << options.core.speaks.version
            << " files_max=" << files.limit << " connections_max=" << files.clients
            << " front_threads=" << options.front_threads << " client_tls=" << options.client_tls.Describe()
            << " peer_tls=" << options.peer_tls.Describe();
  LOG(INFO) << "n" << identity.node << " limits its memory: total=" << (options.MemoryMax() >> 20)
            << "MiB key_index=" << (options.memory.key_index_bytes >> 20)
            << "MiB record_cache=" << (options.memory.record_cache_bytes >> 20) << "MiB open_files_max=" << files.store;
  const uint64_t available_bytes = Machine::Read().memory_bytes;
  LOG_IF(WARNING, options.MemoryMax() > available_bytes)
      << "n" << identity.node << "'s memory limit exceeds the " << (available_bytes >> 20)
      << " MiB of its machine or cgroup, so the kernel may kill it under load; lower --memory, --key-index or "
         "--record-cache";
  return server;
}

Server::Server(const ServerOptions& options, const FileShares& files, Ports::Tls tls, std::unique_ptr<Storage> storage,
               const paxos::Member& self, size_t others)
    : options_(options),
      tls_(std::move(tls)),
      storage_(std::move(storage)),
      own_(MakePeerIdentity(storage_->log->identity(), paxos::Life(RandomNumber()), self.peer_address,
                            options.core.speaks.number)),
      loop_(clock_),
      ports_(loop_, options_, tls_, files, self),
      peers_(loop_, own_, ports_.peer_answers(), LinkOptions(options, *tls_.peer),
             !options.peer_tls.accepts_clear_text()),
      admission_(loop_, options.AdmissionLimits()),
      forwarded_(loop_, ForwardedLimits(others, options.core.command_bytes_max)),
      snapshots_(loop_, "snapshot"),
      log_writer_(loop_, "log"),
      apply_reads_(loop_, "apply-read", kReadThreads),
      exit_timer_(loop_.timers(), [this] { CheckExit(); }),
      cache_timer_(loop_.timers(), [this] { MeasureCaches(); }),
      stop_wakeup_(loop_, [this] { is_stopping_ = is_told_to_stop_ = true; }) {
  // No client keeps this thread busy, so other nodes are heard in time.
  if (options_.front_threads > 0) loop_.PollOnThread("peer");
}

Server::~Server() {
  // The queue must be drained even if the start failed half-way.
  if (ports_.client().is_serving() && !is_closed_) Close();
}

Status Server::StartNode(const OnProgress& on_progress) {
  paxos::Options core = options_.core;
  core.pending_bytes_max += forwarded_.bytes_max();
  ASSIGN_OR_RETURN(node_, paxos::Node::Start(core, *storage_->log, *storage_->machine, peers_.transport(), clock_,
                                             own_.self.life, RandomNumber(), on_progress));
  node_->WhenLogWriteWaits([this] { HandOutLogWork(); });
  // A disk stalls without warning, and the loop must keep sending heartbeats.
  node_->SetBriefLogWait([this](const paxos::BackgroundWork& work) {
    return log_writer_.RunAndWait(work.run, work.done, options_.core.heartbeat / 5);
  });
  // With cores to spare, the loop serves reads while the log syncs.
  if (options_.front_threads > 0) node_->AlwaysHandOutLogWork();
  return OkStatus();
}

void Server::MakeServices() {
  const paxos::LogIdentity& identity = storage_->log->identity();
  maintenance_.emplace(loop_, options_, *storage_, *node_);
  auto_compaction_.emplace(loop_, *node_, *storage_->machine, options_.history);
  const auto fill_status = [this](v1::NodeStatusResponse& status) {
    status.set_disk_free_bytes(maintenance_->free_bytes());
    status.set_peers_connected(peers_.connected());
    ports_.FillStatus(status);
    status.mutable_warnings()->Add(monitor_->warnings().begin(), monitor_->warnings().end());
  };
  const auto list_problems = [this] {
    NodeProblems problems;
    peers_.ReportProblems(problems);
    ports_.ReportProblems(problems);
    maintenance_->ReportProblems(problems);
    return problems;
  };
  services_.emplace(ClientServices::Parts{.loop = loop_,
                                          .clock = clock_,
                                          .node = *node_,
                                          .machine = *storage_->machine,
                                          .identity = identity,
                                          .forwarder = peers_.forwarder(),
                                          .methods = ports_.client().methods(),
                                          .admission = admission_,
                                          .forwarded = forwarded_,
                                          .answers = ports_.client_answers(),
                                          .backup_reads = snapshots_},
                    ClientServices::Options{.queue_delay = options_.queue_delay,
                                            .uses_lease = options_.core.uses_lease,
                                            .must_jump = RestoreJump::IsRequiredBy(identity.founding),
                                            .watches = options_.watches,
                                            .auth = options_.auth,
                                            .has_client_tls = options_.client_tls.has_tls(),
                                            .has_peer_tls = options_.peer_tls.has_tls(),
                                            .accepts_clear_clients = options_.client_tls.accepts_clear_text(),
                                            .accepts_clear_peers = options_.peer_tls.accepts_clear_text()},
                    ClientServices::StatusSources{.fill = fill_status, .problems = list_problems});
  const PeerLinkOptions links = LinkOptions(options_, *tls_.peer);
  monitor_.emplace(
      NodeMonitor::Parts{
          .loop = loop_, .clock = clock_, .node = *node_, .peers = peers_, .peer_methods = ports_.peer().methods()},
      Site::Options{.backup_marker = options_.backup_marker,
                    .peer_credentials = links.credentials,
                    .peer_timeout = std::min(links.patience, kReportWithinMax)},
      [this](NodeSnapshot& snapshot) {
        ports_.FillSnapshot(snapshot);
        services_->FillSnapshot(snapshot);
      });
}

void Server::OpenPorts() {
  peers_.Open(ports_.peer().methods(), *node_, [this](const ForwardedCall& call) { services_->OnForwarded(call); });
  MeasureCaches();
  ports_.Open(clock_, node_->replica());
  monitor_->Publish();
  ports_.ServeHttp(monitor_->handler());
  CheckExit();
}

// Not in every iteration, so that a node on an old directory has time to show that to all its peers.
void Server::CheckExit() {
  if (!node_->replica().WhyItMustEnd().empty()) is_stopping_ = true;
  exit_timer_.Set(loop_.Now() + Seconds(1));
}

void Server::MeasureCaches() {
  const kv::StateMachine& machine = *storage_->machine;
  ports_.SetUnusedCacheBytes(options_.UnusedCacheBytes(machine.CacheBytes(), machine.SizeBytes()));
  cache_timer_.Set(loop_.Now() + kMeasureCachesEvery);
}

// ---- Running ----

Status Server::Run() {
  while (!is_stopping_) Step(kTimeNever);
  const bool has_left = node_->replica().has_left();
  LOG(INFO) << "n" << own_.self.node
            << (has_left ? " was removed from the cluster, and stops once the other members have applied the change"
                         : " stops");
  Drain();
  // Until then they may need what it alone knows (rule 9).
  while (has_left && !is_told_to_stop_ && !node_->replica().is_removed()) Step(kTimeNever);
  Close();
  if (const std::string problem = node_->replica().WhyItMustEnd(); !problem.empty())
    return absl::FailedPreconditionError(problem);
  if (!has_left || !node_->replica().is_removed()) return OkStatus();
  return absl::FailedPreconditionError(StrCat("n", own_.self.node.value(), " was removed from the cluster. ",
                                              options_.data,
                                              " can be deleted; to add this machine again, run `decreed join`"));
}

void Server::Step(Time until) {
  until = std::min({until, node_->NextDeadline(), loop_.timers().NextDeadline()});
  const bool has_idle_work = node_->HasIdleWork();
  if (has_idle_work) until = std::min(until, loop_.Now() + kIdleAfter);
  const uint64_t slow_before = node_->slow_work().count();
  const size_t events = loop_.Poll(until);
  loop_.timers().RunDue(loop_.Now());
  services_->BeforeTurn();
  peers_.BeforeTurn();
  maintenance_->BeforeTurn();
  // The turn may wait for the disk.
  loop_.FlushMail();
  node_->Turn();
  HandOutWork();
  // A removed node sends its clients elsewhere while it still knows who leads.
  if (node_->replica().has_left()) is_stopping_ = true;
  peers_.AfterTurn();
  services_->AfterTurn();
  if (events == 0 && has_idle_work) node_->OnIdle();
  HandOutWork();
  const Duration working_time = loop_.Now() - loop_.woke_at();
  monitor_->AfterIteration(working_time);
  // Where nothing that is measured by itself was slow.
  SlowWork& slow_work = node_->slow_work();
  if (slow_work.count() == slow_before) slow_work.Note("handling requests", working_time);
}

void Server::HandOutWork() {
  while (auto work = node_->TakeBackgroundWork()) snapshots_.Run(std::move(work->run), std::move(work->done));
  HandOutLogWork();
  while (auto work = node_->TakeApplyWork()) apply_reads_.Run(std::move(work->run), std::move(work->done));
}

void Server::HandOutLogWork() {
  if (auto work = node_->TakeLogWork()) log_writer_.Run(std::move(work->run), std::move(work->done));
}

// ---- Stopping ----

void Server::Drain() {
  services_->ReportShutdown();
  monitor_->ReportShutdown();
  maintenance_->Close();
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
    while (ports_.client().CountUsage().connections > 0 && loop_.Now() < until) Step(loop_.Now() + kLookEvery);
  };
  if (led) serve_clients_until(began + kTellFor);
  ports_.client().StopAccepting();
  // Pipelines end first, because gRPC's shutdown cancels a new stream without saying that nothing was executed.
  services_->CloseStreams();
  serve_clients_until(loop_.Now() + kTellFor);
  client_shutdown_ = std::jthread([this] {
    NameThread("shutdown");
    ports_.client().Shutdown(DeadlineIn(kDrainMax));
  });
  serve_clients_until(began + kLeaveMax);
  services_->Close();
  while (services_->HasRequests() && loop_.Now() < end) Step(end);
  // Else the next start applies it again.
  kv::StateMachine& machine = *storage_->machine;
  for (const paxos::Slot applied = machine.applied(); machine.durable() < applied && loop_.Now() < end;) {
    machine.BeginCheckpoint();
    Step(std::min(end, loop_.Now() + kLookEvery));
  }
}

void Server::Close() {
  is_closed_ = true;
  peers_.Close();
  ports_.StopListening();
  std::atomic<bool> is_shut_down{false};
  std::thread shutdown([&] {
    NameThread("shutdown");
    const gpr_timespec until = DeadlineIn(kShutdownMax);
    ports_.peer().Shutdown(until);
    if (client_shutdown_.joinable()) client_shutdown_.join();
    ports_.client().Shutdown(until);
    is_shut_down = true;
  });
  const Time end = loop_.Now() + kDrainMax + kCloseMax;
  while (loop_.Now() < end && (!is_shut_down || loop_.pending() > 0)) {
    loop_.Poll(loop_.Now() + Milliseconds(5));
    loop_.timers().RunDue(loop_.Now());
    peers_.AfterTurn();
    if (services_.has_value()) services_->BeforeTurn();
  }
  shutdown.join();
  // Everything acknowledged is in the log, so nothing is lost by cutting off the rest.
  if (loop_.pending() > 0) {
    LOG(WARNING) << loop_.pending() << " operations did not finish before the shutdown timeout, and are aborted";
    google::FlushLogFiles(google::INFO);
    _exit(0);
  }
}

}  // namespace decree::rpc
