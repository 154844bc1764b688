#pragma once
// The client library: keys and values on a Decree cluster.
//
//   auto client = Client::Create({.endpoints = {"10.0.0.1:7001", "10.0.0.2:7001"}});
//   if (!client.ok()) ...
//   const StatusOr<v1::PutResponse> put = (*client)->Put("colour", "blue");
//
// The client finds the leader by itself. When a request fails on the way, it tries again, at another node if necessary,
// until the request's time is up. Pauses between attempts are random and growing, and a budget keeps retries from
// feeding an overload (retry_budget.h). While every node says that it cannot help, only one request at a time is sent
// to find out, and the others wait.
//
// Writes belong to a session, which the first write opens, and each is carried out at most once, however often it is
// sent. Destroying the client closes the session, unless the outcome of one of its writes is unknown; then the session
// is left to expire. A write that failed may still have been carried out, or may yet be: `MayHaveHappened` tells, and
// so does the error's text. `Outcome` finds out what became of it, given the session and number in `ErrorDetailOf`, as
// long as no further write has been started.
//
// Thread-safe. The blocking calls must not be used in callbacks.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "decree/v1/admin.pb.h"
#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/client/backoff.h"
#include "rpc/client/consistency.h"
#include "rpc/client/retry_budget.h"
#include "rpc/read_options.h"

namespace decree::rpc {

class ClientCore;

// Which node a read is sent to first. If that one cannot serve it, others are asked.
enum class Prefer {
  kLeader,
  kNearest,  // by round trips, which are measured every few seconds while there are reads
  kSpread,   // all in turn
};

struct ClientOptions {
  // HOST:PORT of some or all nodes.
  std::vector<std::string> endpoints;
  // The time limit for a request, retries included.
  Duration timeout = Seconds(5);
  // The longest wait for one node's answer before another is asked. A request that is safe to repeat divides what is
  // left of `timeout` among the nodes. A single endpoint is given all of it, and so is one that was sent a request that
  // must not be repeated.
  Duration attempt_timeout = Seconds(2);
  // Without a session, a write is only sent again if it was certainly not carried out.
  bool sessions = true;
  // For the blocking `Get` of a key alone. All other reads name theirs in the request: see `ReadOptions::ApplyTo`.
  ReadOptions read;
  // If not set, linearizable and quorum reads go to the leader, and the others are spread.
  std::optional<Prefer> prefer;
  // If set, it observes every answer and is applied to every read.
  std::shared_ptr<Consistency> consistency;
  // The most bytes that unanswered requests may have, counting each as 1,024 bytes more than it has. Further requests
  // are refused.
  size_t pending_bytes_max = 64 << 20;
  // How long an endpoint is avoided, while another works, after its connection broke or it could not help. One that
  // does not answer is avoided for up to eight times as long.
  Duration broken_time = Milliseconds(1000);
  BackoffOptions backoff;
  RetryBudgetOptions retry_budget;

  // kInvalidArgument, with the option, its value and what is allowed.
  Status Validate() const;
};

// Whether the request that failed with `error` may have been carried out, or may still be.
bool MayHaveHappened(const Status& error);
// The cluster's details about the error; empty if there are none.
v1::ErrorDetail ErrorDetailOf(const Status& error);
// Whether a request was refused because the keys are not as it requires: by its guard, its bounds or its budget.
bool IsUnmetCondition(v1::ErrorDetail::Reason reason);

// The same error in other words, with its details.
Status Reworded(const Status& error, const std::string& text);

class Client {
 public:
  template <typename Response>
  using Callback = std::function<void(StatusOr<Response>)>;

  // Makes a client, without connecting yet.
  static StatusOr<std::unique_ptr<Client>> Create(ClientOptions options);

  // Ends requests under way with kCancelled, and waits until all callbacks have returned. Must not be called from a
  // callback.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const ClientOptions& options() const;

  // ---- Asynchronous ----
  // Each callback is called once, on the client's own thread, and must not block. It may start further requests. The
  // client fills in the requests' headers, all but the guard. kv.proto describes each request.

  void Put(v1::PutRequest request, Callback<v1::PutResponse> done);
  void Get(v1::GetRequest request, Callback<v1::GetResponse> done);
  // Reads one page. `ContinueAfter` (rpc/range_pages.h) makes the request for the next; `RangeReader` reads all.
  // `PageKeys` (rpc/page_keys.h) goes through the keys of a page, packed or not.
  void Range(v1::RangeRequest request, Callback<v1::RangeResponse> done);
  // Reads one page. Its `next` is the `revision` of the request for the following one.
  void History(v1::HistoryRequest request, Callback<v1::HistoryResponse> done);
  void Delete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done);
  void CompareAndSwap(v1::CompareAndSwapRequest request, Callback<v1::CompareAndSwapResponse> done);
  void CompareAndDelete(v1::CompareAndDeleteRequest request, Callback<v1::CompareAndDeleteResponse> done);
  void DeleteRange(v1::DeleteRangeRequest request, Callback<v1::DeleteRangeResponse> done);
  void PutIfAbsent(v1::PutIfAbsentRequest request, Callback<v1::PutIfAbsentResponse> done);
  void Add(v1::AddRequest request, Callback<v1::CounterResponse> done);
  void Max(v1::MaxRequest request, Callback<v1::CounterResponse> done);
  void Min(v1::MinRequest request, Callback<v1::CounterResponse> done);
  void Append(v1::AppendRequest request, Callback<v1::AppendResponse> done);
  // Compares that do not hold are no error: see `succeeded`. Records may be missing: see `records_omitted`.
  void Txn(v1::TxnRequest request, Callback<v1::TxnResponse> done);
  // Lets go of all revisions below this one; 0 means the newest that there is.
  void Compact(uint64_t revision, Callback<v1::CompactResponse> done);
  // Finds out what became of a write that failed. With `settle`, a write that was not carried out yet never will be.
  void Outcome(uint64_t session, uint64_t number, bool settle, Callback<v1::OutcomeResponse> done);
  // Makes the leader hand over to node `heir`; 0 means the most advanced other node.
  void TransferLeadership(uint32_t heir, Callback<v1::TransferLeadershipResponse> done);
  // Changes the members, and answers when the change is in force. What is done already changes nothing.
  void ChangeMembers(v1::ChangeMembersRequest request, Callback<v1::ChangeMembersResponse> done);
  // Ends all alarms, and tells which. One whose cause is still there comes back.
  void ClearAlarms(Callback<v1::ClearAlarmsResponse> done);
  // Asks one node for its status, without retries. `endpoint` is an index into `ClientOptions::endpoints`, and must be
  // valid.
  void NodeStatus(size_t endpoint, Callback<v1::NodeStatusResponse> done);
  // The same for a piece of its state.
  void ReadBackup(size_t endpoint, v1::ReadBackupRequest request, Callback<v1::ReadBackupResponse> done);

  // ---- Blocking ----

  StatusOr<v1::PutResponse> Put(v1::PutRequest request);
  StatusOr<v1::PutResponse> Put(std::string key, std::string value);
  StatusOr<v1::GetResponse> Get(std::string key);
  StatusOr<v1::GetResponse> Get(std::string key, const ReadOptions& read);
  StatusOr<v1::RangeResponse> Range(v1::RangeRequest request);
  StatusOr<v1::HistoryResponse> History(v1::HistoryRequest request);
  StatusOr<v1::DeleteResponse> Delete(v1::DeleteRequest request);
  StatusOr<v1::DeleteResponse> Delete(std::string key);
  StatusOr<v1::CompareAndSwapResponse> CompareAndSwap(v1::CompareAndSwapRequest request);
  StatusOr<v1::CompareAndDeleteResponse> CompareAndDelete(v1::CompareAndDeleteRequest request);
  StatusOr<v1::DeleteRangeResponse> DeleteRange(v1::DeleteRangeRequest request);
  StatusOr<v1::PutIfAbsentResponse> PutIfAbsent(v1::PutIfAbsentRequest request);
  StatusOr<v1::CounterResponse> Add(v1::AddRequest request);
  StatusOr<v1::CounterResponse> Max(v1::MaxRequest request);
  StatusOr<v1::CounterResponse> Min(v1::MinRequest request);
  StatusOr<v1::AppendResponse> Append(v1::AppendRequest request);
  StatusOr<v1::TxnResponse> Txn(v1::TxnRequest request);
  StatusOr<v1::CompactResponse> Compact(uint64_t revision);
  StatusOr<v1::OutcomeResponse> Outcome(uint64_t session, uint64_t number, bool settle);
  StatusOr<v1::TransferLeadershipResponse> TransferLeadership(uint32_t heir);
  StatusOr<v1::ChangeMembersResponse> ChangeMembers(v1::ChangeMembersRequest request);
  StatusOr<v1::ClearAlarmsResponse> ClearAlarms();
  StatusOr<v1::NodeStatusResponse> NodeStatus(size_t endpoint);
  StatusOr<v1::ReadBackupResponse> ReadBackup(size_t endpoint, v1::ReadBackupRequest request);

 private:
  friend class RangeReader;

  explicit Client(ClientOptions options);

  const std::unique_ptr<ClientCore> core_;
};

}  // namespace decree::rpc
