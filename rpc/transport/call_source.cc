#include "rpc/transport/call_source.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace decree::rpc {
namespace {

// How many calls are awaited at a time, so that a burst need not wait for a request for each one.
constexpr int kAwaited = 128;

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
  const bool reads_early = front_.has_thread() && method != nullptr && ExpectsSmallRequest(wire.caller());
  auto call = std::make_unique<ServerCall>(front_, std::move(arrived), method, reads_early);
  if (reads_early) wire.ReadEarly();
  front_.Report([this, call = std::move(call)]() mutable {
    front_.loop().ExpectTag();  // until the call is gone
    receive_(std::move(call));
  });
}

void CallSource::NoteRequest(const std::string& caller, size_t bytes) {
  const size_t hash = std::hash<std::string>()(caller);
  RecentSize& recent = recent_sizes_[hash % recent_sizes_.size()];
  const size_t before = recent.caller_hash == hash ? recent.bytes : 0;
  recent = {.caller_hash = hash, .bytes = std::max(bytes, before - before / 4)};
}

bool CallSource::ExpectsSmallRequest(const std::string& caller) const {
  const size_t hash = std::hash<std::string>()(caller);
  const RecentSize& recent = recent_sizes_[hash % recent_sizes_.size()];
  return recent.caller_hash == hash && recent.bytes <= GrpcCall::kSmallBytes;
}

}  // namespace decree::rpc
