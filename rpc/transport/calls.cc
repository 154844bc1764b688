#include "rpc/transport/calls.h"

#include <utility>

#include "paxos/base/status.h"
#include "rpc/common/failure.h"
#include "rpc/common/printable.h"

namespace decree::rpc {
namespace {

// How many calls are awaited at a time, so that a burst need not wait for the loop to ask for each one.
constexpr int kAwaited = 128;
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

void Calls::Open() {
  for (int i = 0; i < kAwaited; ++i) Await();
}

void Calls::OnArrived(std::unique_ptr<ServerCall> call) {
  Await();
  call->SetConnection(callers_.Find(call->caller()));
  const Status let_in = callers_.LetIn(*call->connection(), loop_.RoughlyNow());
  if (!let_in.ok()) {
    ++rejected_;
    return Refusal::Tell(std::move(call), AskAnother(std::string(let_in.message())));
  }
  const Methods::Entry* const entry = methods_.Find(call->path());
  if (entry == nullptr) {
    if (!unavailable_.empty()) return Refusal::Tell(std::move(call), AskAnother(unavailable_));
    const std::string why = StrCat(Printable(call->path(), kMethodBytesMax), " is not known here; ", purpose_);
    return Refusal::Tell(std::move(call), NotExecuted(absl::StatusCode::kUnimplemented, why));
  }
  call->SetMethod(entry->method);
  VLOG(2) << "call: method=" << entry->method.label() << " access=" << NameOf(entry->method.access)
          << " from=" << call->connection()->address() << " user=" << Printable(call->Identity().user, kNameBytesMax);
  entry->receive(std::move(call));
}

}  // namespace decree::rpc
