#include "rpc/kv/fair_line.h"

#include <utility>

#include <glog/logging.h>

namespace decree::rpc {

FairLine::Ticket FairLine::Enter(const std::string& client, size_t weight, Begin begin) {
  CHECK_LE(weight, capacity_);
  const Ticket ticket = ++last_ticket_;
  std::map<Ticket, Job>& own = waiting_[client];
  if (own.empty()) clients_.push_back(client);
  own.emplace(ticket, Job{.weight = weight, .begin = std::move(begin)});
  Go();
  return ticket;
}

void FairLine::Withdraw(const std::string& client, Ticket ticket) {
  const auto own = waiting_.find(client);
  if (own == waiting_.end()) return;
  const auto job = own->second.extract(ticket);
  if (!own->second.empty()) return;
  std::erase(clients_, client);
  waiting_.erase(own);
}

void FairLine::OnEnded(size_t weight) {
  CHECK_LE(weight, under_way_);
  under_way_ -= weight;
  Go();
}

void FairLine::Go() {
  if (std::exchange(is_going_, true)) return;
  while (!clients_.empty()) {
    const auto own = waiting_.find(clients_.front());
    std::map<Ticket, Job>& jobs = own->second;
    if (under_way_ + jobs.begin()->second.weight > capacity_) break;
    const Job job = std::move(jobs.extract(jobs.begin()).mapped());
    clients_.pop_front();
    if (jobs.empty()) {
      waiting_.erase(own);
    } else {
      clients_.push_back(own->first);
    }
    under_way_ += job.weight;
    if (!job.begin()) under_way_ -= job.weight;
  }
  is_going_ = false;
}

}  // namespace decree::rpc
