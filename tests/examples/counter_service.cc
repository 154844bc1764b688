// Hands out numbers without gaps or repeats: for each name on standard input, prints the next number of that counter.
//
//   counter_service HOST:PORT...
//
// It shows what to do about a write that fails and may have happened: ask, rather than guess.

#include <chrono>
#include <iostream>
#include <string>
#include <thread>

#include <decree/client.h>

using namespace std::chrono_literals;

namespace {

constexpr int kAttemptsMax = 100;

// Asking can fail as well, and is always safe to repeat.
decree::Result<decree::v1::OutcomeResponse> Settle(decree::Client& client, const decree::CallStatus& failure) {
  for (int attempt = 1;; ++attempt) {
    auto outcome = client.Settle(failure);
    if (!outcome.status().is_transient() || attempt == kAttemptsMax) return outcome;
    std::this_thread::sleep_for(100ms);
  }
}

decree::Result<int64_t> NextNumber(decree::Client& client, const std::string& name) {
  for (int attempt = 1;; ++attempt) {
    const auto sum = client.Add("counters/" + name, 1, {.timeout = 250ms});
    if (sum.ok()) return sum->new_number();
    if (sum.status().may_have_happened()) {
      const auto outcome = Settle(client, sum.status());
      if (!outcome.ok()) return outcome.status();
      if (outcome->state() == decree::v1::OutcomeResponse::STATE_ANSWERED) return outcome->answer().new_number();
    }
    // It has not happened, and never will.
    if (!sum.status().is_transient() || attempt == kAttemptsMax) return sum.status();
    std::this_thread::sleep_for(100ms);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const auto client =
      decree::Client::Create({.endpoints = {argv + 1, argv + argc}, .tls = decree::TlsOptions::FromEnvironment()});
  if (!client.ok()) {
    std::cerr << client.status() << '\n';
    return 2;
  }
  for (std::string name; std::getline(std::cin, name);) {
    const decree::Result<int64_t> number = NextNumber(**client, name);
    if (!number.ok()) {
      std::cerr << number.status() << '\n';
      return 1;
    }
    std::cout << *number << std::endl;
  }
}
