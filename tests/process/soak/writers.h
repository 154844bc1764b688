#pragma once
// Clients that overwrite and delete keys without end, and remember what each must hold.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "decree/client.h"
#include "paxos/base/random.h"

namespace decree::process {

class Writers {
 public:
  // Begins with so many threads, each with keys of its own.
  Writers(const std::vector<std::string>& endpoints, int threads, uint64_t seed);
  ~Writers() { Stop(); }

  // The nodes are these from now on.
  void MoveTo(const std::vector<std::string>& endpoints);
  void Stop();
  uint64_t acknowledged() const { return acknowledged_; }
  uint64_t failed() const { return failed_; }
  // What is not as it was acknowledged; one line each. After Stop.
  std::vector<std::string> FindLosses(Client& client) const;

 private:
  // What a key may hold; nothing: there is no such key. More than one, if nobody knows what became of a write.
  using Possible = std::vector<std::optional<std::string>>;
  using Keys = std::map<std::string, Possible>;

  void Run(size_t thread, Random random);
  std::shared_ptr<Client> client() const;
  // Whether the answer has come.
  static bool Write(Client& client, const std::string& key, const std::optional<std::string>& value);

  mutable std::mutex mutex_;
  std::shared_ptr<Client> client_;
  std::atomic<bool> stops_{false};
  std::atomic<uint64_t> acknowledged_{0};
  std::atomic<uint64_t> failed_{0};
  std::vector<Keys> keys_;  // of each thread
  std::vector<std::thread> threads_;
};

}  // namespace decree::process
