#include "rpc/server/directory/join.h"

#include <charconv>
#include <cstdint>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "decree/client.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/common/options/password_input.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

constexpr Duration kPatience = Seconds(30);

std::string JoiningPath(const std::string& data) { return StrCat(data, "/", kJoiningFile); }

// Nobody else joins with this directory until the lock is gone: they would become two members.
StatusOr<std::unique_ptr<paxos::FileLock>> BeginJoining(const std::string& data, paxos::FileSystem& files) {
  RETURN_IF_ERROR(PrepareDataDirectory(data, files));
  ASSIGN_OR_RETURN(std::unique_ptr<paxos::FileLock> lock, files.Lock(JoiningPath(data)));
  if (!files.Exists(JoiningPath(data)))
    return absl::FailedPreconditionError(
        StrCat(data, ": another `decreed join` has just finished here; start the node with `decreed serve`"));
  return lock;
}

// The one that was drawn when this was tried before, or a new one; durable on return.
StatusOr<uint64_t> DrawIncarnation(const std::string& data, paxos::FileSystem& files) {
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::File> file, files.Open(JoiningPath(data)));
  ASSIGN_OR_RETURN(const std::string text, file->Read(0, 32));
  uint64_t incarnation = 0;
  const char* const text_end = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), text_end, incarnation);
  // Nobody has heard of one that was not written whole.
  if (error == std::errc() && end != text_end && *end == '\n' && incarnation != 0) return incarnation;
  incarnation = RandomNumber();
  RETURN_IF_ERROR(file->Write(0, StrCat(incarnation, "\n")));
  RETURN_IF_ERROR(file->Sync());
  RETURN_IF_ERROR(files.SyncDirectory(data));
  return incarnation;
}

StatusOr<v1::ChangeMembersResponse> AskForPlace(const ServerOptions& server, const JoinOptions& join,
                                                uint64_t incarnation) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAsOperator(server, join.endpoints));
  v1::ChangeMembersRequest request;
  v1::ChangeMembersRequest::Add& add = *request.mutable_add();
  add.set_incarnation(incarnation);
  add.set_peer_address(join.peer_address);
  add.set_client_address(join.client_address);
  add.set_replaces(join.replaces);
  add.set_speaks(server.core.speaks.number);
  for (;;) {
    StatusOr<v1::ChangeMembersResponse> response = client->ChangeMembers(request);
    const bool may_pass = absl::IsUnavailable(response.status()) || absl::IsDeadlineExceeded(response.status());
    if (response.ok() || !may_pass || !join.waits) return response;
    std::cerr << "decreed: the cluster does not respond yet: " << response.status().message() << '\n';
  }
}

StatusOr<paxos::LogIdentity> MakeIdentity(const v1::ChangeMembersResponse& place, uint64_t incarnation,
                                          uint32_t replaces) {
  ASSIGN_OR_RETURN(paxos::Configuration founding, paxos::Configuration::Decode(place.founding()));
  ASSIGN_OR_RETURN(paxos::Configuration members, paxos::Configuration::Decode(place.configuration()));
  paxos::LogIdentity identity{.cluster = place.cluster(),
                              .node = paxos::NodeId(place.node()),
                              .incarnation = paxos::Incarnation(incarnation),
                              .founding = std::move(founding),
                              .joined = std::move(members),
                              .replaces = paxos::NodeId(replaces)};
  RETURN_IF_ERROR(paxos::ValidateIdentity(identity));
  return identity;
}

// The cluster may have added this node earlier, at other addresses.
Status CheckAddresses(const paxos::LogIdentity& identity, const JoinOptions& join) {
  const paxos::Member& self = *identity.joined->Find(identity.node);
  if (self.peer_address == join.peer_address && self.client_address == join.client_address) return OkStatus();
  const std::string name = StrCat("n", identity.node.value());
  return absl::FailedPreconditionError(
      StrCat("this directory has joined already, as ", name, " at ", self.peer_address, " and ", self.client_address,
             "; give the same addresses, or first run `decree member update-address ", name, "`"));
}

}  // namespace

StatusOr<std::unique_ptr<Client>> ConnectAsOperator(const ServerOptions& server,
                                                    const std::vector<std::string>& endpoints) {
  ClientOptions options{
      .endpoints = endpoints, .timeout = kPatience, .sessions = false, .tls = server.command_tls, .user = server.user};
  if (!server.user.empty()) {
    ASSIGN_OR_RETURN(options.password, ReadPassword({"--password-file", server.password_file, "DECREED_PASSWORD",
                                                     StrCat("Password of ", server.user, ": ")}));
  }
  return Client::Create(std::move(options));
}

StatusOr<std::string> JoinCluster(const ServerOptions& server, const JoinOptions& join, paxos::FileSystem& files) {
  const std::string& data = server.data;
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::FileLock> lock, BeginJoining(data, files));
  ASSIGN_OR_RETURN(const uint64_t incarnation, DrawIncarnation(data, files));
  ASSIGN_OR_RETURN(const v1::ChangeMembersResponse place, AskForPlace(server, join, incarnation));
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, MakeIdentity(place, incarnation, join.replaces));
  RETURN_IF_ERROR(CheckAddresses(identity, join));
  RETURN_IF_ERROR(server.core.ValidateWith(*identity.joined));
  RETURN_IF_ERROR(FormatDataDirectory(data, identity, files));
  RETURN_IF_ERROR(files.Remove(JoiningPath(data)));
  return StrCat("Formatted ", data, " for node ", identity.node.value(), " of cluster '", identity.cluster,
                "'. Start it with `decreed serve`; it becomes a voting member once it has caught up.");
}

}  // namespace decree::rpc
