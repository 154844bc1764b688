#pragma once
// Clients of all kinds that put and get, one request after the other, and expect that none fails: those of gRPC by
// itself, as a program in any language would use it, and those of our library.

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "decree/client.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {

class Clients {
 public:
  // Begins. They know the addresses that the fixture has now. `looks_often`: whoever expects nodes that are not there
  // yet sets gRPC so that it does not wait for minutes until it tries their addresses again.
  explicit Clients(const ProcessCluster& cluster, bool looks_often = false);
  ~Clients() { Stop(); }

  // Waits until many more requests were answered.
  bool AwaitProgress() const;
  // Ends them, and expects that no request has failed and no write is missing.
  void StopAndCheck(Client& observer);

 private:
  // `request` returns an error's text, or nothing.
  void Add(const std::string& name, std::function<std::string(int)> request);
  void AddPlain(const std::vector<std::string>& endpoints, const std::string& policy, bool looks_often);
  void AddOfLibrary(const std::vector<std::string>& endpoints);
  void Stop();

  std::atomic<bool> stops_{false};
  std::atomic<int> answered_{0};
  std::atomic<int> cut_off_{0};
  std::atomic<uint64_t> puts_{0};  // of the library's
  std::mutex mutex_;
  std::vector<std::string> errors_;
  std::vector<std::thread> threads_;
};

}  // namespace decree::process
