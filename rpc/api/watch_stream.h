#pragma once
// What the watch streams of all protocols share: flow control between a `WatchSession` and the wire.
//
// Not thread-safe.

#include <memory>
#include <optional>
#include <utility>

#include "rpc/api/api_parts.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

// Two range bounds, or a lock's name and value.
inline constexpr size_t kStreamRequestBytesMax = 16 << 10;

// `KeyValue` is the message of either protocol.
template <typename KeyValue>
void FillFromChange(const kv::RecordedChange& change, KeyValue& kv) {
  const kv::KeyCounters& counters = change.record.counters;
  kv.set_key(change.key);
  kv.set_value(change.record.value);
  kv.set_create_revision(counters.create_revision);
  kv.set_mod_revision(counters.modified.main);
  kv.set_version(counters.version);
  kv.set_lease(counters.lease);
}

template <typename In, typename Out>
class WatchStream : public Stream<In, Out>, private WatchSink {
 protected:
  WatchStream(const ApiParts& parts, std::unique_ptr<ServerCall> wire)
      : Stream<In, Out>(parts.event_streams, std::move(wire)),
        watches_(parts.coordination.watches),
        access_(parts.kv.access()) {}

  virtual bool NeedsQuorum() const = 0;
  // Nothing unless the request creates a watch.
  virtual std::optional<kv::KeyRange> RangeToWatch(const In& request) const = 0;
  virtual void OnRequest(const In& request) = 0;
  // Returns false if it has removed the watch, so that no further fragment follows.
  virtual bool OnUpdate(const WatchUpdate& update) = 0;

  bool IsReady() override {
    // Events gather up to this size while no write is in progress, and then share one.
    constexpr size_t kWriteBytes = 32 << 10;
    if (this->has_ended() || this->wire().is_writing()) return false;
    return (!this->has_unsent() || this->taker().held() < kWriteBytes) && HasOrAwaitsCapacity();
  }
  void OnClosed() override {
    if (session_ != nullptr) session_->Close();
  }

  // Serves the waiting request and sends events, as far as there is capacity.
  void Resume() {
    if (this->has_ended() || session_ == nullptr) return;
    // Clients join consecutive fragments, so no other response may come between them.
    if (request_.has_value() && !is_in_revision_ && HasOrAwaitsCapacity()) {
      OnRequest(*std::exchange(request_, std::nullopt));
      this->Read();
    }
    session_->Pump();
  }

  WatchSession& session() { return *session_; }

 private:
  void OnMessage() final {
    In request;
    if (!this->Take(request)) return;
    if (session_ == nullptr) {
      if (const std::optional<Failure> obstacle = watches_.FindObstacle(NeedsQuorum())) return this->Fail(*obstacle);
      session_ = watches_.Open(this->wire().connection()->client(), this->wire().Identity(), NeedsQuorum(), *this);
    }
    const std::optional<kv::KeyRange> range = access_.is_enabled() ? RangeToWatch(request) : std::nullopt;
    const auto serve = [this, self = this->shared_from_this(), request](const std::optional<Failure>& failure) {
      if (failure.has_value()) return this->Fail(*failure);
      request_ = request;
      Resume();
    };
    // This node may not have applied the grant yet.
    const bool is_denied = range.has_value() && access_.FindDenial(this->wire().Identity(), NeedsRead(*range));
    is_denied ? access_.Refresh(Seconds(5), serve) : serve(std::nullopt);
  }

  void OnHalfClosed() final {
    if (session_ == nullptr) StreamBase::OnHalfClosed();
  }
  void OnDrained() final { Resume(); }
  void Deliver(const WatchUpdate& update) final { is_in_revision_ = OnUpdate(update) && update.is_fragment; }
  void Abort(const Failure& failure) final { this->Fail(failure); }

  bool HasOrAwaitsCapacity() {
    if (this->HasCapacity()) return true;
    if (std::exchange(awaits_capacity_, true)) return false;
    this->AwaitCapacity([this] {
      awaits_capacity_ = false;
      Resume();
    });
    return false;
  }

  WatchService& watches_;
  AccessControl& access_;
  std::shared_ptr<WatchSession> session_;
  std::optional<In> request_;
  bool is_in_revision_ = false;
  bool awaits_capacity_ = false;
};

}  // namespace decree::rpc
