#pragma once
// Sorts a port's new connections into gRPC and HTTP. It only peeks, so the receiver reads the connection from its
// first byte. A connection that has not revealed its protocol waits here, and is closed after ten seconds.
//
// For the listener's thread.

#include <poll.h>

#include <cstddef>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "paxos/base/time.h"

namespace decree::rpc {

struct NewConnection {
  int fd;               // closed by whoever takes the connection
  std::string address;  // as gRPC names it: ipv4:1.2.3.4:5
  int listener_fd;      // the socket that accepted it
};

class ProtocolRouter {
 public:
  struct Options {
    // Without gRPC, every connection is clear-text HTTP.
    bool serves_grpc = true;
    bool has_tls = false;
    // Whether a TLS client that offers both h2 and http/1.1 goes to gRPC.
    bool prefers_grpc = false;
    // Beyond this, the oldest waiting connection goes to gRPC, whose limits then apply to it.
    size_t waiting_max = 32;
    std::function<void(const NewConnection&, bool is_tls)> to_http;
  };

  explicit ProtocolRouter(Options options) : options_(std::move(options)) {}
  ~ProtocolRouter() { CloseWaiting(); }
  ProtocolRouter(const ProtocolRouter&) = delete;
  ProtocolRouter& operator=(const ProtocolRouter&) = delete;

  // Takes a connection. This and `OnPolled` append those that turn out to be gRPC to `for_grpc`.
  void Add(NewConnection connection, Time now, std::vector<NewConnection>& for_grpc);
  // Appends one entry for each waiting connection. Pass exactly those to `OnPolled` after the poll, before any `Add`.
  void AppendWaits(std::vector<pollfd>& waits) const;
  void OnPolled(std::span<const pollfd> waits, Time now, std::vector<NewConnection>& for_grpc);
  bool has_waiting() const { return !waiting_.empty(); }
  void CloseWaiting();

 private:
  struct Waiting {
    NewConnection connection;
    Time deadline;
  };

  // False if more bytes are needed.
  bool Route(NewConnection& connection, std::vector<NewConnection>& for_grpc) const;

  const Options options_;
  std::deque<Waiting> waiting_;  // the oldest first
};

}  // namespace decree::rpc
