#include "rpc/cli/node_answers.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <thread>
#include <utility>

namespace decree::rpc::cli {

std::string WhySilent(const NodeAnswer& answer) { return std::string(answer.status.status().message()); }

void RetryUntilTimeout(const Client& client, const std::function<bool()>& attempt) {
  constexpr std::chrono::milliseconds kRetryAfter(100);
  const auto deadline = std::chrono::steady_clock::now() + client.options().timeout;
  while (!attempt() && std::chrono::steady_clock::now() + kRetryAfter < deadline)
    std::this_thread::sleep_for(kRetryAfter);
}

std::vector<NodeAnswer> AskAll(Client& client) {
  const std::vector<std::string>& endpoints = client.options().endpoints;
  std::vector<Future<v1::NodeStatusResponse>> pending;
  for (size_t i = 0; i < endpoints.size(); ++i) pending.push_back(client.AsyncNodeStatus(i));
  std::vector<NodeAnswer> answers;
  for (size_t i = 0; i < endpoints.size(); ++i) {
    answers.push_back({.endpoint = endpoints[i], .status = pending[i].Get()});
  }
  if (endpoints == kDefaultEndpoints && answers[0].status.ok() && answers[0].status->members_size() == 1) {
    std::erase_if(answers, [](const NodeAnswer& answer) { return !answer.status.ok(); });
  }
  return answers;
}

StatusOr<std::vector<NodeAnswer>> AskAllMembers(Client& client) {
  std::vector<NodeAnswer> answers = AskAll(client);
  std::set<uint32_t> present;
  std::map<std::string, uint32_t> unasked;  // members, by address
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    present.insert(answer.status->node());
    for (const v1::Member& member : answer.status->members()) unasked.emplace(member.client_address(), member.id());
  }
  for (const NodeAnswer& answer : answers) unasked.erase(answer.endpoint);
  // One may have answered at another name of its address.
  std::erase_if(unasked, [&](const auto& member) { return present.contains(member.second); });
  if (unasked.empty()) return answers;
  ClientOptions options = client.options();
  options.endpoints.clear();
  for (const auto& [address, node] : unasked) options.endpoints.push_back(address);
  ASSIGN_OR_RETURN(const std::unique_ptr<Client> others, Client::Create(options));
  for (NodeAnswer& answer : AskAll(*others)) answers.push_back(std::move(answer));
  return answers;
}

}  // namespace decree::rpc::cli
