#include "tests/process/support/open_load.h"

#include <chrono>
#include <string>
#include <utility>

#include <grpcpp/channel.h>
#include <gtest/gtest.h>

#include "rpc/client/errors.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/grpc_status.h"
#include "rpc/common/range_pages.h"

namespace decree::process {
namespace {

constexpr int kLibraryClients = 3;
constexpr int kCallConnections = 8;
constexpr int kCallAttempts = 3;
constexpr Duration kWriteTimeout = Seconds(1);
constexpr std::string_view kAddedPrefix = "added/";

v1::AddRequest AddFor(size_t number) {
  v1::AddRequest add;
  add.set_key(std::string(kAddedPrefix) + std::to_string(number));
  add.set_amount(1);
  return add;
}

}  // namespace

struct OpenLoad::Call {
  size_t number = 0;
  int attempt = 0;
  grpc::ClientContext context;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::CounterResponse>> reader;
  v1::CounterResponse response;
  grpc::Status status;
};

OpenLoad::OpenLoad(const ProcessCluster& cluster, const std::vector<std::string>& endpoints) : cluster_(cluster) {
  for (int i = 0; i < kLibraryClients; ++i) {
    clients_.push_back(Client::Create({.endpoints = endpoints, .timeout = kWriteTimeout}).value());
  }
  thread_ = std::thread([this] { Run(); });
}

OpenLoad::OpenLoad(const ProcessCluster& cluster, uint32_t node) : cluster_(cluster) {
  for (int i = 0; i < kCallConnections; ++i)
    stubs_.push_back(v1::KV::NewStub(rpc::MakeClientChannel(cluster.Endpoint(node))));
  thread_ = std::thread([this] { Run(); });
}

double OpenLoad::Goodput(Duration duration) const {
  const auto start = std::chrono::steady_clock::now();
  const uint64_t before = done_;
  std::this_thread::sleep_for(duration);
  return static_cast<double>(done_ - before) / SecondsSince(start);
}

void OpenLoad::Run() {
  const auto start = std::chrono::steady_clock::now();
  for (double due = 0, before = 0; !stops_ || under_way_ > 0;) {
    Poll();
    const double now = SecondsSince(start);
    due += (now - std::exchange(before, now)) * rate_;
    for (; due >= 1 && !stops_; --due) Begin();
  }
}

void OpenLoad::Begin() {
  size_t number = 0;
  {
    const std::lock_guard lock(mutex_);
    number = fates_.size();
    fates_.push_back(Fate::kUnderWay);
  }
  ++under_way_;
  if (clients_.empty()) return Send(number, 1);
  clients_[number % clients_.size()]->Start(AddFor(number), [this, number](const StatusOr<v1::CounterResponse>& added) {
    End(number, added.ok() ? Fate::kDone : rpc::MayHaveHappened(added.status()) ? Fate::kUnknown : Fate::kNotDone);
  });
}

void OpenLoad::Send(size_t number, int attempt) {
  auto* const call = new Call{.number = number, .attempt = attempt};
  call->context.set_deadline(std::chrono::system_clock::now() + kWriteTimeout);
  call->reader = stubs_[number % stubs_.size()]->AsyncAdd(&call->context, AddFor(number), &queue_);
  call->reader->Finish(&call->response, &call->status, call);
}

void OpenLoad::Poll() {
  const auto until = std::chrono::system_clock::now() + std::chrono::milliseconds(2);
  void* tag = nullptr;
  for (bool ok = false; std::chrono::system_clock::now() < until &&
                        queue_.AsyncNext(&tag, &ok, until) == grpc::CompletionQueue::GOT_EVENT;) {
    const std::unique_ptr<Call> call(static_cast<Call*>(tag));
    const bool is_safe = rpc::ReadErrorDetail(call->context).value_or(v1::ErrorDetail()).safe_to_retry();
    if (is_safe && call->attempt < kCallAttempts) {
      Send(call->number, call->attempt + 1);
    } else {
      End(call->number, call->status.ok() ? Fate::kDone : is_safe ? Fate::kNotDone : Fate::kUnknown);
    }
  }
}

void OpenLoad::End(size_t number, Fate fate) {
  {
    const std::lock_guard lock(mutex_);
    fates_[number] = fate;
  }
  if (fate == Fate::kDone) ++done_;
  --under_way_;
}

void OpenLoad::Stop() {
  if (stops_.exchange(true)) return;
  thread_.join();
}

void OpenLoad::StopAndCheck() {
  Stop();
  const auto reader = cluster_.NewClient(Seconds(20));
  std::vector<bool> exists(fates_.size());
  v1::RangeRequest range;
  range.set_prefix(std::string(kAddedPrefix));
  for (bool has_more = true; has_more;) {
    const StatusOr<v1::RangeResponse> page = reader->Range(range);
    ASSERT_TRUE(page.ok()) << page.status();
    for (const v1::KeyValue& kv : page->kvs()) {
      ASSERT_EQ(kv.version(), 1u) << kv.key() << " was doubled";
      exists.at(std::stoul(kv.key().substr(kAddedPrefix.size()))) = true;
    }
    has_more = rpc::ContinueAfter(*page, range);
  }
  for (size_t number = 0; number < fates_.size(); ++number) {
    if (fates_[number] == Fate::kUnknown) continue;
    ASSERT_EQ(exists[number], fates_[number] == Fate::kDone) << "write " << number << " was told otherwise";
  }
}

}  // namespace decree::process
