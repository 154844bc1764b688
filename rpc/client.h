#pragma once
// Deprecated: the client API of version 0.1.0, as a wrapper around decree::Client. New programs should include
// decree/client.h, which documents each call.
//
// Thread-safe. Callbacks run on the client's own thread, and must neither block nor destroy the client.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "decree/v1/admin.pb.h"
#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/client/errors.h"  // for MayHaveHappened and ErrorDetailOf

namespace decree {
class Client;
}

namespace decree::rpc {

struct BackoffOptions {
  Duration base = Milliseconds(20);
  Duration max = Milliseconds(1000);
};

struct RetryBudgetOptions {
  double tokens_max = 2000;
  double tokens_per_success = 0.1;
  double tokens_per_second = 10;
};

struct ClientOptions {
  std::vector<std::string> endpoints{};
  Duration timeout = Seconds(5);
  Duration attempt_timeout = Seconds(2);
  bool sessions = true;
  v1::ReadMode read = v1::READ_MODE_LINEARIZABLE;  // for Get without a mode
  size_t pending_bytes_max = size_t{64} << 20;
  Duration broken_time = Milliseconds(1000);
  BackoffOptions backoff{};
  RetryBudgetOptions retry_budget{};

  Status Validate() const;
};

// The end of the range of all keys with this prefix; empty if the range has no end.
std::string PrefixEnd(std::string prefix);

class Client {
 public:
  template <typename Response>
  using Callback = std::function<void(StatusOr<Response>)>;

  static StatusOr<std::unique_ptr<Client>> Create(ClientOptions options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const ClientOptions& options() const { return options_; }

  // ---- Asynchronous ----

  void Put(v1::PutRequest request, Callback<v1::PutResponse> done);
  void Get(v1::GetRequest request, Callback<v1::GetResponse> done);
  void Range(v1::RangeRequest request, Callback<v1::RangeResponse> done);
  void Delete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done);
  void CompareAndSwap(v1::CompareAndSwapRequest request, Callback<v1::CompareAndSwapResponse> done);
  void Outcome(uint64_t session, uint64_t number, bool close, Callback<v1::OutcomeResponse> done);
  void TransferLeadership(uint32_t heir, Callback<v1::TransferLeadershipResponse> done);
  void NodeStatus(size_t endpoint, Callback<v1::StatusResponse> done);

  // ---- Blocking ----

  StatusOr<v1::PutResponse> Put(std::string key, std::string value);
  StatusOr<v1::GetResponse> Get(std::string key);
  StatusOr<v1::GetResponse> Get(std::string key, v1::ReadMode read);
  StatusOr<v1::RangeResponse> Range(v1::RangeRequest request);
  StatusOr<v1::DeleteResponse> Delete(std::string key);
  StatusOr<v1::CompareAndSwapResponse> CompareAndSwap(v1::CompareAndSwapRequest request);
  StatusOr<v1::OutcomeResponse> Outcome(uint64_t session, uint64_t number, bool close);
  StatusOr<v1::TransferLeadershipResponse> TransferLeadership(uint32_t heir);
  StatusOr<v1::StatusResponse> NodeStatus(size_t endpoint);

 private:
  Client(ClientOptions options, std::unique_ptr<decree::Client> client);

  const ClientOptions options_;
  const std::unique_ptr<decree::Client> client_;
};

}  // namespace decree::rpc
