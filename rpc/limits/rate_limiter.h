#pragma once
// Limits how often each client may connect (rule 12). It is a token bucket seen from the other side: each connection
// adds to a client's debt, which shrinks with time, and a client that owes too much is turned away. A client that
// floods the node with calls is charged more, so that it cannot simply connect again.
//
// Thread-safe. Remembers only clients that owe something.

#include <mutex>
#include <string>
#include <unordered_map>

#include "paxos/base/time.h"

namespace decree::rpc {

class RateLimiter {
 public:
  struct Limits {
    double per_second = 512;
    // How many may come at once after a quiet time, as all clients of a restarted node do.
    double burst = 4096;
  };

  explicit RateLimiter(const Limits& limits) : limits_(limits) {}

  // Whether the client may connect. If so, it is charged for it.
  bool Admit(const std::string& client, Time now);
  // Charges the client for `times` connections. However much it is charged, it may connect again once a burst's worth
  // is paid off.
  void Charge(const std::string& client, double times, Time now);

  const Limits& limits() const { return limits_; }

 private:
  struct Debt {
    double amount = 0;
    Time as_of;
  };

  double AmountOf(const Debt& debt, Time now) const;
  void Add(const std::string& client, double amount, Time now);

  const Limits limits_;
  std::mutex mutex_;
  std::unordered_map<std::string, Debt> debts_;
  Time swept_;
};

}  // namespace decree::rpc
