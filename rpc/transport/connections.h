#pragma once
// The connections to a port, and a limit on their number, which gRPC 1.51 lacks.
//
// When the limit is reached, a new connection replaces one that has no request under way: one of the same client if
// that client has reached its own limit, otherwise one of the client with the most connections. So a client that opens
// connections and leaves them idle hurts only itself. If all connections are in use, the new one is refused.
//
// A client is known by its address, like the owner of a session. Even in a flood, a new connection costs little more
// than a look at one other. Thread-safe.

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "paxos/base/time.h"
#include "rpc/transport/callers.h"

namespace decree::rpc {

class Connections {
 public:
  struct Limits {
    size_t all = 4096;
    size_t of_a_client = 2048;
    // Whether connections with a request under way are spared when many are reset at once.
    bool trusts_used = false;
  };
  using Use = std::shared_ptr<ConnectionUse>;
  enum class Verdict {
    kAdmitted,
    kAdmittedForAnother,  // another was shut down for it
    kRefused,
  };

  explicit Connections(const Limits& limits) : limits_(limits) {}

  // Decides about a new connection. An admitted one is counted until gRPC has closed its file.
  Verdict Admit(int fd, const std::string& caller, const std::string& client, Time now);
  // The state of this connection, which whoever serves its calls must keep up to date.
  Use UseOf(const std::string& caller);
  // Resets this connection if it is open, and drops unread and unsent data.
  void Reset(const std::string& caller);
  enum class Which {
    kUnread,  // with unread data
    kAll,
  };
  // Resets them, except for those in use if `Limits::trusts_used` is set.
  void Reset(Which which, Time now);
  // Resets the connections that have received at least the average rate since the last call, with the same exception.
  // Returns the client of each.
  std::vector<std::string> ResetBusiest(Time now);

  // The number of open connections. First looks for those that gRPC has closed, unless it has done so a moment ago.
  size_t Count(Time now);

 private:
  struct Connection {
    int fd;
    ino_t file;
    std::string caller;
    Use use;
    // The bytes that had arrived at the last look, or at admission.
    uint64_t received_bytes = 0;
    Time sampled_at;
  };
  struct Client {
    std::list<Connection> connections;  // newest last; those found in use move to the end
    Time looked_in_vain;                // when all were last found to be in use
  };
  using Clients = std::unordered_map<std::string, Client>;

  bool IsSpared(const Connection& connection, Time now) const;
  bool HasRoomFor(const std::string& client) const;
  size_t CountOf(const std::string& client) const;
  // Forgets connections that gRPC has closed, if it is time to look.
  void Sweep(Time now);
  bool MakeRoomFor(const std::string& client, Time now);
  // Shuts down a connection without a request under way, preferably one whose last answer has had the time to leave.
  // One with long-lived streams goes last. False if there is none, or was none a moment ago.
  bool DisplaceOneOf(Client& client, Time now);
  std::pair<Client*, std::list<Connection>::iterator> Find(const std::string& caller);
  void Reset(Client& client, std::list<Connection>::iterator connection);
  void Forget(Client& client, std::list<Connection>::iterator connection);

  const Limits limits_;
  std::mutex mutex_;  // guards what follows
  Clients clients_;
  size_t count_ = 0;
  Time swept_;
};

}  // namespace decree::rpc
