#include "rpc/transport/call_source.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace decree::rpc {
namespace {

// How many calls are awaited at a time, so that a burst need not wait for a request for each one.
constexpr int kAwaited = 128;
constexpr size_t kCreditPerRequest = 2;
constexpr size_t kCreditMax = 64;

}  // namespace

void CallSource::Open() {
  front_.loop().ExpectTag();
  front_.Run([this] {
    for (; awaited_ < kAwaited; ++awaited_) GrpcCall::Await(*this, service_);
  });
}

void CallSource::OnShutdown() {
  if (--awaited_ == 0) front_.Report([&loop = front_.loop()] { loop.EndExpected(); });
}

void CallSource::OnArrived(std::unique_ptr<GrpcCall> arrived) {
  GrpcCall::Await(*this, service_);
  GrpcCall& wire = *arrived;
  const Method* const method = methods_.Find(wire.path());
  Credit* const credit = front_.has_thread() && method != nullptr ? &CreditOf(wire.caller()) : nullptr;
  const bool reads_early = credit != nullptr && credit->reads > 0;
  if (reads_early) --credit->reads;
  auto call = std::make_unique<ServerCall>(front_, std::move(arrived), method, reads_early);
  if (reads_early) wire.ReadEarly();
  front_.Report([this, call = std::move(call)]() mutable {
    front_.loop().ExpectTag();  // until the call is gone
    receive_(std::move(call));
  });
}

void CallSource::NoteRequest(const std::string& caller, size_t bytes) {
  size_t& reads = CreditOf(caller).reads;
  reads = bytes <= GrpcCall::kSmallBytes ? std::min(reads + kCreditPerRequest, kCreditMax) : 0;
}

CallSource::Credit& CallSource::CreditOf(const std::string& caller) {
  const size_t hash = std::hash<std::string>()(caller);
  Credit& credit = credits_[hash % credits_.size()];
  if (credit.caller_hash != hash) credit = {.caller_hash = hash};
  return credit;
}

}  // namespace decree::rpc
