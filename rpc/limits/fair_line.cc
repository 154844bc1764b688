#include "rpc/limits/fair_line.h"

#include <utility>

#include <glog/logging.h>

namespace decree::rpc {

FairLine::Ticket FairLine::Enter(const std::string& client, size_t weight, Begin begin) {
  CHECK_LE(weight, capacity_);
  const Ticket ticket = ++last_ticket_;
  const auto [found, is_new] = clients_.try_emplace(client);
  Client& own = found->second;
  if (is_new) {
    own.name = client;
    own.position = queue_.Join(own);
  }
  own.jobs.emplace(ticket, Job{.weight = weight, .begin = std::move(begin)});
  Go();
  return ticket;
}

void FairLine::Withdraw(const std::string& client, Ticket ticket) {
  const auto own = clients_.find(client);
  if (own == clients_.end()) return;
  const auto job = own->second.jobs.extract(ticket);
  RemoveIfEmpty(own->second);
}

void FairLine::RemoveIfEmpty(const Client& client) {
  if (!client.jobs.empty()) return;
  queue_.Leave(client.position);
  clients_.erase(clients_.find(client.name));
}

void FairLine::OnEnded(size_t weight) {
  CHECK_LE(weight, under_way_);
  under_way_ -= weight;
  Go();
}

void FairLine::Go() {
  if (std::exchange(is_going_, true)) return;
  while (!queue_.empty()) {
    Client& client = queue_.Next();
    if (under_way_ + client.jobs.begin()->second.weight > capacity_) break;
    const Job job = std::move(client.jobs.extract(client.jobs.begin()).mapped());
    client.position = queue_.Charge(client.position);
    RemoveIfEmpty(client);
    under_way_ += job.weight;
    if (!job.begin()) under_way_ -= job.weight;
  }
  is_going_ = false;
}

}  // namespace decree::rpc
