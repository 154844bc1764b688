#pragma once
// The real key-value service (rpc/service) in a simulated process: admission, the write queue, forwarding, sessions and
// waiting for freshness. Only its threads and its gRPC streams are simulated.
//
// Call it only from an input of its node. When the process dies, no response is sent any more.

#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "rpc/service/coordination.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::sim {

class SimNode;
struct World;

// How a client sends a request.
struct CallOptions {
  uint32_t client = 0;
  Duration timeout;
  bool is_pipelined = false;
  std::function<bool()> is_cancelled = [] { return false; };
  std::string user = {};  // as in a certificate; empty for the system
};

// Whether the nodes treat this client like one of etcd's.
inline bool NeverRetries(uint32_t client) { return client % 3 == 0; }

class SimService final : private rpc::Executor, private rpc::ForwardTransport {
 public:
  // `failure` is null on success.
  template <typename Response>
  using OnResponse = std::function<void(const rpc::Failure* failure, const Response& response)>;
  using OnForwardAnswer = std::function<void(v1::ForwardAnswer)>;

  // All references must outlive the service, except that `node` may be destroyed after `Stop`.
  SimService(World& world, SimNode& host, paxos::Node& node, kv::StateMachine& machine, Random random);
  // The process dies.
  void Stop();

  // One iteration of the event loop: `BeginIteration`, inputs, `BeforeTurn`, the node's turn, `AfterTurn`.
  void BeginIteration() { scheduler_.BeginIteration(); }
  void BeforeTurn();
  void AfterTurn();
  Time NextDeadline() { return scheduler_.timers().NextDeadline(); }

  template <typename Request, typename Response>
  void Serve(Request request, CallOptions options, OnResponse<Response> respond) {
    auto call =
        std::make_shared<Call<Request, Response>>(*this, std::move(request), std::move(options), std::move(respond));
    if constexpr (std::is_same_v<Request, v1::RenewLeasesRequest>) {
      coordination_->leases.Serve(rpc::RenewCall(std::move(call)));
    } else {
      kv_->Serve(rpc::CallPtr<Request, Response>(std::move(call)));
    }
  }
  rpc::Coordination& coordination() { return *coordination_; }
  rpc::AccessControl& access() { return kv_->access(); }
  rpc::CallerIdentity IdentityOf(const std::string& user) const;
  // For the calls of a stream.
  rpc::AnyCallPtr DetachedCallerOf(uint32_t client);
  // Serves a write as if node `from` had forwarded it.
  void ServeForwarded(paxos::NodeId from, v1::ForwardedWrite write, OnForwardAnswer respond);

 private:
  template <typename Request, typename Response>
  class Call;
  class ForwardSource;
  struct Link;
  using LinkPtr = std::shared_ptr<Link>;

  void Run(std::function<void()> work, std::function<void()> done) override;
  bool IsConnected(paxos::NodeId node) const override { return links_.contains(node); }
  bool Send(paxos::NodeId node, v1::ForwardedWrite write) override;
  // Carries a message along the link, from this process to the other end.
  void Transmit(const LinkPtr& link, bool is_response, std::function<void(SimService&)> deliver);
  // Closes the links that have failed, and opens those that are missing.
  void CheckLinks();
  const SimNode* FindReachable(paxos::NodeId node) const;
  void FlushForwardAnswers();
  std::shared_ptr<rpc::Budget::Holder> TakerOf(const std::string& client);

  World& world_;
  SimNode& host_;
  paxos::Node& node_;
  Random random_;
  bool is_stopped_ = false;
  rpc::Scheduler scheduler_;
  rpc::Admission admission_;
  rpc::Admission forwarded_;
  rpc::Budget answers_;
  std::map<std::string, std::shared_ptr<rpc::Budget::Holder>> takers_;  // by client
  rpc::Forwarder forwarder_;
  std::map<paxos::NodeId, LinkPtr> links_;  // that this process believes to be open
  rpc::Timer link_timer_;
  std::vector<std::shared_ptr<ForwardSource>> answered_;
  std::vector<std::function<void()>> work_done_;
  rpc::Timer work_timer_;
  std::optional<rpc::KvService> kv_;
  std::optional<rpc::Coordination> coordination_;
};

template <typename Request, typename Response>
class SimService::Call final : public rpc::Call<Request, Response> {
 public:
  Call(SimService& service, Request request, CallOptions options, OnResponse<Response> respond)
      : service_(service),
        options_(std::move(options)),
        caller_(StrCat("ipv4:10.0.0.", options_.client, ":1000")),
        respond_(std::move(respond)) {
    const std::string client = rpc::ClientOf(caller_);
    this->Enter(
        service.admission_.Enter(service.admission_.Find(client), rpc::Admission::BytesOf(request.ByteSizeLong())));
    this->request_ = std::move(request);
    this->taker_ = service.TakerOf(client);
  }
  ~Call() override {
    CHECK(has_ended_ || service_.is_stopped_ || std::uncaught_exceptions() > 0)
        << "a call was dropped without a response";
  }

  bool IsGone() const override { return options_.is_cancelled(); }
  const std::string& caller() const override { return caller_; }
  rpc::Origin origin() const override { return rpc::OriginOf(caller_); }
  rpc::CallerIdentity Identity() const override {
    rpc::CallerIdentity identity = service_.IdentityOf(options_.user);
    identity.never_retries = NeverRetries(options_.client);
    // Such clients have no read tokens.
    if constexpr (requires { this->request_.freshness(); }) identity.never_retries &= !this->request_.has_freshness();
    return identity;
  }
  std::optional<Duration> WaitInStream() const override {
    return options_.is_pipelined ? std::optional(Duration::zero()) : std::nullopt;
  }
  Duration TimeLeft() const override { return options_.timeout; }
  void Finish() override { End(nullptr); }
  void Fail(const rpc::Failure& failure) override { End(&failure); }

 private:
  void End(const rpc::Failure* failure) {
    CHECK(!std::exchange(has_ended_, true)) << "a call has two responses";
    this->LeavePlace();
    if (!service_.is_stopped_) respond_(failure, this->response_);
  }

  const SimService& service_;
  const CallOptions options_;
  const std::string caller_;
  const OnResponse<Response> respond_;
  bool has_ended_ = false;
};

}  // namespace decree::sim
