#pragma once
// One request of the client, over all its attempts. `ClientCore` decides about it; methods.h has what depends on the
// method and on how it is sent.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "decree/consistency.h"
#include "rpc/client/core/attempt_error.h"
#include "rpc/client/core/client_loop.h"
#include "rpc/client/core/endpoint_channel.h"
#include "rpc/client/core/pipeline.h"

namespace decree::rpc {

// The channel and the pipeline of one endpoint.
struct EndpointLines {
  std::unique_ptr<EndpointChannel> channel;
  std::unique_ptr<Pipeline> pipeline;
};

class Operation {
 public:
  // A kLocalRead needs no leader. A kRepeatable request changes something, but can safely be sent any number of times.
  // A kLeaderOnly request is never forwarded, and not repeated once it may have been carried out. A kOneNode request is
  // for one node and nobody else, and is never repeated.
  enum class Kind { kWrite, kRead, kLocalRead, kRepeatable, kLeaderOnly, kOneNode };

  Operation(Kind operation_kind, std::string what, size_t size)
      : kind(operation_kind), name(std::move(what)), bytes(size) {}
  virtual ~Operation() = default;

  bool IsWrite() const { return kind == Kind::kWrite; }
  bool IsRead() const { return kind == Kind::kRead || kind == Kind::kLocalRead; }

  // ---- What differs between the methods ----

  // Called on the loop's thread when an attempt has ended.
  using OnAttemptEnded = std::function<void(Operation&)>;

  // Prepares an attempt. Called with the lock held.
  virtual void Prepare(const v1::RequestHeader& header) = 0;
  // Begins the attempt, which ends at `give_up_at` at the latest. Called without the lock.
  virtual void Send(const EndpointLines& lines, ClientLoop& loop) = 0;
  // Makes the attempt end soon. Called with the lock held. Does nothing for a request in a pipeline, which is closed as
  // a whole.
  virtual void Cancel() = 0;
  // Ends the attempt soon if it has not left this process yet. Called on the loop's thread, without the lock.
  virtual void Withdraw(const EndpointLines& lines) = 0;
  // The same even if it has.
  virtual void Abandon(const EndpointLines& lines) = 0;
  // Ends the operation by calling its callback, if it has one. If `status` is OK, `seen` observes the response first.
  virtual void End(const Status& status, Consistency& seen) = 0;

  // For reads. The same request, for one node and without a callback.
  virtual std::unique_ptr<Operation> MakeHedge() const = 0;
  // Gives the callback to one that `MakeHedge` has made.
  virtual void HandOverTo(Operation& hedge) = 0;

  // ---- Guarded by ClientCore's lock ----

  enum class State { kNew, kWaitingForLogin, kWaitingForSession, kWaitingForSurvey, kInFlight, kPausing, kParked };

  const Kind kind;
  const std::string name;  // "put", for errors
  const size_t bytes;
  uint64_t id = 0;
  Time deadline;
  State state = State::kNew;
  // It was called off, and ends so when its attempt does, unless that succeeds.
  std::optional<AttemptError> aborted;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;

  bool changes_cluster = false;  // an operator's request whose outcome can be unknown, like that of a write
  bool needs_login = false;

  // Of a read that any node can answer.
  bool may_be_hedged = false;
  bool may_take_long = false;          // It is hedged only if its node seems to have stopped.
  bool waits_briefly = false;          // It ends soon after a node has failed to catch up with its token.
  std::vector<uint64_t> hedges;        // ids; some may have ended
  std::vector<size_t> hedged_at;       // their endpoints
  std::optional<AttemptError> behind;  // from the most advanced node that lacks its token's revision
  uint64_t hedge_of = 0;               // Of a hedge: the read's id.

  // A write's session, and its number there; 0 if it has none yet.
  uint64_t session = 0;
  uint64_t number = 0;

  // The latest attempt.
  size_t endpoint = 0;
  LoginToken token;
  bool asked_leader_only = false;  // The node was told not to forward.
  Time sent_at;
  Time give_up_at;
  AttemptEnd end;

  // All attempts.
  int attempts = 0;
  int failures = 0;  // attempts followed by a pause
  bool was_parked = false;
  int redirects = 0;
  int silences = 0;  // attempts sent and not answered in time
  int renewals = 0;  // changes of session
  int logins = 0;    // changes of token
  bool may_have_run = false;
  bool was_too_stale = false;  // A node could not prove its bound, or lacked its token.
  // Why the latest attempt failed that was not cut short.
  std::optional<AttemptError> why;
  // The latest reason that a node itself gave for not helping, which says more than a failed connection.
  std::optional<AttemptError> said;
};

}  // namespace decree::rpc
