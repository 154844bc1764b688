#pragma once
// Prepares the one-node cluster of `decreed dev`: its ports on loopback, and its data directory.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/status.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Must outlive the server.
class DevNode {
 public:
  DevNode() = default;
  // Deletes the data directory if it is temporary.
  ~DevNode();
  DevNode(const DevNode&) = delete;
  DevNode& operator=(const DevNode&) = delete;

  // Completes `options`, and formats the data directory if it is empty. A `port` of 0 picks a free one.
  Status Prepare(std::optional<uint16_t> port, ServerOptions& options);
  // Prints the address to standard output for programs, and first steps to standard error for people.
  void Announce(const ServerOptions& options) const;

 private:
  // Returns the address. No other process gets the port by chance before the server listens on it.
  StatusOr<std::string> Reserve(uint16_t port);

  std::vector<int> reservations_;
  std::string temporary_directory_;
};

}  // namespace decree::rpc
