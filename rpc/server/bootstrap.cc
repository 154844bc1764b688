#include "rpc/server/bootstrap.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "decree/client.h"
#include "paxos/base/posix_clock.h"
#include "paxos/fs/posix_file_system.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/deadline.h"
#include "rpc/common/printable.h"
#include "rpc/common/tls_files.h"
#include "rpc/common/version.h"
#include "rpc/common/x509.h"
#include "rpc/server/directory/data_directory.h"
#include "rpc/server/directory/join.h"
#include "rpc/transport/port.h"
#include "rpc/transport/port_tls.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

constexpr Duration kAskMembersWithin = Seconds(3);
constexpr Duration kAskMembersEvery = Milliseconds(300);

// The options, parsed and checked.
struct Plan {
  InitOptions init;
  paxos::Member self;
  std::vector<std::string> others;  // client addresses
  TlsOptions tls;
};

// A certificate for servers only cannot identify this node to the others. A peer certificate serves both purposes.
Status ChooseClientCertificate(const ServerOptions& server, TlsOptions& tls) {
  const auto read = [](const std::string& path) { return ReadPemFile("", path, PemKind::kCertificate).value_or(""); };
  // Opening the port reports a file that cannot be read.
  const std::string authorities = read(server.client_tls.files.cacert);
  if (authorities.empty() || !IsForServers(read(tls.cert)) || IsForClients(read(tls.cert))) return OkStatus();
  tls.cert = server.peer_tls.files.cert;
  tls.key = server.peer_tls.files.key;
  if (VerifyForPeers(read(tls.cert), authorities).ok()) return OkStatus();
  return absl::InvalidArgumentError(
      "run needs a client certificate to ask the other members, but --client-cert is only for servers, and --client-ca "
      "has signed no --peer-cert; give --cacert, --cert and --key");
}

StatusOr<Plan> MakePlan(const ServerOptions& server, const BootstrapOptions& bootstrap) {
  if (server.cluster.empty() || bootstrap.members.empty() || bootstrap.self.empty()) {
    return absl::InvalidArgumentError("run needs --cluster, --members and --self");
  }
  if (server.node != 0)
    return absl::InvalidArgumentError("run does not take --node, because a node that rejoins gets a new id");
  Plan plan{.tls = server.command_tls};
  plan.init.members = absl::StrSplit(bootstrap.members, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
  for (const std::string& text : plan.init.members) {
    ASSIGN_OR_RETURN(paxos::Member member, ParseMember(text));
    if (member.peer_address == bootstrap.self) {
      plan.self = std::move(member);
    } else {
      plan.others.push_back(member.client_address);
    }
  }
  if (plan.self.id == paxos::kNoNode) {
    return absl::InvalidArgumentError(StrCat("--self: no member of --members has the peer address ", bootstrap.self));
  }
  if (plan.tls.cacert.empty() && server.client_tls.dials_tls()) {
    plan.tls = server.client_tls.files;
    if (plan.tls.cacert.empty()) plan.tls.cacert = server.peer_tls.files.cacert;
    if (plan.tls.cacert.empty()) return absl::InvalidArgumentError("run needs --cacert to verify the other members");
  }
  return plan;
}

// Returns the status of the most advanced member that has begun, or nothing once all say that they have not.
StatusOr<std::optional<v1::NodeStatusResponse>> AskMembers(const std::string& cluster, const Plan& plan) {
  if (plan.others.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(
      const std::unique_ptr<Client> client,
      Client::Create({.endpoints = plan.others, .timeout = kAskMembersWithin, .sessions = false, .tls = plan.tls}));
  for (;; std::this_thread::sleep_for(kAskMembersEvery)) {
    std::vector<Future<v1::NodeStatusResponse>> pending;
    pending.reserve(plan.others.size());
    for (size_t i = 0; i < plan.others.size(); ++i) pending.push_back(client->AsyncNodeStatus(i));
    std::optional<v1::NodeStatusResponse> begun;
    std::vector<std::string> errors;
    for (size_t i = 0; i < pending.size(); ++i) {
      const StatusOr<v1::NodeStatusResponse> status = pending[i].Get();
      if (!status.ok()) {
        errors.emplace_back(status.status().message());
      } else if (status->cluster() != cluster) {
        return absl::InvalidArgumentError(StrCat("--cluster is \"", cluster, "\", but ", plan.others[i],
                                                 " belongs to \"", Printable(status->cluster(), kNameBytesMax), "\""));
      } else if (status->cluster_id() != 0 &&
                 (!begun.has_value() || status->applied_index() > begun->applied_index())) {
        begun = *status;
      }
    }
    if (begun.has_value() || errors.empty()) return begun;
    LOG_EVERY_T(INFO, 10) << "the data directory is empty; waiting for the other members: "
                          << absl::StrJoin(errors, "; ");
  }
}

// Serves only the status at the client port while `work` runs on another thread.
Status ServeStatusDuring(const ServerOptions& server, const Plan& plan, const std::function<void()>& work) {
  ASSIGN_OR_RETURN(const std::unique_ptr<PortTls> tls, PortTls::Open(PortTls::Kind::kClient, server.client_tls));
  const PosixClock clock;
  EventLoop loop(clock);
  Budget answers(loop, {});
  Port port(loop, answers,
            {.address = server.listen_client.empty() ? plan.self.client_address : server.listen_client,
             .message_bytes_max = kClientMessageBytesMax,
             .tls = tls->server_credentials(),
             .accepts_clear_text = server.client_tls.accepts_clear_text(),
             .unavailable = "this node's data directory is empty, and it is waiting for the other members"});
  OfferUnary<v1::NodeStatusRequest, v1::NodeStatusResponse>(
      port.methods(), {.path = "/decree.v1.Admin/NodeStatus", .access = Access::kPublic}, nullptr,
      [&server](const auto& call) {
        call->response().set_cluster(server.cluster);
        call->response().set_version(std::string(kVersion));
        call->response().set_role("follower");
        v1::Problem& problem = *call->response().add_problems();
        problem.set_code(v1::Problem::CODE_NOT_SERVING);
        problem.set_text("the data directory is empty, and the node is waiting for the other members; start them");
        call->Finish();
      });
  RETURN_IF_ERROR(port.Bind());
  RETURN_IF_ERROR(port.Serve());
  port.Open();
  const auto serve_during = [&loop](const std::function<void()>& task) {
    std::atomic<bool> is_done{false};
    const std::jthread thread([&] {
      task();
      is_done = true;
    });
    while (!is_done) {
      loop.Poll(loop.Now() + Milliseconds(10));
      loop.timers().RunDue(loop.Now());
    }
  };
  serve_during(work);
  port.StopListening();
  answers.Close();
  serve_during([&port] { port.Shutdown(DeadlineIn(Milliseconds(200))); });
  while (loop.pending() > 0) loop.Poll(loop.Now() + Milliseconds(10));
  return OkStatus();
}

Status Found(ServerOptions server, const Plan& plan, paxos::FileSystem& files) {
  server.node = plan.self.id.value();
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, FoundingIdentity(server, plan.init));
  RETURN_IF_ERROR(FormatDataDirectory(server.data, identity, files));
  LOG(INFO) << "formatted the data directory as a founder: node=" << server.node;
  return OkStatus();
}

// This process has released its port, so anything that responds there is another node.
Status CheckAddressIsFree(const Plan& plan) {
  ASSIGN_OR_RETURN(
      const std::unique_ptr<Client> client,
      Client::Create(
          {.endpoints = {plan.self.client_address}, .timeout = kAskMembersWithin, .sessions = false, .tls = plan.tls}));
  const StatusOr<v1::NodeStatusResponse> status = client->NodeStatus(0);
  if (!status.ok()) return OkStatus();
  return absl::FailedPreconditionError(
      StrCat("n", status->node(), " is running at ", plan.self.client_address, "; give this node a --self of its own"));
}

// A learner at this address is an earlier attempt of this node, whose directory is gone too.
Status RemoveEarlierAttempts(const ServerOptions& server, const Plan& plan, const v1::NodeStatusResponse& cluster) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAsOperator(server, plan.others));
  for (const v1::Member& member : cluster.members()) {
    if (member.voter() || member.peer_address() != plan.self.peer_address) continue;
    v1::ChangeMembersRequest request;
    request.mutable_remove()->set_node(member.id());
    RETURN_IF_ERROR(client->ChangeMembers(request).status());
  }
  return OkStatus();
}

Status Rejoin(ServerOptions server, const Plan& plan, const v1::NodeStatusResponse& cluster, bool is_allowed,
              paxos::FileSystem& files) {
  JoinOptions join{
      .endpoints = plan.others, .peer_address = plan.self.peer_address, .client_address = plan.self.client_address};
  for (const v1::Member& member : cluster.members()) {
    if (member.voter() && member.peer_address() == join.peer_address) join.replaces = member.id();
  }
  RETURN_IF_ERROR(CheckAddressIsFree(plan));
  if (!is_allowed) {
    return absl::FailedPreconditionError(StrCat(
        server.data,
        " is empty, but the cluster already exists and --rejoin is off. Attach this node's volume, or run: decreed "
        "join --data ",
        server.data, " --endpoints ", absl::StrJoin(plan.others, ","), " --peer-address ", join.peer_address,
        " --client-address ", join.client_address, join.replaces != 0 ? StrCat(" --replace n", join.replaces) : ""));
  }
  LOG(WARNING) << "the data directory is empty and the cluster already exists; joining under a new id: replaces="
               << (join.replaces != 0 ? StrCat("n", join.replaces) : "none");
  const std::string interrupted = StrCat(server.data, "/", kJoiningFile);
  if (files.Exists(interrupted)) RETURN_IF_ERROR(files.Remove(interrupted));
  server.command_tls = plan.tls;
  RETURN_IF_ERROR(RemoveEarlierAttempts(server, plan, cluster));
  while (true) {
    Status joined = JoinCluster(server, join, files).status();
    if (!absl::IsUnavailable(joined) && !absl::IsDeadlineExceeded(joined)) return joined;
    LOG(WARNING) << "cannot join the cluster yet: " << joined.message();
    std::this_thread::sleep_for(kAskMembersWithin);
  }
}

}  // namespace

Status Bootstrap(const ServerOptions& server, const BootstrapOptions& bootstrap) {
  ASSIGN_OR_RETURN(Plan plan, MakePlan(server, bootstrap));
  paxos::PosixFileSystem files;
  // Serving explains any other error.
  if (!absl::IsNotFound(paxos::SegmentLog::ReadIdentity(files, LogPath(server.data)).status())) return OkStatus();
  if (server.command_tls.cacert.empty() && !plan.others.empty())
    RETURN_IF_ERROR(ChooseClientCertificate(server, plan.tls));
  RETURN_IF_ERROR(PrepareDataDirectory(server.data, files));
  StatusOr<std::optional<v1::NodeStatusResponse>> begun;
  RETURN_IF_ERROR(ServeStatusDuring(server, plan, [&] { begun = AskMembers(server.cluster, plan); }));
  ASSIGN_OR_RETURN(const std::optional<v1::NodeStatusResponse> cluster, std::move(begun));
  return cluster.has_value() ? Rejoin(server, plan, *cluster, bootstrap.rejoins, files) : Found(server, plan, files);
}

}  // namespace decree::rpc
