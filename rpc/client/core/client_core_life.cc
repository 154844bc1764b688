// The part of `ClientCore` that faces the application: how the core begins and ends, how requests are let in and called
// off, and how callbacks are run.

#include <algorithm>
#include <exception>
#include <iostream>
#include <random>

#include "rpc/client/core/client_core.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/tls_files.h"

namespace decree::rpc {
namespace {

// Leaves room for the header.
constexpr size_t kRequestBytesMax = kClientMessageBytesMax - 1024;

AttemptError ClosingError() { return LocalError(absl::StatusCode::kCancelled, "the client is shutting down"); }

ClientOptions WithinLimits(ClientOptions options) {
  options.timeout = std::min(options.timeout, kTimeoutMax);
  return options;
}

}  // namespace

ClientCore::ClientCore(ClientOptions options)
    : options_(WithinLimits(std::move(options))),
      seen_(options_.consistency != nullptr ? options_.consistency : std::make_shared<Consistency>()),
      endpoints_(options_.endpoints, 0, options_.broken_time),
      signs_(options_.endpoints.size()),
      write_times_(options_.endpoints.size()),
      distances_(options_.endpoints.size()),
      budget_(options_.retry_budget, Time()),
      hedge_budget_(options_.retry_budget, Time()),
      jitter_(std::random_device()()),
      loop_([this] {
        for (const EndpointLines& lines : lines_) lines.pipeline->Flush();
      }) {
  const auto credentials = std::make_shared<ClientCredentials>(options_.tls);
  for (const std::string& endpoint : options_.endpoints) {
    const auto make = [this, endpoint, credentials] {
      return MakeClientChannel(endpoint, ConnectTimeout(options_.attempt_timeout), credentials->Read());
    };
    auto channel = std::make_unique<EndpointChannel>(endpoint, make, kChannelLifetimeMin, !options_.tls.cacert.empty());
    std::unique_ptr<Pipeline> pipeline = MakePipeline(*channel);
    lines_.push_back({.channel = std::move(channel), .pipeline = std::move(pipeline)});
  }
  loop_.Start();
}

std::unique_ptr<Pipeline> ClientCore::MakePipeline(EndpointChannel& channel) {
  return std::make_unique<Pipeline>(channel, *loop_.queue(), loop_.clock(),
                                    [this, endpoint = lines_.size()](Time when) {
                                      loop_.At(when, [this, endpoint] { lines_[endpoint].pipeline->Expire(); });
                                    });
}

void ClientCore::Close() {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    is_closing_ = true;
    has_room_.notify_all();
    std::vector<Operation*> idle;
    for (const auto& [id, operation] : operations_) {
      operation->aborted = ClosingError();
      operation->state == Operation::State::kInFlight ? operation->Cancel() : idle.push_back(operation.get());
    }
    for (Operation* const operation : idle) EndWith(*operation, ClosingError(), work);
  }
  Do(work);
  for (const EndpointLines& lines : lines_) lines.pipeline->Close();
  AwaitAllEnded();
  CloseSession();
  AwaitAllEnded();
  for (const EndpointLines& lines : lines_) lines.pipeline->AwaitClosed();
}

void ClientCore::AwaitAllEnded() {
  std::unique_lock lock(mutex_);
  all_ended_.wait(lock, [this] { return operations_.empty() && ending_ == 0 && waiting_for_room_ == 0; });
}

// ---- Letting requests in ----

uint64_t ClientCore::Submit(OperationPtr owned, const CallOptions& call) {
  const Duration timeout = std::clamp(call.timeout.value_or(options_.timeout), Duration::zero(), kTimeoutMax);
  const Time deadline = loop_.Now() + timeout;
  Work work;
  std::unique_lock lock(mutex_);
  if (options_.wait_for_room && !HasRoomFor(*owned) && !IsCallbackThread()) {
    ++waiting_for_room_;
    has_room_.wait_for(lock, call.stop, timeout, [&] { return is_closing_ || HasRoomFor(*owned); });
    --waiting_for_room_;
  }
  const std::optional<AttemptError> refusal = WhyNotAdmit(*owned, call);
  Operation& operation = Add(std::move(owned));
  operation.deadline = deadline;
  const uint64_t id = operation.id;
  refusal.has_value() ? EndWith(operation, *refusal, work) : Begin(operation, work);
  lock.unlock();
  Do(work);
  // Only now, because an attempt cannot be abandoned before it has been begun.
  if (call.stop.stop_possible() && !refusal.has_value()) CancelUpon(call.stop, id);
  return id;
}

bool ClientCore::HasRoomFor(const Operation& operation) const {
  return pending_bytes_ == 0 || pending_bytes_ + operation.bytes + kOverheadBytes <= options_.pending_bytes_max;
}

std::optional<AttemptError> ClientCore::WhyNotAdmit(const Operation& operation, const CallOptions& call) const {
  if (is_closing_) return ClosingError();
  if (call.stop.stop_requested()) return CancelledError();
  // gRPC would refuse it without saying whether it was carried out.
  if (operation.bytes > kRequestBytesMax) {
    return LocalError(absl::StatusCode::kInvalidArgument,
                      StrCat("the request has ", operation.bytes, " bytes; the limit is ", kRequestBytesMax,
                             ", and a value may have at most 1.5 MiB"));
  }
  if (HasRoomFor(operation)) return std::nullopt;
  return LocalError(absl::StatusCode::kResourceExhausted,
                    StrCat("requests of ", pending_bytes_, " bytes are in flight, and pending_bytes_max is ",
                           options_.pending_bytes_max));
}

Operation& ClientCore::Add(OperationPtr owned) {
  Operation& operation = *owned;
  operation.id = next_id_++;
  operation.deadline = loop_.Now() + options_.timeout;
  pending_bytes_ += operation.bytes + kOverheadBytes;
  operations_.emplace(operation.id, std::move(owned));
  return operation;
}

Operation* ClientCore::Find(uint64_t id) const {
  const auto found = operations_.find(id);
  return found == operations_.end() ? nullptr : found->second.get();
}

// ---- Calling them off ----

void ClientCore::CancelUpon(const std::stop_token& stop, uint64_t id) {
  const std::lock_guard lock(mutex_);
  if (Operation* const operation = Find(id)) operation->on_stop.emplace(stop, [this, id] { Cancel(id); });
}

void ClientCore::Cancel(uint64_t id) {
  if (!IsForked()) loop_.At(loop_.Now(), [this, id] { OnCancelled(id); });
}

void ClientCore::OnCancelled(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    if (Operation* const operation = Find(id)) Abort(*operation, CancelledError(), work);
  }
  Do(work);
}

void ClientCore::Abort(Operation& operation, AttemptError error, Work& work) {
  if (operation.state != Operation::State::kInFlight) return EndWith(operation, error, work);
  operation.aborted = std::move(error);
  work.abandon.push_back(operation.id);
}

void ClientCore::Abandon(uint64_t id) {
  std::unique_lock lock(mutex_);
  Operation* const operation = Find(id);
  lock.unlock();
  // Attempts end only on this thread, so this one is still under way.
  if (operation != nullptr) operation->Abandon(lines_[operation->endpoint]);
}

// ---- Outside the lock ----

void ClientCore::Do(Work& work) {
  for (Operation* const operation : work.send) operation->Send(lines_[operation->endpoint], loop_);
  if (work.end.empty() && work.abandon.empty()) return;
  if (!loop_.IsOwnThread()) {
    work.send.clear();
    loop_.At(loop_.Now(), [this, rest = std::make_shared<Work>(std::move(work))] { Do(*rest); });
    return;
  }
  for (const uint64_t id : work.abandon) Abandon(id);
  for (auto& ended : work.end) {
    RunCallback([&] { ended.first->End(ended.second, *seen_); });
    // What the callback has captured may use the client as it goes, so no lock may be held.
    ended.first.reset();
  }
  const std::lock_guard lock(mutex_);
  ending_ -= work.end.size();
  if (is_closing_) all_ended_.notify_all();
}

void ClientCore::RunCallback(absl::FunctionRef<void()> callback) const {
  try {
    callback();
  } catch (const std::exception& thrown) {
    Report(absl::UnknownError(StrCat("a callback has thrown: ", thrown.what())));
  } catch (...) {
    Report(absl::UnknownError("a callback has thrown"));
  }
}

void ClientCore::Report(const Status& error) const {
  try {
    if (options_.on_error != nullptr) return options_.on_error(CallStatus(error));
  } catch (...) {
    // It is printed instead.
  }
  std::cerr << StrCat("decree: ", error.message(), "\n");
}

}  // namespace decree::rpc
