// Prints the keys below config/ in one line, whenever they have changed.
//
//   config_reader HOST:PORT...
//
// It reads at the nearest node that answers, so it goes on while a leader is elected, and even without a quorum. It
// never shows an older configuration than it has shown before, nor half of a transaction.

#include <chrono>
#include <iostream>
#include <string>
#include <thread>

#include <decree/client.h>

using namespace std::chrono_literals;

int main(int argc, char** argv) {
  const auto client = decree::Client::Create({.endpoints = {argv + 1, argv + argc},
                                              .read = decree::ReadOptions::Stale(),
                                              .prefer = decree::Prefer::kNearest,
                                              .tls = decree::TlsOptions::FromEnvironment()});
  if (!client.ok()) {
    std::cerr << client.status() << '\n';
    return 2;
  }
  for (std::string shown;; std::this_thread::sleep_for(100ms)) {
    std::string config;
    decree::RangeReader keys = (*client)->List("config/");
    for (const decree::KeyView key : keys) config.append(key.key).append("=").append(key.value).append(" ");
    if (!keys.status().ok()) {
      std::cerr << keys.status() << '\n';
      if (!keys.status().is_transient()) return 1;
    } else if (config != shown) {
      shown = config;
      std::cout << shown << std::endl;
    }
  }
}
