// Uses every function, class and option of the headers that 0.8.0 installs, against an empty cluster of one node.
// This file stands for the programs of users: if it stops compiling, fix the library and leave the file as it is.

#include <chrono>
#include <coroutine>
#include <cstdlib>
#include <future>
#include <iostream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <decree/client.h>
#include <decree/consistency.h>
#include <decree/future.h>
#include <decree/options.h>
#include <decree/page_keys.h>
#include <decree/range_reader.h>
#include <decree/read_options.h>
#include <decree/requests.h>
#include <decree/result.h>
#include <decree/transaction.h>
#include <decree/v1/admin.pb.h>
#include <decree/v1/kv.pb.h>

namespace {

using namespace std::chrono_literals;
using decree::Client;
using decree::Operations;
using decree::ReadOptions;
using decree::Subject;
namespace v1 = decree::v1;

#define REQUIRE(...) Require((__VA_ARGS__), #__VA_ARGS__)

void Require(bool holds, const char* condition) {
  if (holds) return;
  std::cerr << "failed: " << condition << '\n';
  std::_Exit(1);
}

template <typename Request>
Request WithKey(const std::string& key) {
  Request request;
  request.set_key(key);
  return request;
}

decree::ClientOptions AllOptions(const std::string& endpoint) {
  return {
      .endpoints = {endpoint},
      .timeout = 30s,
      .attempt_timeout = 10s,
      .sessions = true,
      .outcome_time = 1min,
      .read = v1::READ_MODE_LINEARIZABLE,
      .prefer = decree::Prefer::kLeader,
      .consistency = std::make_shared<decree::Consistency>(),
      .hedge_after = 20ms,
      .pending_bytes_max = 1 << 20,
      .wait_for_room = true,
      .broken_time = 1s,
      .backoff = decree::BackoffOptions{.base = 20ms, .max = 1s},
      .retry_budget = decree::RetryBudgetOptions{.tokens_max = 100, .tokens_per_success = 0.1, .tokens_per_second = 10},
      .on_error = [](const decree::CallStatus&) { REQUIRE(false); }};
}

void PlainArguments(Client& client) {
  const decree::CallOptions call{.timeout = 30s, .stop = {}, .read = ReadOptions::Any()};
  REQUIRE(client.Put("a", "1", call)->version() == 1);
  REQUIRE(client.Exchange("a", "2")->previous().value() == "1");
  REQUIRE(client.Get("a", call)->kv().value() == "2");
  REQUIRE(!client.PutIfAbsent("a", "3")->created());
  REQUIRE(client.CompareAndSwap("a", "2", "3")->swapped());
  REQUIRE(client.CompareAndSwap("b", std::nullopt, "1")->swapped());
  REQUIRE(client.History("a")->changes_size() == 3);
  REQUIRE(client.CompareAndDelete("b", "1")->deleted());
  REQUIRE(client.Add("n", 5)->new_number() == 5);
  REQUIRE(client.Max("n", 9)->new_number() == 9);
  REQUIRE(client.Min("n", 2)->new_number() == 2);
  REQUIRE(client.Append("a", "x")->new_length() == 2);
  REQUIRE(*client.Count("") == 2);
  REQUIRE(client.Delete("n")->deleted());
  REQUIRE(client.DeletePrefix("a")->deleted() == 1);
}

void Requests(Client& client) {
  REQUIRE(client.Put(WithKey<v1::PutRequest>("r")).ok());
  REQUIRE(client.Get(WithKey<v1::GetRequest>("r"))->found());
  REQUIRE(client.History(WithKey<v1::HistoryRequest>("r")).ok());
  REQUIRE(client.PutIfAbsent(WithKey<v1::PutIfAbsentRequest>("r")).ok());
  REQUIRE(client.Append(WithKey<v1::AppendRequest>("r")).ok());
  auto swap = WithKey<v1::CompareAndSwapRequest>("r");
  swap.set_expected_value("");
  REQUIRE(client.CompareAndSwap(swap)->swapped());
  auto remove = WithKey<v1::CompareAndDeleteRequest>("r");
  remove.set_expected_value("");
  REQUIRE(client.CompareAndDelete(remove)->deleted());
  REQUIRE(client.Add(WithKey<v1::AddRequest>("r")).ok());
  REQUIRE(client.Max(WithKey<v1::MaxRequest>("r")).ok());
  REQUIRE(client.Min(WithKey<v1::MinRequest>("r")).ok());
  REQUIRE(client.Delete(WithKey<v1::DeleteRequest>("r"))->deleted());
  v1::DeleteRangeRequest range;
  range.set_prefix("r");
  REQUIRE(client.DeleteRange(range)->deleted() == 0);
}

void Transactions(Client& client) {
  const Subject key = Subject::Key("t/a");
  const decree::Conditions absent{key.IsMissing(), key.version() == 0, key.create_revision() < 1,
                                  Subject::Prefix("t/").mod_revision() != 1, Subject::Range("t/", "t0").IsMissing()};
  Operations writes;
  writes.Put("t/a", "1").PutIfAbsent("t/b", "2").Add("t/c", 3, 0, 9).Max("t/d", 4).Min("t/e", 5).Append("t/f", "6");
  REQUIRE(client.Txn(absent, writes)->succeeded());
  Operations nested;
  nested.Txn({key.Exists()}, Operations().Delete("t/e")).Txn({}, Operations().DeletePrefix("t/f"), Operations());
  const std::vector<v1::Compare> compares{key.value() > "1"};
  const v1::TxnRequest request = decree::MakeTxn(compares, nested, Operations().Get("t/a").List("t/").Count("t/"));
  REQUIRE(client.Txn(request)->results(2).range().count() == 6);
}

void Ranges(Client& client) {
  decree::RangeReader keys = client.List("t/");
  std::string values;
  for (const decree::KeyView key : keys) {
    REQUIRE(key.key.starts_with("t/") && key.create_revision == key.mod_revision && key.version == 1 && key.lease == 0);
    values += key.value;
  }
  REQUIRE(values == "123456" && keys.status().ok() && keys.revision() > 0);
  REQUIRE(client.ListRange("t/a", "t/c").Next()->has_value());

  v1::RangeRequest request;
  request.set_prefix("t/");
  decree::RangeReader reader(client, request);
  REQUIRE((*reader.begin()).key == "t/a");
  const v1::RangeResponse page = *client.Range(request);
  const decree::PageKeys in_page(page);
  REQUIRE(decree::IsWellFormed(page) && !in_page.empty() && in_page.size() == 6 && in_page.begin() != in_page.end());
  REQUIRE(in_page.front().key == decree::ViewOf(page.kvs(0)).key);
}

void ReadModes(Client& client) {
  decree::Consistency own;
  own.Observe(client.Put("m", "1")->header());
  REQUIRE(own.Observe(client.consistency().token()).ok());
  ReadOptions bounded = ReadOptions::Bounded(1min);
  bounded.or_linearizable = true;
  bounded.monotonic = false;
  REQUIRE(bounded.mode == v1::READ_MODE_BOUNDED && bounded.staleness_max == 1min && bounded.at_least.empty());
  for (const ReadOptions& read : {ReadOptions::Stale(), ReadOptions::AtLeast(own.token()), bounded}) {
    REQUIRE(client.Get("m", read)->found());
  }
  auto request = WithKey<v1::GetRequest>("m");
  ReadOptions::Stale().ApplyTo(request);
  own.ApplyTo(request);
  REQUIRE(request.read() == v1::READ_MODE_AT_LEAST);
  own.Reset();
  REQUIRE(own.token().empty());
  REQUIRE(decree::Prefer::kNearest != decree::Prefer::kSpread);
}

struct Task {
  struct promise_type {
    Task get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::abort(); }
  };
};

Task AwaitGet(Client& client, std::promise<bool>& found) {
  const decree::Result<v1::GetResponse> response = co_await client.Async(WithKey<v1::GetRequest>("m"));
  found.set_value(response->found());
}

void Asynchronous(Client& client) {
  decree::Future<v1::GetResponse> future = client.Async(WithKey<v1::GetRequest>("m"));
  REQUIRE(future.WaitFor(1min) && future.Get()->found());
  future.Cancel();

  std::promise<bool> called;
  const decree::Callback<decree::ResponseTo<v1::PutRequest>> done = [&called](const auto& put) {
    called.set_value(put.ok());
  };
  const decree::CallHandle handle = client.Start(WithKey<v1::PutRequest>("m"), done);
  REQUIRE(called.get_future().get());
  handle.Cancel();

  std::promise<bool> found;
  AwaitGet(client, found);
  REQUIRE(found.get_future().get());
}

void Errors(Client& client) {
  const decree::CallStatus status = client.Put("", "empty key").status();
  REQUIRE(!status.ok() && status.code() == absl::StatusCode::kInvalidArgument);
  REQUIRE(!status.may_have_happened() && !status.is_transient() && !status.detail().transient());
  std::ostringstream text;
  text << decree::CallStatus(absl::Status(status));
  REQUIRE(text.str() == status.message());
  static_cast<void>(client.Settle(status));
  client.GiveUp(status);
  REQUIRE(!client.Outcome(1, 1, false).ok());
}

void Administration(Client& client) {
  REQUIRE(client.Compact(0).ok());
  REQUIRE(client.ClearAlarms()->alarms().empty());
  REQUIRE(client.NodeStatus(0)->role() == "leader");
  REQUIRE(client.AsyncNodeStatus(0).Get()->node() == 1);
  REQUIRE(client.ReadBackup(0, v1::ReadBackupRequest()).ok());
  REQUIRE(!client.TransferLeadership(9).ok());
  v1::TransferLeadershipRequest transfer;
  transfer.set_heir(9);
  REQUIRE(!client.Async(transfer).Get().ok());
  v1::ChangeMembersRequest change;
  change.set_dry_run(true);
  change.mutable_finish_upgrade();
  REQUIRE(client.ChangeMembers(change).ok());
}

// Every request type of requests.h must still link.
template <typename... Request>
void StartEmptyRequests(Client& client) {
  (static_cast<void>(client.Async(Request()).Get()), ...);
}

}  // namespace

int main(int argc, char** argv) {
  REQUIRE(argc == 2);
  REQUIRE(AllOptions(argv[1]).Validate().ok());
  const std::unique_ptr<Client> client = Client::Create(AllOptions(argv[1])).value();
  REQUIRE(client->options().endpoints.size() == 1);
  for (const auto use : {PlainArguments, Requests, Transactions, Ranges, ReadModes, Asynchronous, Errors}) use(*client);
  Administration(*client);
  StartEmptyRequests<v1::GetRequest, v1::RangeRequest, v1::HistoryRequest, v1::PutRequest, v1::PutIfAbsentRequest,
                     v1::CompareAndSwapRequest, v1::DeleteRequest, v1::CompareAndDeleteRequest, v1::DeleteRangeRequest,
                     v1::AddRequest, v1::MaxRequest, v1::MinRequest, v1::AppendRequest, v1::TxnRequest,
                     v1::OutcomeRequest, v1::CompactRequest, v1::ChangeMembersRequest, v1::ClearAlarmsRequest>(*client);
  std::cout << "ok\n";
}
