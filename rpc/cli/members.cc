#include "rpc/cli/members.h"

#include <algorithm>
#include <iomanip>
#include <iostream>
#include <limits>
#include <string>

#include "rpc/cli/json_output.h"
#include "rpc/cli/node_answers.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;
using Members = google::protobuf::RepeatedPtrField<v1::Member>;

StatusOr<Members> AskForMembers(Client& client) {
  StatusOr<Members> members = absl::UnavailableError("no node responds; check --endpoints, and see `decree health`");
  RetryUntilTimeout(client, [&] {
    for (size_t endpoint = 0; endpoint < client.options().endpoints.size(); ++endpoint) {
      const StatusOr<v1::NodeStatusResponse> status = client.NodeStatus(endpoint);
      if (!status.ok() && !members.ok()) members = status.status();
      if (!status.ok()) continue;
      members = status->members();
      if (status->role() == "leader") break;
    }
    return members.ok();
  });
  return members;
}

json MembersToJson(const Members& members) {
  json list = json::array();
  for (const v1::Member& member : members) {
    list.push_back({{"node", member.id()},
                    {"voter", member.voter()},
                    {"peer_address", member.peer_address()},
                    {"client_address", member.client_address()}});
  }
  return list;
}

void PrintTable(const Members& members) {
  size_t width = std::string("PEERS CALL").size();
  for (const v1::Member& member : members) width = std::max(width, member.peer_address().size());
  const auto row = [width](const std::string& node, const char* vote, const std::string& peer,
                           const std::string& client) {
    std::cout << std::left << std::setw(6) << node << std::setw(6) << vote << std::setw(static_cast<int>(width) + 2)
              << peer << client << '\n';
  };
  row("NODE", "VOTE", "PEER ADDRESS", "CLIENT ADDRESS");
  for (const v1::Member& member : members) {
    row(StrCat("n", member.id()), member.voter() ? "yes" : "no", member.peer_address(), member.client_address());
  }
}

}  // namespace

int ListMembers(Client& client, const Output& output) {
  const StatusOr<Members> members = AskForMembers(client);
  if (!members.ok()) return Fail(output, members.status());
  output.json ? PrintJson(std::cout, MembersToJson(*members)) : PrintTable(*members);
  return kDone;
}

int ExplainHowToAdd(Client& client, const Output& output) {
  // As if it came now.
  v1::ChangeMembersRequest request;
  request.set_dry_run(true);
  request.mutable_add()->set_incarnation(1);
  request.mutable_add()->set_peer_address("HOST:7101");
  request.mutable_add()->set_client_address("HOST:7001");
  // Of the newest version.
  request.mutable_add()->set_speaks(std::numeric_limits<uint32_t>::max());
  const StatusOr<v1::ChangeMembersResponse> response = client.ChangeMembers(request);
  if (!response.ok()) return Fail(output, response.status());
  std::string endpoints;
  for (const v1::Member& member : response->members()) {
    if (member.id() != response->node()) endpoints += (endpoints.empty() ? "" : ",") + member.client_address();
  }
  const std::string join = StrCat("decreed join --data /var/lib/decree --endpoints ", endpoints,
                                  " --peer-address HOST:7101 --client-address HOST:7001",
                                  client.options().tls.cacert.empty() ? "" : " --cacert FILE --cert FILE --key FILE");
  if (output.json) {
    PrintJson(std::cout, {{"node", response->node()}, {"join", join}});
    return kDone;
  }
  std::cout << "Run this on the new machine, with its name or address as HOST:\n\n  " << join
            << "\n\nThen start it with `decreed serve --data /var/lib/decree`. It will be n" << response->node()
            << ", and becomes a voting member once it has caught up.\nAdd --replace NODE to replace an existing or "
               "lost member.\n";
  return kDone;
}

int ChangeMembers(Client& client, const Output& output, const v1::ChangeMembersRequest& request) {
  const StatusOr<v1::ChangeMembersResponse> response = client.ChangeMembers(request);
  if (!response.ok()) return Fail(output, response.status());
  if (output.json) {
    PrintJson(std::cout, {{"changed", !request.dry_run()}, {"members", MembersToJson(response->members())}});
    return kDone;
  }
  if (request.dry_run()) std::cout << "Nothing was changed. The change is possible, and the members would be:\n";
  PrintTable(response->members());
  return kDone;
}

}  // namespace decree::rpc::cli
