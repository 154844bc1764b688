// Registers one instance of a service, and prints the service's live instances whenever they change.
//
//   service_registry SERVICE INSTANCE ADDRESS HOST:PORT...
//
// An instance disappears when its lease expires. One that was only paused or cut off registers again.

#include <chrono>
#include <iostream>
#include <string>
#include <thread>

#include <decree/client.h>
#include <decree/group.h>

using namespace std::chrono_literals;

namespace {

// Runs until the registration is lost.
absl::Status RegisterAndFollow(decree::Client& client, const std::string& group, const std::string& instance,
                               const std::string& address) {
  const auto lease = decree::Lease::Grant(client, 3s);
  if (!lease.ok()) return lease.status();
  const auto registration = decree::Group::Join(**lease, group, instance, address);
  if (!registration.ok()) return registration.status();
  for (decree::Group view(client, group);;) {
    const auto instances = view.Next({.stop = (*lease)->lost()});
    if (!instances.ok()) return (*lease)->status().ok() ? instances.status() : (*lease)->status();
    std::cout << "instances:";
    for (const auto& [name, location] : *instances) std::cout << ' ' << name << '=' << location;
    std::cout << std::endl;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) {
    std::cerr << "usage: service_registry SERVICE INSTANCE ADDRESS HOST:PORT...\n";
    return 2;
  }
  const auto client =
      decree::Client::Create({.endpoints = {argv + 4, argv + argc}, .tls = decree::TlsOptions::FromEnvironment()});
  if (!client.ok()) {
    std::cerr << client.status() << '\n';
    return 2;
  }
  for (;; std::this_thread::sleep_for(1s)) {
    const absl::Status status = RegisterAndFollow(**client, std::string("services/") + argv[1], argv[2], argv[3]);
    std::cerr << "not registered: " << status.message() << '\n';
  }
}
