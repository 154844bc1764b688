#pragma once
// A line for work of which only so much may be under way. Clients have their turns one after the other, so that one
// with a thousand jobs delays the others by no more than a single job.
//
// For the loop's thread.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>

#include "rpc/limits/fair_queue.h"

namespace decree::rpc {

class FairLine {
 public:
  // Begins a job. False if there is nothing to do, for example because the client has gone. It may call the line.
  using Begin = std::function<bool()>;
  using Ticket = uint64_t;

  // The weights of the jobs under way add up to `capacity` at most.
  explicit FairLine(size_t capacity) : capacity_(capacity) {}

  // The job may begin before this returns.
  Ticket Enter(const std::string& client, size_t weight, Begin begin);
  // Forgets a job, if it is still waiting.
  void Withdraw(const std::string& client, Ticket ticket);
  // Call it when a job that was begun has ended.
  void OnEnded(size_t weight);

 private:
  struct Job {
    size_t weight = 0;
    Begin begin;
  };
  struct Client {
    std::string name;
    std::map<Ticket, Job> jobs;  // never empty
    FairPosition position;
  };

  void Go();
  void RemoveIfEmpty(const Client& client);

  const size_t capacity_;
  std::unordered_map<std::string, Client> clients_;
  FairQueue<Client> queue_;
  Ticket last_ticket_ = 0;
  size_t under_way_ = 0;
  bool is_going_ = false;
};

}  // namespace decree::rpc
