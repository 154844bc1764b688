#pragma once
// One request of a client, whether it came by a unary call or a pipeline, and the way back for its answer.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "paxos/base/time.h"
#include "rpc/common/failure.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/budget.h"
#include "rpc/limits/caller_address.h"

namespace decree::rpc {

// No valid token is as long.
inline constexpr size_t kTokenBytesMax = 512;
inline constexpr char kReadModeKey[] = "decree-read";

// Who a caller claims to be, and the request metadata that Decree uses.
struct CallerIdentity {
  std::string user;              // the common name of its verified certificate; empty without one
  std::string token;             // the metadata `token`, unchecked
  bool requires_leader = false;  // the metadata `hasleader` is "true"
  // The token's expiry is compared with this time, so it does not end an open stream.
  std::chrono::system_clock::time_point presented_at = {};
  bool is_system = false;  // The node acts for itself.
  // The protocol's clients pass errors on instead of retrying at another node, as etcd's do.
  bool never_retries = false;
  std::string read_mode;  // the metadata kReadModeKey, unchecked; only for etcd's API

  // Whether a request that was not executed waits for a leader until its deadline.
  bool WaitsForLeader() const { return never_retries && !requires_leader; }
};

// Where a request spent its time, for the metrics and the log of slow requests.
struct RequestTrace {
  Time arrived;
  Time admitted = kTimeNever;
  // When a write left the queue to be proposed or forwarded, or when the state was fresh enough for a read.
  Time dispatched = kTimeNever;
  std::optional<v1::ReadMode> read;  // set for reads
};

// Whoever waits for the answer to a request, of any method.
class Requester {
 public:
  virtual ~Requester() = default;

  // Whether nobody waits for the answer any more.
  virtual bool IsGone() const = 0;
  // The address from which the request came, as gRPC names it.
  virtual const std::string& caller() const = 0;
  virtual Origin origin() const = 0;
  virtual CallerIdentity Identity() const = 0;
  // For a request in a pipeline, how long it had waited when it was admitted.
  virtual std::optional<Duration> WaitInStream() const { return std::nullopt; }
};

// The part of `Call` that does not depend on the message types.
class CallBase : public Requester {
 public:
  RequestTrace& trace() { return trace_; }

  // How long the caller will wait for the answer; its method's default if it did not say.
  virtual Duration TimeLeft() const = 0;
  // Gives the call its place among the admitted requests, held until it is answered or gone.
  void Enter(Admission::Place place) { place_ = std::move(place); }
  virtual bool has_place() const { return static_cast<bool>(place_); }
  // Makes its place larger, for a request that turns out to take more memory than its size has told.
  virtual void Weigh(size_t extra_bytes) { place_.Grow(extra_bytes); }
  // Sets the time by which the call must be answered.
  void SetAnswerBy(Time answer_by) { answer_by_ = answer_by; }
  Time answer_by() const { return answer_by_; }

  // The holder of the room for the answer.
  Budget::Holder& taker() { return *taker_; }
  const std::shared_ptr<Budget::Holder>& shared_taker() const { return taker_; }
  // Hands over the room that the answer will need.
  void Hold(Budget::Piece room) { room_ = std::move(room); }

  // End the call. Exactly one of these is called, once.
  virtual void Finish() = 0;
  virtual void Fail(const Failure& failure) = 0;

 protected:
  // Called when the answer is on its way: a caller that does not take it must not keep others out.
  void LeavePlace() { place_ = {}; }
  // The room for the answer, now that its size is known.
  Budget::Piece TakeRoom(size_t bytes) {
    if (!room_) return taker_->Charge(bytes);
    room_.Resize(bytes);
    return std::move(room_);
  }

  RequestTrace trace_;
  std::shared_ptr<Budget::Holder> taker_;

 private:
  Admission::Place place_;
  Time answer_by_ = kTimeNever;
  Budget::Piece room_;
};

// Handlers share it for as long as they need it.
template <typename Request, typename Response>
class Call : public CallBase {
 public:
  Request& request() { return request_; }
  Response& response() { return response_; }

 protected:
  Request request_;
  Response response_;
};

using AnyCallPtr = std::shared_ptr<CallBase>;
template <typename Request, typename Response>
using CallPtr = std::shared_ptr<Call<Request, Response>>;

}  // namespace decree::rpc
