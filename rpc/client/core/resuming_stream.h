#pragma once
// A long-lived call with one request, which moves to the next endpoint whenever it breaks.
//
// For one thread at a time.

#include <functional>
#include <memory>
#include <string>

#include "decree/client.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/client/policy/backoff.h"

namespace decree::rpc {

using SteadyTime = std::chrono::steady_clock::time_point;

// Far in the future unless the options have a timeout.
SteadyTime WaitDeadlineOf(const CallOptions& options);
// Returns early if `stop` is requested.
void SleepUntil(SteadyTime until, const std::stop_token& stop);

class ResumingStream {
 public:
  // `make_request` returns the serialized request for each new call. `client` must outlive this object.
  ResumingStream(Client& client, std::string path, std::function<std::string()> make_request);
  ~ResumingStream();

  // Waits for the next response. After kDeadlineExceeded or kCancelled it may be called again.
  Status Read(google::protobuf::Message& response, SteadyTime until, const std::stop_token& stop);
  // Why the last call broke; OK if a response has arrived since.
  const Status& last_error() const { return last_error_; }

 private:
  class Attempt;

  // Starts a call, unless the client fails to log in. Returns the error if another attempt cannot help.
  Status Connect(SteadyTime until, const std::stop_token& stop);
  // Returns the error if another attempt cannot help.
  Status OnBroken();

  Client& client_;
  ClientCore& core_;
  const std::string path_;
  const std::function<std::string()> make_request_;
  Jitter jitter_;
  size_t endpoint_;
  size_t failures_ = 0;
  std::shared_ptr<const std::string> token_;  // of the latest call
  int rejected_tokens_ = 0;                   // in a row, each at the start of its call
  SteadyTime connected_at_;
  SteadyTime retry_at_;
  Status last_error_;
  std::unique_ptr<Attempt> attempt_;
};

}  // namespace decree::rpc
