#include "rpc/limits/rate_limiter.h"

#include <algorithm>
#include <chrono>

namespace decree::rpc {
namespace {

constexpr Duration kSweepDebtsEvery = Seconds(1);

}  // namespace

bool RateLimiter::Admit(const std::string& client, Time now) {
  const std::lock_guard lock(mutex_);
  const auto debt = debts_.find(client);
  if (debt != debts_.end() && AmountOf(debt->second, now) + 1 > limits_.burst) return false;
  Add(client, 1, now);
  return true;
}

void RateLimiter::Charge(const std::string& client, double times, Time now) {
  const std::lock_guard lock(mutex_);
  Add(client, times, now);
}

double RateLimiter::AmountOf(const Debt& debt, Time now) const {
  const double seconds = std::chrono::duration<double>(now - debt.as_of).count();
  return std::max(debt.amount - seconds * limits_.per_second, 0.0);
}

void RateLimiter::Add(const std::string& client, double amount, Time now) {
  Debt& debt = debts_[client];
  debt = {.amount = std::min(AmountOf(debt, now) + amount, 2 * limits_.burst), .as_of = now};
  if (now - swept_ < kSweepDebtsEvery) return;
  swept_ = now;
  std::erase_if(debts_, [&](const auto& one) { return AmountOf(one.second, now) == 0; });
}

}  // namespace decree::rpc
