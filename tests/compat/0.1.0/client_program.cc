// Uses every function and option of rpc/client.h in version 0.1.0, against an empty cluster of one node.

#include <cstdlib>
#include <future>
#include <iostream>
#include <string>
#include <utility>

#include "rpc/client.h"

namespace {

using decree::rpc::Client;
namespace v1 = decree::v1;

void Expect(bool holds, const char* what) {
  if (holds) return;
  std::cerr << "failed: " << what << '\n';
  std::_Exit(1);
}

// Calls `start` with a callback, and waits for its argument.
template <typename Response, typename Start>
decree::StatusOr<Response> Await(Start start) {
  std::promise<decree::StatusOr<Response>> promise;
  start([&promise](decree::StatusOr<Response> response) { promise.set_value(std::move(response)); });
  return promise.get_future().get();
}

void UseBlockingCalls(Client& client) {
  Expect(client.Put("a/1", "x")->version() == 1, "Put");
  Expect(client.Get("a/1")->kv().value() == "x", "Get");
  Expect(client.Get("a/1", v1::READ_MODE_STALE)->read() == v1::READ_MODE_STALE, "stale Get");
  v1::CompareAndSwapRequest swap;
  swap.set_key("a/1");
  swap.set_expected_value("x");
  Expect(client.CompareAndSwap(swap)->swapped(), "CompareAndSwap");
  v1::RangeRequest range;
  range.set_first("a/");
  range.set_end(decree::rpc::PrefixEnd("a/"));
  Expect(range.end() == "a0" && decree::rpc::PrefixEnd("\xff").empty(), "PrefixEnd");
  Expect(client.Range(range)->kvs_size() == 1, "Range");
  Expect(client.Delete("a/1")->deleted(), "Delete");
  Expect(client.TransferLeadership(1)->leader() == 1, "TransferLeadership");
  const decree::StatusOr<v1::StatusResponse> status = client.NodeStatus(0);
  Expect(status->role() == "leader" && status->members(0).voter(), "NodeStatus");

  const decree::Status unknown = client.Outcome(1, 1, true).status();
  Expect(decree::rpc::ErrorDetailOf(unknown).reason() == v1::ErrorDetail::REASON_SESSION_UNKNOWN, "Outcome");
  Expect(!decree::rpc::MayHaveHappened(client.Put("", "x").status()), "MayHaveHappened");
}

void UseAsynchronousCalls(Client& client) {
  v1::PutRequest put;
  put.set_key("b");
  Expect(Await<v1::PutResponse>([&](auto done) { client.Put(put, done); }).ok(), "Put");
  v1::GetRequest get;
  get.set_key("b");
  Expect(Await<v1::GetResponse>([&](auto done) { client.Get(get, done); })->found(), "Get");
  Expect(Await<v1::RangeResponse>([&](auto done) { client.Range({}, done); })->kvs_size() == 1, "Range");
  v1::CompareAndSwapRequest swap;
  swap.set_key("b");
  swap.set_expected_absent(true);
  Expect(!Await<v1::CompareAndSwapResponse>([&](auto done) { client.CompareAndSwap(swap, done); })->swapped(),
         "CompareAndSwap");
  v1::DeleteRequest del;
  del.set_key("b");
  Expect(Await<v1::DeleteResponse>([&](auto done) { client.Delete(del, done); })->deleted(), "Delete");
  Expect(!Await<v1::OutcomeResponse>([&](auto done) { client.Outcome(1, 1, false, done); }).ok(), "Outcome");
  Expect(Await<v1::TransferLeadershipResponse>([&](auto done) { client.TransferLeadership(1, done); }).ok(),
         "TransferLeadership");
  Expect(Await<v1::StatusResponse>([&](auto done) { client.NodeStatus(0, done); })->node() == 1, "NodeStatus");
}

}  // namespace

int main(int argc, char** argv) {
  Expect(argc == 2 && !decree::rpc::ClientOptions().Validate().ok(), "Validate");
  auto client = Client::Create({.endpoints = {argv[1]},
                                .timeout = decree::Seconds(30),
                                .attempt_timeout = decree::Seconds(10),
                                .sessions = true,
                                .read = v1::READ_MODE_LINEARIZABLE,
                                .pending_bytes_max = 1 << 24,
                                .broken_time = decree::Milliseconds(500),
                                .backoff = {.base = decree::Milliseconds(10), .max = decree::Seconds(1)},
                                .retry_budget = {.tokens_max = 100, .tokens_per_success = 1, .tokens_per_second = 5}});
  Expect(client.ok() && (*client)->options().read == v1::READ_MODE_LINEARIZABLE, "Create");
  UseBlockingCalls(**client);
  UseAsynchronousCalls(**client);
  v1::OutcomeRequest outcome;
  outcome.set_close(true);
  outcome.mutable_header()->set_forwarded(false);
  Expect(v1::OutcomeResponse::STATE_CLOSED != v1::OutcomeResponse::STATE_NOT_YET, "STATE_CLOSED");
  std::cout << "ok\n";
}
