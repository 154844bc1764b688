#include "rpc/client/core/resuming_stream.h"

#include <algorithm>
#include <condition_variable>
#include <random>
#include <tuple>
#include <utility>

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "rpc/client/core/client_core.h"
#include "rpc/client/errors.h"
#include "rpc/common/deadline.h"

namespace decree::rpc {

SteadyTime WaitDeadlineOf(const CallOptions& options) {
  constexpr Duration kForever = 100 * kTimeoutMax;
  return std::chrono::steady_clock::now() + std::clamp(options.timeout.value_or(kForever), Duration::zero(), kForever);
}

void SleepUntil(SteadyTime until, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_until(lock, stop, until, [] { return false; });
}

// One call. It has one operation in progress at most, which stays so when a wait times out.
class ResumingStream::Attempt {
 public:
  enum class Outcome { kResponse, kTimeout, kEnded };

  Attempt(const std::shared_ptr<grpc::Channel>& channel, const std::string& path, const std::string& request,
          const LoginToken& token)
      : request_(request), call_(grpc::GenericStub(channel).PrepareCall(&context_, path, &queue_)) {
    AddToken(token, context_);
    call_->StartCall(this);
  }

  ~Attempt() {
    context_.TryCancel();
    queue_.Shutdown();
    void* tag = nullptr;
    for (bool ok = false; queue_.Next(&tag, &ok);) continue;
  }

  Outcome Read(google::protobuf::Message& response, SteadyTime until, const std::stop_token& stop) {
    const std::stop_callback on_stop(stop, [this] { context_.TryCancel(); });
    while (true) {
      if (step_ == Step::kIdle) {
        step_ = Step::kReading;
        call_->Read(&received_, this);
      }
      void* tag = nullptr;
      bool ok = false;
      if (queue_.AsyncNext(&tag, &ok, DeadlineIn(until - std::chrono::steady_clock::now())) !=
          grpc::CompletionQueue::GOT_EVENT) {
        return Outcome::kTimeout;
      }
      const Step finished = std::exchange(step_, Step::kIdle);
      if (finished == Step::kFinishing) return Outcome::kEnded;
      if (finished == Step::kStarting && ok) {
        step_ = Step::kWriting;
        call_->WriteLast(grpc::ByteBuffer(&request_, 1), {}, this);
      } else if (finished == Step::kReading && ok) {
        status_ = grpc::SerializationTraits<google::protobuf::Message>::Deserialize(&received_, &response);
        return status_.ok() ? Outcome::kResponse : Outcome::kEnded;
      } else if (finished == Step::kReading) {
        step_ = Step::kFinishing;
        call_->Finish(&status_, this);
      }
    }
  }

  AttemptEnd end() const {
    return EndOf(status_.ok() ? grpc::Status(grpc::UNAVAILABLE, "the stream has ended") : status_, context_, false);
  }

 private:
  enum class Step { kStarting, kWriting, kIdle, kReading, kFinishing };

  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  const grpc::Slice request_;
  const std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  Step step_ = Step::kStarting;
  grpc::ByteBuffer received_;
  grpc::Status status_;
};

ResumingStream::ResumingStream(Client& client, std::string path, std::function<std::string()> make_request)
    : client_(client),
      core_(*client.core_),
      path_(std::move(path)),
      make_request_(std::move(make_request)),
      jitter_(std::random_device()()),
      endpoint_(std::random_device()() % client.options().endpoints.size()) {}

ResumingStream::~ResumingStream() {
  // The call belongs to the parent process.
  if (core_.IsForked()) std::ignore = attempt_.release();
}

Status ResumingStream::Read(google::protobuf::Message& response, SteadyTime until, const std::stop_token& stop) {
  if (core_.IsForked()) return ForkedError();
  if (IsCallbackThread()) return WouldBlockError();
  while (true) {
    if (attempt_ == nullptr) SleepUntil(std::min(retry_at_, until), stop);
    if (stop.stop_requested()) return absl::CancelledError("the wait was cancelled");
    if (attempt_ == nullptr && retry_at_ > until) break;
    if (attempt_ == nullptr) RETURN_IF_ERROR(Connect(until, stop));
    if (attempt_ == nullptr) continue;
    const Attempt::Outcome outcome = attempt_->Read(response, until, stop);
    if (outcome == Attempt::Outcome::kTimeout) break;
    if (outcome == Attempt::Outcome::kResponse) {
      failures_ = 0;
      rejected_tokens_ = 0;
      return last_error_ = OkStatus();
    }
    RETURN_IF_ERROR(OnBroken());
  }
  return absl::DeadlineExceededError(
      StrCat("the wait timed out", last_error_.ok() ? "" : "; the last error was: ", last_error_.message()));
}

Status ResumingStream::Connect(SteadyTime until, const std::stop_token& stop) {
  if (!core_.options().user.empty() && core_.Token() == nullptr) {
    // Any request logs in first.
    const Duration left = std::min<Duration>(until - std::chrono::steady_clock::now(), core_.options().timeout);
    const CallStatus status = client_.GetAuth({.timeout = left, .stop = stop}).status();
    if (core_.Token() == nullptr) {
      last_error_ = status;
      retry_at_ = std::chrono::steady_clock::now() + core_.options().backoff.base;
      return status.is_transient() ? OkStatus() : last_error_;
    }
  }
  token_ = core_.Token();
  connected_at_ = std::chrono::steady_clock::now();
  attempt_ = std::make_unique<Attempt>(core_.StubsOf(endpoint_)->channel, path_, make_request_(), token_);
  return OkStatus();
}

Status ResumingStream::OnBroken() {
  const ClientOptions& options = core_.options();
  const AttemptError error = ReadAttemptError(attempt_->end(), options.endpoints[endpoint_], Duration::zero());
  attempt_.reset();
  last_error_ = WithDetail(Status(error.code, error.text), error.detail);
  endpoint_ = (endpoint_ + 1) % options.endpoints.size();
  const auto rounds = static_cast<int>(++failures_ / options.endpoints.size());
  retry_at_ = std::chrono::steady_clock::now() + Backoff(options.backoff, rounds + 1, jitter_);
  // The client's next token may be as old as this one. A wait for a lock shows only by its age that its token was good.
  constexpr int kRejectedTokensMax = 3;
  if (std::chrono::steady_clock::now() - connected_at_ > Seconds(1)) rejected_tokens_ = 0;
  if (error.code == absl::StatusCode::kUnauthenticated && !options.user.empty() &&
      ++rejected_tokens_ <= kRejectedTokensMax) {
    core_.DropToken(token_);
    return OkStatus();
  }
  // During an upgrade, another node may know the method.
  const bool may_retry = error.is_transient || (error.code == absl::StatusCode::kUnimplemented && rounds == 0);
  return may_retry ? OkStatus() : last_error_;
}

}  // namespace decree::rpc
