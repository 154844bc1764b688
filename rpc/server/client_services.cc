#include "rpc/server/client_services.h"

#include <string>
#include <utility>

#include <glog/logging.h>

#include "rpc/api/native/admin_api.h"
#include "rpc/api/native/coordination_api.h"

namespace decree::rpc {
namespace {

std::vector<std::string> AuthWarningsFor(const ClientServices::Options& options) {
  std::vector<std::string> warnings;
  if (options.accepts_clear_peers) {
    warnings.emplace_back(
        "the peer port accepts clear text, so anyone who reaches it bypasses authentication; set up peer TLS");
  }
  if (!options.has_client_tls) {
    warnings.emplace_back("the client port has no TLS, so passwords and tokens travel in clear text");
  } else if (options.accepts_clear_clients) {
    warnings.emplace_back("clients without TLS send passwords and tokens in clear text; set --client-tls require");
  }
  return warnings;
}

}  // namespace

ClientServices::ClientServices(const Parts& parts, const Options& options, StatusSources status)
    : parts_(parts),
      status_sources_(std::move(status)),
      lookups_(parts.loop, "lookup", kReadThreads),
      scans_(parts.loop, "scan"),
      hashing_(parts.loop, "password"),
      kv_(parts.loop, parts.node, parts.machine, parts.forwarder,
          {.admission = parts.admission,
           .forwarded = parts.forwarded,
           .lookups = lookups_,
           .scans = scans_,
           .queue_delay = options.queue_delay},
          options.must_jump),
      coordination_(parts.loop, parts.node, parts.machine, kv_, scans_, options.watches),
      member_changes_(parts.loop, parts.node, parts.identity, parts.forwarder),
      promotion_(parts.loop, parts.node.replica(), parts.identity, member_changes_),
      status_(ReportSources(options)),
      admin_(parts.loop, parts.node, status_),
      backups_(parts.loop, parts.node, parts.machine, parts.identity, parts.backup_reads),
      admin_gate_(parts.machine, kv_, admin_, backups_, member_changes_),
      auth_(parts.loop, kv_, hashing_, options.auth, AuthWarningsFor(options)),
      kv_api_(parts.loop, parts.methods, kv_, parts.admission, parts.answers.ordinary),
      event_streams_(parts.answers.events),
      renewal_streams_(parts.answers.ordinary),
      etcd_api_(AdapterParts(), {parts.node.replica(), parts.machine, admin_gate_, auth_, options.has_client_tls,
                                 options.has_peer_tls}),
      health_(parts.methods, parts.answers.ordinary),
      reflection_(parts.loop, parts.methods, parts.answers.ordinary) {
  OfferAdminApi(parts.methods, parts.admission, admin_gate_, auth_);
  OfferCoordinationApi(AdapterParts());
}

ApiParts ClientServices::AdapterParts() {
  return {parts_.loop, parts_.methods, parts_.admission, parts_.answers, event_streams_, renewal_streams_,
          kv_,         coordination_};
}

NodeStatusReport::Sources ClientServices::ReportSources(const Options& options) {
  const auto fill = [this](v1::NodeStatusResponse& status) {
    status.set_reads_stale(kv_.stale_reads());
    *status.mutable_writes() = kv_.write_counts();
    status.set_leases(parts_.machine.leases().size());
    status.set_watches(coordination_.watches.size());
    status.set_lock_waiters(coordination_.locks.waiters());
    status_sources_.fill(status);
  };
  return {.clock = parts_.clock,
          .node = parts_.node,
          .cluster = parts_.identity.cluster,
          .machine = parts_.machine,
          .is_lease_used = options.uses_lease,
          .fill_others = fill,
          .problems = [this] { return Problems(); }};
}

void ClientServices::OnForwarded(const ForwardedCall& call) {
  call.is_member_change() ? member_changes_.OnForwarded(call) : kv_.OnForwarded(call);
}

void ClientServices::BeforeTurn() {
  kv_.BeforeTurn();
  kv_api_.Flush();
  event_streams_.FlushBatches();
}

void ClientServices::AfterTurn() {
  kv_.AfterTurn();
  coordination_.AfterTurn();
  kv_api_.Flush();
  event_streams_.FlushBatches();
  admin_.AfterTurn();
  LogNodeProblems();
  if (parts_.node.replica().is_halted()) health_.SetNotServing();
  health_.SetReady(kv_.IsReady());
}

void ClientServices::CloseStreams() {
  kv_api_.ClosePipelines();
  // First, so that waiters for locks keep their places.
  coordination_.watches.Close();
  for (StreamGroup* const group : {&event_streams_, &renewal_streams_})
    group->Shutdown([this] { return kv_.ShutdownError(); });
  reflection_.Close();
}

void ClientServices::Close() {
  kv_.Close();
  CloseStreams();
}

bool ClientServices::HasRequests() const {
  return parts_.admission.requests() + parts_.admission.waiting() + parts_.forwarded.requests() > 0 ||
         kv_api_.has_unserved();
}

void ClientServices::FillSnapshot(NodeSnapshot& snapshot) {
  status_.Fill(snapshot.status);
  snapshot.is_ready = kv_.IsReady();
  snapshot.requests_in_flight = parts_.admission.requests();
  snapshot.bytes_in_flight = parts_.admission.bytes();
}

void ClientServices::LogNodeProblems() {
  for (const std::string& problem : parts_.node.TakeProblems()) {
    // A faulty peer may cause many problems, each with a different text.
    if (!node_problems_.Note(problem, parts_.loop.Now())) continue;
    LOG_EVERY_T(ERROR, 1) << problem;
  }
}

NodeProblems ClientServices::Problems() const {
  NodeProblems problems;
  AddProblems(v1::Problem::CODE_REPLICATION, node_problems_.Recent(parts_.loop.Now()), problems);
  for (NodeProblem& problem : status_sources_.problems()) problems.push_back(std::move(problem));
  AddProblems(v1::Problem::CODE_NOT_VOTING, promotion_.Problems(), problems);
  AddProblems(v1::Problem::CODE_OVERLOAD, kv_.Problems(), problems);
  return problems;
}

}  // namespace decree::rpc
