#pragma once
// A system under load, as the benchmark sees it: requests go out, and replies come in while it is polled.
//
// Everything happens on the thread that calls; replies arrive only inside `Poll`.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bench/load/workload.h"
#include "decree/tls_options.h"
#include "paxos/base/posix_clock.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree {
struct ReadOptions;
}

namespace decree::bench {

struct Request {
  Kind kind = Kind::kGet;  // neither kModify nor kInsert
  std::string key;
  std::string end{};       // of a range or a count; the second key of a transaction
  std::string_view value;  // must stay only until `Start` returns
  // What a swap expects: the revision of the key's last change; 0 if there is no such key.
  uint64_t expected_revision = 0;
};

struct Reply {
  Status status;
  // The error means only that another node leads, which the target asks from now on; nothing was carried out.
  bool is_redirected = false;
  bool found = false;    // of a get, a range or a count
  bool swapped = false;  // of a swap or a transaction
  // The revision of the key's last change, as this request saw it or made it.
  uint64_t revision = 0;
};

class Waiter {
 public:
  virtual ~Waiter() = default;
  virtual void OnReply(const Reply& reply) = 0;
};

struct TargetOptions {
  std::vector<std::string> endpoints;  // HOST:PORT
  size_t channels = 8;                 // connections to each endpoint
  Duration timeout = Seconds(5);       // of each request
  bool needs_leader = true;            // false: no request is for the leader
  // Where reads go: "leader", "any", or one of the endpoints. If empty, stale gets go to any and the others to the
  // leader.
  std::string read_at{};
  bool unary = false;     // Decree only: a call for each request instead of pipelines
  bool unpacked = false;  // Decree only: a message for each key of a range
  TlsOptions tls{};
};

class Target {
 public:
  virtual ~Target() = default;

  // Waits until all endpoints are connected and, if one is needed, a leader is known.
  virtual Status Connect(Duration timeout) = 0;
  virtual void Start(const Request& request, Waiter& waiter) = 0;
  // Waits for replies until `until`, and takes in all there are. Returns early after any.
  virtual void Poll(Time until) = 0;
  // The clock of `Poll` and of all measurements. Tests simulate it.
  virtual Time Now() const { return PosixClock().Now(); }
};

// Whether requests of this kind go to the leader.
bool IsLed(const TargetOptions& options, Kind kind);

std::unique_ptr<Target> MakeDecreeTarget(const TargetOptions& options, const ReadOptions& read);
std::unique_ptr<Target> MakeEtcdTarget(const TargetOptions& options);
std::unique_ptr<Target> MakeEchoTarget(const TargetOptions& options);

}  // namespace decree::bench
