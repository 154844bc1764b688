#pragma once
// The options of a client, and those of a single request. `Client::Create` refuses wrong ones by name.

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "decree/consistency.h"
#include "decree/read_options.h"
#include "decree/result.h"
#include "decree/tls_options.h"

namespace decree {

// Which node a read is sent to first. If that one cannot serve it, others are asked.
enum class Prefer {
  kLeader,
  kNearest,  // by round trips, which are measured every few seconds while there are reads
  kSpread,   // all in turn
};

// The pause before a retry is random, up to `base` at first, and up to twice as long after each further failure.
struct BackoffOptions {
  std::chrono::nanoseconds base = std::chrono::milliseconds(20);
  std::chrono::nanoseconds max = std::chrono::seconds(1);
};

// Each retry takes a token from a bucket, so that retries cannot feed an overload.
struct RetryBudgetOptions {
  // The size of the bucket, which is full at first.
  double tokens_max = 2000;
  // Earned by every success.
  double tokens_per_success = 0.1;
  // Earned by waiting, so that an idle client's bucket fills again, too.
  double tokens_per_second = 10;
};

struct ClientOptions {
  // HOST:PORT of some or all nodes.
  std::vector<std::string> endpoints{};
  // The time limit for a request, retries included.
  std::chrono::nanoseconds timeout = std::chrono::seconds(5);
  // The longest wait for one node's answer before another is asked. A request that is safe to repeat divides what is
  // left of `timeout` among the nodes. A single endpoint is given all of it, and so is one that was sent a request that
  // must not be repeated. A write is given at least twice as long as writes have lately taken at that node.
  std::chrono::nanoseconds attempt_timeout = std::chrono::seconds(2);

  // ---- Writes ----

  // Without a session, a write is only sent again if it was certainly not carried out.
  bool sessions = true;
  // For how long the cluster is to remember what became of a write that failed; see `Client::Settle`.
  std::chrono::nanoseconds outcome_time = std::chrono::minutes(1);

  // ---- Reads ----

  // For every read for which neither the request nor its `CallOptions` name a mode.
  ReadOptions read{};
  // If not set, linearizable and quorum reads go to the leader, and the others are spread.
  std::optional<Prefer> prefer{};
  // What the client has seen. Set it to share that among several clients; otherwise each has its own.
  std::shared_ptr<Consistency> consistency{};
  // A read that any node can answer is sent to one more node each time that it has waited so long; 0: never. These
  // copies have a budget of their own, as large as `retry_budget`. A count may keep a node busy for long, so it is
  // copied only if its node also leaves a probe unanswered for so long.
  std::chrono::nanoseconds hedge_after = std::chrono::milliseconds(20);

  // ---- Limits ----

  // The most bytes that unanswered requests may have, counting each as 1,024 bytes more than it has.
  size_t pending_bytes_max = 64 << 20;
  // Beyond that, starting a request blocks until there is room or its time is up. Otherwise, and always in a callback,
  // the request fails with kResourceExhausted.
  bool wait_for_room = false;
  // How long an endpoint is avoided, while another works, after its connection broke or it could not help. One that
  // does not answer is avoided for up to eight times as long.
  std::chrono::nanoseconds broken_time = std::chrono::seconds(1);
  BackoffOptions backoff{};
  RetryBudgetOptions retry_budget{};

  // Is told, on any thread, of errors that no callback can take: that one was empty, or has thrown. If not set, they
  // are printed to standard error.
  std::function<void(const CallStatus&)> on_error{};

  // Clear text unless it names a CA.
  TlsOptions tls{};
  // The client logs in with these, and again whenever its token ends. While authentication is off they have no effect.
  // Without them, the user is the common name of the client certificate.
  std::string user{};
  std::string password{};

  // kInvalidArgument, with the option and what is allowed.
  CallStatus Validate() const;
};

struct CallOptions {
  // Instead of the client's. If it is not positive, the request fails without being sent.
  std::optional<std::chrono::nanoseconds> timeout{};
  // Cancels the request, as `CallHandle::Cancel` does. This is how another thread ends a blocking call.
  std::stop_token stop{};
  // For a read: instead of the request's own and the client's.
  std::optional<ReadOptions> read{};
};

}  // namespace decree
