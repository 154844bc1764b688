#pragma once
// Thousands of clients that connect at the same moment, and each get one key. They speak HTTP/2 by hand, because that
// many of gRPC's channels in one process would take all the processors.

#include <poll.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/base/time.h"

namespace decree::process {

class Crowd {
 public:
  // `endpoint` is "127.0.0.1:PORT", where `key` has `value`. All this must be short.
  Crowd(size_t clients, const std::string& endpoint, const std::string& key, std::string value);
  ~Crowd();

  // All give up their connections and connect anew. Like the client library, one that has no sign of the node within a
  // second begins again. Returns how many have had the value within `limit`; they stay connected.
  size_t Reconnect(Duration limit);

 private:
  struct Member {
    std::chrono::steady_clock::time_point since;
    std::string received;
  };

  void Connect(size_t member);
  // True if the member has its value now.
  bool GoOn(size_t member);

  const uint16_t port_;
  const std::string value_;
  std::string request_;
  std::vector<Member> members_;
  std::vector<pollfd> sockets_;
};

}  // namespace decree::process
