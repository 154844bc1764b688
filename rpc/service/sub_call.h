#pragma once
// Requests that the node makes of its own services on behalf of a client: to serve another protocol, or as one step of
// a longer operation.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "rpc/service/call.h"

namespace decree::rpc {

using OnFailure = std::function<void(const Failure&)>;

// Shares the identity, deadline, admission and response memory of its parent. Its writes wait in order and are not
// shed.
template <typename Request, typename Response>
class SubCall final : public Call<Request, Response> {
 public:
  // Without `on_failure`, a failure ends the parent.
  SubCall(AnyCallPtr parent, Request request, std::function<void(Response&)> on_response, OnFailure on_failure)
      : parent_(std::move(parent)), on_response_(std::move(on_response)), on_failure_(std::move(on_failure)) {
    this->request_ = std::move(request);
    this->taker_ = parent_->shared_taker();
    this->trace_ = parent_->trace();
  }

  bool IsGone() const override { return parent_->IsGone(); }
  const std::string& caller() const override { return parent_->caller(); }
  Origin origin() const override { return parent_->origin(); }
  CallerIdentity Identity() const override { return parent_->Identity(); }
  std::optional<Duration> WaitInStream() const override { return Duration::zero(); }
  Duration TimeLeft() const override { return parent_->TimeLeft(); }
  bool has_place() const override { return parent_->has_place(); }
  void Weigh(size_t extra_bytes) override { parent_->Weigh(extra_bytes); }

  void Finish() override {
    Release();
    on_response_(this->response_);
  }
  void Fail(const Failure& failure) override {
    Release();
    on_failure_ != nullptr ? on_failure_(failure) : parent_->Fail(failure);
  }

 private:
  void Release() {
    this->Hold({});
    parent_->trace() = this->trace_;
  }

  const AnyCallPtr parent_;
  const std::function<void(Response&)> on_response_;
  const OnFailure on_failure_;
};

template <typename Response, typename Request>
CallPtr<Request, Response> MakeSubCall(AnyCallPtr parent, Request request, std::function<void(Response&)> on_response,
                                       OnFailure on_failure = nullptr) {
  return std::make_shared<SubCall<Request, Response>>(std::move(parent), std::move(request), std::move(on_response),
                                                      std::move(on_failure));
}

// The parent for sub-calls that must complete even if their client has gone. They bypass admission, so the code that
// makes them must bound their number, and must handle their failures.
class DetachedCaller final : public CallBase {
 public:
  DetachedCaller(std::string address, CallerIdentity identity, std::shared_ptr<Budget::Holder> taker)
      : address_(std::move(address)), origin_(OriginOf(address_)), identity_(std::move(identity)) {
    taker_ = std::move(taker);
  }

  bool IsGone() const override { return false; }
  const std::string& caller() const override { return address_; }
  Origin origin() const override { return origin_; }
  CallerIdentity Identity() const override { return identity_; }
  Duration TimeLeft() const override { return Seconds(7); }
  bool has_place() const override { return true; }
  void Finish() override { LOG(FATAL) << "a detached caller takes no response"; }
  void Fail(const Failure& failure) override { LOG(FATAL) << "unhandled failure: " << failure.text; }

 private:
  const std::string address_;
  const Origin origin_;
  const CallerIdentity identity_;
};

// The parent for a request that the node makes with its own rights, at the expense of `client`.
inline AnyCallPtr SystemCallerFor(const CallBase& client) {
  const CallerIdentity system{.is_system = true, .never_retries = client.Identity().WaitsForLeader()};
  return std::make_shared<DetachedCaller>(client.caller(), system, client.shared_taker());
}

}  // namespace decree::rpc
