#pragma once
// Limits a client's retries by a bucket of tokens that successes fill.
//
// A retry takes a token, a success earns part of one, and a few come with time. While all goes well the bucket is full,
// which lasts for a change of leader. When a cluster is overloaded and few requests succeed, retries soon become a
// small fraction of all requests, so that the overload ends when its cause does.
//
// Passive, for one thread.

#include "decree/options.h"
#include "paxos/base/time.h"

namespace decree::rpc {

class RetryBudget {
 public:
  RetryBudget(const RetryBudgetOptions& options, Time now);

  // Takes a token for one retry; false if there is none.
  bool TryTake(Time now);
  void OnSuccess();

  double tokens() const { return tokens_; }

 private:
  const RetryBudgetOptions options_;
  double tokens_;  // 0 to tokens_max.
  Time filled_at_;
};

}  // namespace decree::rpc
