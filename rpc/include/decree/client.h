#pragma once
// The client library: keys and values on a Decree cluster. The other headers build watches, locks and recipes on it.
//
//   auto client = decree::Client::Create({.endpoints = {"10.0.0.1:7001", "10.0.0.2:7001"}});
//   if (!client.ok()) ...
//   const auto put = (*client)->Put("colour", "blue", {.timeout = 500ms});
//
// The client finds the leader by itself. When a request fails on the way, it tries again, at another node if necessary,
// until the request's time is up. Writes belong to a session, which the first write opens, and each is carried out at
// most once, however often it is sent. Reads never miss what the same client has read or written before, unless they
// ask for `ReadOptions::Any`.
//
// Thread-safe; one client is enough for a program. It throws nothing and never ends the process: misuse is an error.
//
// gRPC does not survive fork(), so make the first client afterwards. In a process that was forked while gRPC was in
// use, `Create` and all requests fail at once with kFailedPrecondition.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "decree/future.h"
#include "decree/options.h"
#include "decree/range_reader.h"
#include "decree/requests.h"
#include "decree/result.h"
#include "decree/transaction.h"

namespace decree {

namespace rpc {
class ResumingStream;
}

class Client {
 public:
  // Makes a client, without connecting yet.
  static Result<std::unique_ptr<Client>> Create(ClientOptions options);

  // Ends requests under way with kCancelled, and waits until all callbacks have returned; in a callback, all this
  // happens afterwards. The session is closed, unless the outcome of one of its writes may still be asked for.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const ClientOptions& options() const;
  // What the client has seen.
  Consistency& consistency() const;

  // ---- Without waiting ----
  // For all requests of requests.h. The client fills in their headers, all but the guard. Requests that are under way
  // together may be carried out in any order.

  // `done` is called once, on the client's own thread. It may start further requests, but must not block; a call that
  // would, fails with kFailedPrecondition.
  template <typename Request>
  CallHandle Start(Request request, Callback<ResponseTo<Request>> done, const CallOptions& options = {});
  template <typename Request>
  Future<ResponseTo<Request>> Async(Request request, const CallOptions& options = {}) {
    return Future<ResponseTo<Request>>::Of(
        [&](auto done) { return Start(std::move(request), std::move(done), options); });
  }

  // ---- Reads ----
  // Each call with plain arguments is short for one with a request, which kv.proto describes.

  // A missing key is no error: see `found`.
  Result<v1::GetResponse> Get(std::string key, const CallOptions& options = {});
  Result<v1::GetResponse> Get(std::string key, const ReadOptions& read);
  Result<v1::GetResponse> Get(v1::GetRequest request, const CallOptions& options = {});
  // All keys with the prefix, or from `first` up to but not including `end`.
  RangeReader List(std::string prefix, CallOptions options = {});
  RangeReader ListRange(std::string first, std::string end, CallOptions options = {});
  Result<uint64_t> Count(std::string prefix, const CallOptions& options = {});
  // Reads one page; a `RangeReader` reads all.
  Result<v1::RangeResponse> Range(v1::RangeRequest request, const CallOptions& options = {});
  // Reads one page. Its `next` is the `revision` of the request for the following one.
  Result<v1::HistoryResponse> History(std::string key, const CallOptions& options = {});
  Result<v1::HistoryResponse> History(v1::HistoryRequest request, const CallOptions& options = {});

  // ---- Writes ----

  Result<v1::PutResponse> Put(std::string key, std::string value, const CallOptions& options = {});
  // A put that returns the `previous` record.
  Result<v1::PutResponse> Exchange(std::string key, std::string value, const CallOptions& options = {});
  Result<v1::PutResponse> Put(v1::PutRequest request, const CallOptions& options = {});
  Result<v1::DeleteResponse> Delete(std::string key, const CallOptions& options = {});
  Result<v1::DeleteResponse> Delete(v1::DeleteRequest request, const CallOptions& options = {});
  // Up to 10,000 keys and 1 MiB; more are refused, and none deleted.
  Result<v1::DeleteRangeResponse> DeletePrefix(std::string prefix, const CallOptions& options = {});
  Result<v1::DeleteRangeResponse> DeleteRange(v1::DeleteRangeRequest request, const CallOptions& options = {});

  // A key that is not as expected is no error: see `created`, `swapped`, `deleted` and `succeeded`.
  Result<v1::PutIfAbsentResponse> PutIfAbsent(std::string key, std::string value, const CallOptions& options = {});
  Result<v1::PutIfAbsentResponse> PutIfAbsent(v1::PutIfAbsentRequest request, const CallOptions& options = {});
  // Without an `expected` value, the key must be absent.
  Result<v1::CompareAndSwapResponse> CompareAndSwap(std::string key, std::optional<std::string> expected,
                                                    std::string value, const CallOptions& options = {});
  Result<v1::CompareAndSwapResponse> CompareAndSwap(v1::CompareAndSwapRequest request, const CallOptions& options = {});
  Result<v1::CompareAndDeleteResponse> CompareAndDelete(std::string key, std::string expected,
                                                        const CallOptions& options = {});
  Result<v1::CompareAndDeleteResponse> CompareAndDelete(v1::CompareAndDeleteRequest request,
                                                        const CallOptions& options = {});
  // Carries out `then` if all conditions hold, and else `otherwise`: see transaction.h. One without any write is a
  // read.
  Result<v1::TxnResponse> Txn(Conditions conditions, Operations then, Operations otherwise = {},
                              const CallOptions& options = {});
  Result<v1::TxnResponse> Txn(v1::TxnRequest request, const CallOptions& options = {});

  Result<v1::CounterResponse> Add(std::string key, int64_t amount, const CallOptions& options = {});
  Result<v1::CounterResponse> Add(v1::AddRequest request, const CallOptions& options = {});
  Result<v1::CounterResponse> Max(std::string key, int64_t number, const CallOptions& options = {});
  Result<v1::CounterResponse> Max(v1::MaxRequest request, const CallOptions& options = {});
  Result<v1::CounterResponse> Min(std::string key, int64_t number, const CallOptions& options = {});
  Result<v1::CounterResponse> Min(v1::MinRequest request, const CallOptions& options = {});
  Result<v1::AppendResponse> Append(std::string key, std::string suffix, const CallOptions& options = {});
  Result<v1::AppendResponse> Append(v1::AppendRequest request, const CallOptions& options = {});

  // ---- Leases ----
  // A `Lease` (lease.h) renews itself. These are for programs that manage the ids.

  Result<v1::GrantLeaseResponse> GrantLease(std::chrono::milliseconds ttl, const CallOptions& options = {});
  Result<v1::RevokeLeaseResponse> RevokeLease(uint64_t lease, const CallOptions& options = {});
  // A missing lease is no error: see `has_info`.
  Result<v1::GetLeaseResponse> GetLease(uint64_t lease, bool with_keys = false, const CallOptions& options = {});

  // ---- Writes that may have happened ----
  // The cluster remembers what became of such a write until this client has learnt it or given it up: for
  // `outcome_time` at most, and while it makes 32,768 further writes, or fewer if their answers fill the session.

  // Finds out what became of the write that has ended with `failure`. If it was not carried out by now, it never will
  // be (STATE_SETTLED), and can be sent anew.
  Result<v1::OutcomeResponse> Settle(const CallStatus& failure, const CallOptions& options = {});
  // The same for any client's write, given the session and number in the error's detail. Without `settle` it only
  // looks.
  Result<v1::OutcomeResponse> Outcome(uint64_t session, uint64_t number, bool settle, const CallOptions& options = {});
  // Says that nobody will ask, so that the cluster may forget it.
  void GiveUp(const CallStatus& failure);

  // ---- For operators ----

  // Lets go of all revisions below this one; 0 means the newest that there is.
  Result<v1::CompactResponse> Compact(uint64_t revision, const CallOptions& options = {});
  // Makes the leader hand over to node `heir`; 0 means the most advanced other node.
  Result<v1::TransferLeadershipResponse> TransferLeadership(uint32_t heir, const CallOptions& options = {});
  // Changes the members, and answers when the change is in force. What is done already changes nothing.
  Result<v1::ChangeMembersResponse> ChangeMembers(v1::ChangeMembersRequest request, const CallOptions& options = {});
  // Ends all alarms, and tells which. One whose cause is still there comes back.
  Result<v1::ClearAlarmsResponse> ClearAlarms(const CallOptions& options = {});
  // Users and roles; auth.proto has the actions. A change that may have happened is not sent again.
  Result<v1::GetAuthResponse> GetAuth(const CallOptions& options = {});
  Result<v1::ChangeAuthResponse> ChangeAuth(v1::ChangeAuthRequest request, const CallOptions& options = {});
  // These ask one node, without retries. `endpoint` is an index into `ClientOptions::endpoints`.
  Result<v1::NodeStatusResponse> NodeStatus(size_t endpoint, const CallOptions& options = {});
  Future<v1::NodeStatusResponse> AsyncNodeStatus(size_t endpoint, const CallOptions& options = {});
  CallHandle StartNodeStatus(size_t endpoint, Callback<v1::NodeStatusResponse> done, const CallOptions& options = {});
  Result<v1::ReadBackupResponse> ReadBackup(size_t endpoint, v1::ReadBackupRequest request,
                                            const CallOptions& options = {});

 private:
  friend class RangeReader;
  friend class rpc::ResumingStream;

  explicit Client(ClientOptions options);
  // Starts the request and waits for it; or neither, where waiting is not allowed.
  template <typename Request>
  Result<ResponseTo<Request>> Await(Request request, const CallOptions& options);

  std::shared_ptr<rpc::ClientCore> core_;
};

}  // namespace decree
