#include "rpc/server/ports.h"

#include <vector>

#include <glog/logging.h>

#include "absl/strings/str_join.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/peer/peer_service.h"

namespace decree::rpc {
namespace {

constexpr Duration kCheckCertificatesEvery = Seconds(1);

// The most memory that gRPC may use for clients: for connections, calls, and messages that have arrived in part or wait
// to be admitted.
constexpr size_t kClientMemoryMax = 112 << 20;

// A node has one call of each kind here, and two for a moment while it reconnects.
constexpr int kPeerCallsTold = 4;
constexpr Callers::Limits kPeerCalls{.calls = 256, .calls_held = 512, .calls_of_one = 16};

Port::Options ClientPortOptions(const ServerOptions& options, const PortTls& tls, const FileShares& files,
                                const paxos::Member& self) {
  return {.address = options.listen_client.empty() ? self.client_address : options.listen_client,
          .purpose = StrCat("this port is for clients; the peer address is ", self.peer_address),
          .connections = {.all = files.clients, .of_a_client = options.client_connections_max},
          .calls = {.streams = options.streams_max},
          .message_bytes_max = kClientMessageBytesMax,
          .memory_max = kClientMemoryMax + options.ExtraStreamBytes(),
          .tls = tls.server_credentials(),
          .accepts_clear_text = options.client_tls.accepts_clear_text(),
          .front_threads = options.front_threads};
}

Port::Options PeerPortOptions(const ServerOptions& options, const PortTls& tls, const FileShares& files,
                              const paxos::Member& self) {
  return {.address = options.listen_peer.empty() ? self.peer_address : options.listen_peer,
          .purpose = StrCat("this port is for other nodes; the client address is ", self.client_address),
          .connections = {.all = files.peers, .of_a_client = files.peers, .trusts_used = true},
          .rates = {.per_second = 128, .burst = 1024},
          .calls = kPeerCalls,
          .calls_told = kPeerCallsTold,
          .message_bytes_max = kMessageBytesMax,
          .tls = tls.server_credentials(),
          .accepts_clear_text = options.peer_tls.accepts_clear_text()};
}

// An address that the members agreed on may be wrong, and the node must run to learn of a better one.
Status BindPort(Port& port, const std::string& given) {
  Status bound = port.Bind();
  if (bound.ok() || !given.empty()) return bound;
  return {bound.code(),
          StrCat(std::string(bound.message()),
                 ". If this node has moved, run `decree member update-address` and start it again. If no other member "
                 "is running, give its new addresses as --listen-client and --listen-peer")};
}

}  // namespace

StatusOr<Ports::Tls> Ports::Tls::Open(const ServerOptions& options) {
  Tls tls;
  ASSIGN_OR_RETURN(tls.client, PortTls::Open(PortTls::Kind::kClient, options.client_tls));
  ASSIGN_OR_RETURN(tls.peer, PortTls::Open(PortTls::Kind::kPeer, options.peer_tls));
  return tls;
}

Ports::Ports(EventLoop& loop, const ServerOptions& options, const Tls& tls, const FileShares& files,
             const paxos::Member& self)
    : loop_(loop),
      options_(options),
      tls_(tls),
      peer_address_(self.peer_address),
      client_answers_(loop, options.range_bytes_max),
      peer_answers_(loop, PeerService::kAnswerLimits),
      client_(loop, client_answers_.ordinary, ClientPortOptions(options, *tls.client, files, self)),
      peer_(loop, peer_answers_, PeerPortOptions(options, *tls.peer, files, self)),
      http_(loop, options, files.http, client_, *tls.client),
      check_timer_(loop.timers(), [this] { Check(); }),
      memory_(options.MemoryMax(), MemoryActions()) {
  if (options.slow_request != Duration::zero()) client_.methods().LogRequestsSlowerThan(options.slow_request);
}

Status Ports::Bind() {
  RETURN_IF_ERROR(BindPort(client_, options_.listen_client));
  RETURN_IF_ERROR(BindPort(peer_, options_.listen_peer));
  RETURN_IF_ERROR(http_.Bind());
  std::vector<std::string> exposed;
  for (const Port* const port : {&client_, &peer_}) {
    if (port->IsExposed()) exposed.push_back(port->address());
  }
  LOG_IF(WARNING, !exposed.empty()) << "anyone who reaches " << absl::StrJoin(exposed, " or ")
                                    << " can read and change all keys, because clear text is accepted. See the TLS "
                                       "options in `decreed serve --help`";
  RETURN_IF_ERROR(client_.Serve());
  return peer_.Serve();
}

void Ports::Open(const Clock& clock, const paxos::Replica& replica) {
  replica_ = &replica;
  client_.Open();
  peer_.Open();
  memory_.Start(clock);
  Check();
}

void Ports::StopListening() {
  client_.StopListening();
  peer_.StopListening();
  http_.Close();
  client_answers_.Close();
  peer_answers_.Close();
}

void Ports::Check() {
  tls_.peer->Reload(peer_address_);
  // Only the peer port knows which CA must have signed the node's certificate.
  tls_.client->Reload(peer_address_, tls_.peer.get());
  http_.ReloadCertificates();
  if (const std::optional<std::string> problem = MoveProblem()) {
    LOG_EVERY_T(WARNING, 600) << *problem;
  }
  check_timer_.Set(loop_.Now() + kCheckCertificatesEvery);
}

MemoryGuard::Actions Ports::MemoryActions() {
  return {.measure = [this] { return MemoryGuard::MeasureHeld() + unused_cache_bytes_; },
          .reset_busiest =
              [this] {
                client_.ResetBusiest();
                peer_.ResetBusiest();
              },
          .reset_all =
              [this] {
                client_.ResetAll();
                peer_.ResetAll();
              },
          .note =
              [this](const std::string& problem) {
                const std::lock_guard lock(memory_mutex_);
                LOG_IF(WARNING, memory_problems_.Note(problem, loop_.Now())) << problem;
              }};
}

void Ports::FillStatus(v1::NodeStatusResponse& status) {
  const Port::Usage usage = client_.CountUsage();
  status.set_client_connections(usage.connections);
  status.set_client_connections_max(usage.connections_max);
  status.set_client_calls(usage.calls);
  status.set_client_calls_max(usage.calls_max);
  status.set_client_streams(usage.streams);
  status.set_client_streams_max(usage.streams_max);
}

void Ports::FillSnapshot(NodeSnapshot& snapshot) {
  for (const auto& [path, method] : client_.methods().entries()) {
    snapshot.methods[std::string(method.label())] = {.writes = method.access == Access::kWrite,
                                                     .counts = method.metrics->counts()};
  }
  snapshot.rejected_calls = client_.rejected_calls();
  for (const auto& [port, tls] : {std::pair("client", tls_.client.get()), std::pair("peer", tls_.peer.get())}) {
    if (tls->cert_validity().expiry != 0) snapshot.certificates.push_back({port, "cert", tls->cert_validity()});
    if (tls->authority_validity().expiry != 0) snapshot.certificates.push_back({port, "ca", tls->authority_validity()});
  }
}

std::optional<std::string> Ports::MoveProblem() const {
  const paxos::Member* const self = replica_->configuration().Find(replica_->self().node);
  if (self == nullptr) return std::nullopt;
  const bool is_there = (!options_.listen_peer.empty() || self->peer_address == peer_.address()) &&
                        (!options_.listen_client.empty() || self->client_address == client_.address());
  if (is_there) return std::nullopt;
  return StrCat("n", self->id.value(), " was moved to ", self->peer_address, " and ", self->client_address,
                ", and listens there from its next start on; restart it");
}

void Ports::ReportProblems(NodeProblems& problems) const {
  AddProblems(v1::Problem::CODE_CONNECTION_LIMIT, client_.Problems(), problems);
  AddProblems(v1::Problem::CODE_CONNECTION_LIMIT, peer_.Problems(), problems);
  if (client_.IsOverloaded()) {
    problems.push_back(
        {v1::Problem::CODE_OVERLOAD,
         "calls arrive faster than this node's CPU can serve them, and some are rejected; send fewer, or add cores"});
  }
  AddProblems(v1::Problem::CODE_CERTIFICATE, tls_.client->problems(), problems);
  AddProblems(v1::Problem::CODE_CERTIFICATE, tls_.peer->problems(), problems);
  if (const std::optional<std::string> problem = MoveProblem())
    problems.push_back({v1::Problem::CODE_RESTART_NEEDED, *problem});
  const std::lock_guard lock(memory_mutex_);
  AddProblems(v1::Problem::CODE_MEMORY, memory_problems_.Recent(loop_.Now()), problems);
}

}  // namespace decree::rpc
