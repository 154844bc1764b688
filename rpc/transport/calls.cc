#include "rpc/transport/calls.h"

#include <algorithm>
#include <utility>

#include "paxos/base/rare_case.h"
#include "paxos/base/status.h"
#include "rpc/common/failure.h"
#include "rpc/common/printable.h"

namespace decree::rpc {
namespace {

// New calls wait while a front thread has this many tasks to run. Calls that are served, but whose responses it has yet
// to send, would otherwise fill the port's limit on calls.
constexpr size_t kFrontBacklogMax = 512;
// What gRPC holds of an unread request, at most. The queue then takes 32 MiB of its quota.
constexpr size_t kUnreadBytesMax = 64 << 10;
constexpr size_t kBytesPerWeight = 4 << 10;
// No call waits longer, whatever its deadline.
constexpr Duration kTimeoutMax = Seconds(60);
// A call that is rejected after a shorter wait is no sign of overload.
constexpr Duration kLongWait = Milliseconds(50);
constexpr Duration kOverloadedFor = Seconds(10);
// The part of an unknown method's path that is quoted.
constexpr size_t kMethodBytesMax = 128;

// A call that is only told why it is not served.
class Refusal final : public ServerCall::Handler {
 public:
  static void Tell(std::unique_ptr<ServerCall> call, const Failure& why) {
    ServerCall& refused = *call;
    refused.Begin(std::make_shared<Refusal>(std::move(call)));
    refused.Fail(why);
  }
  explicit Refusal(std::unique_ptr<ServerCall> call) : call_(std::move(call)) {}

 private:
  void OnMessage() override {}
  void OnHalfClosed() override {}
  void OnWritten() override {}
  void OnGone() override {}

  const std::unique_ptr<ServerCall> call_;
};

}  // namespace

Calls::Calls(EventLoop& loop, Callers& callers, const CallQueue::Limits& queue, std::string purpose,
             std::string unavailable)
    : loop_(loop),
      callers_(callers),
      purpose_(std::move(purpose)),
      unavailable_(std::move(unavailable)),
      queue_(loop, queue,
             {.is_congested = [this] { return IsCongested(); },
              .is_saturated =
                  [this](const std::string& caller) { return callers_.IsSaturated(caller, loop_.RoughlyNow()); }}) {}

void Calls::AddFront(std::unique_ptr<Front> front) {
  sources_.push_back(std::make_unique<CallSource>(*front, service_, methods_, receive_));
  fronts_.push_back(std::move(front));
}

void Calls::Open() {
  for (const std::unique_ptr<CallSource>& source : sources_) source->Open();
}

bool Calls::IsCongested() const {
  return std::ranges::any_of(fronts_, [](const auto& front) { return front->backlog() > kFrontBacklogMax; });
}

void Calls::OnArrived(std::unique_ptr<ServerCall> call) {
  const bool may_wait =
      call->has_method() && call->method().access != Access::kPublic && call->method().access != Access::kPeer;
  const std::string& caller = call->caller();
  if (!may_wait || queue_.TryStart(caller)) return Start(std::move(call), kTimeNever);
  RARE_CASE("a call waits in the queue before it starts");
  const Duration timeout =
      call->Deadline() == kTimeNever ? call->method().default_timeout : call->Deadline() - call->arrived_at();
  // The rest of its time is for serving it.
  const Time due = call->arrived_at() + std::min(timeout, kTimeoutMax) / 5 * 4;
  const size_t weight = 1 + std::min(callers_.ExpectedBytesOf(caller), kUnreadBytesMax) / kBytesPerWeight;
  queue_.Add(caller, due, weight, [this, call = std::move(call), due]() mutable { Start(std::move(call), due); });
}

void Calls::Start(std::unique_ptr<ServerCall> call, Time due) {
  call->SetConnection(callers_.Find(call->caller()));
  const Status let_in = callers_.LetIn(*call->connection(), loop_.RoughlyNow());
  if (call->is_gone()) return;
  if (!let_in.ok()) {
    ++rejected_;
    return Refusal::Tell(std::move(call), AskAnother(std::string(let_in.message())));
  }
  if (call->HasExpiredCertificate()) {
    LOG_EVERY_T(WARNING, 10) << "closing a connection whose certificate has expired: from=" << call->caller();
    call->connection()->CutOff();
    return Refusal::Tell(std::move(call), AskAnother("the client certificate has expired; renew it"));
  }
  if (!call->has_method()) {
    if (!unavailable_.empty()) return Refusal::Tell(std::move(call), AskAnother(unavailable_));
    const std::string why =
        StrCat(Printable(call->path(), kMethodBytesMax), " is not a method of this port; ", purpose_);
    return Refusal::Tell(std::move(call), NotExecuted(absl::StatusCode::kUnimplemented, why));
  }
  if (call->is_ending() || loop_.RoughlyNow() >= due) {
    ++rejected_;
    if (due != kTimeNever && due - call->arrived_at() >= kLongWait && !call->is_ending())
      overloaded_until_ = loop_.RoughlyNow() + kOverloadedFor;
    const std::string why = "the node is too busy to start this request before its deadline";
    // etcd's clients reopen a stream only after UNAVAILABLE.
    const Failure failure = call->method().is_long_lived ? AskAnother(why) : Overloaded(why);
    return Refusal::Tell(std::move(call), failure);
  }
  const Method& method = call->method();
  VLOG(2) << "call: method=" << method.label() << " access=" << NameOf(method.access)
          << " from=" << call->connection()->address() << " user=" << Printable(call->Identity().user, kNameBytesMax);
  method.receive(std::move(call));
}

}  // namespace decree::rpc
