#include "tests/sim/sim_service.h"

#include <algorithm>

#include "tests/sim/sim_node.h"

namespace decree::sim {

using paxos::NodeId;

// A stream for forwarded writes between two processes. Each direction delivers in order until it loses a message, and
// nothing after that.
struct SimService::Link {
  struct Direction {
    NodeId to;
    uint64_t to_life = 0;
    Instant last_arrival;
    bool is_broken = false;
  };
  Direction requests;
  Direction responses;
};

class SimService::ForwardSource final : public rpc::ForwardedCall::Source,
                                        public std::enable_shared_from_this<ForwardSource> {
 public:
  ForwardSource(SimService& service, NodeId from, OnForwardAnswer respond)
      : service_(service), from_(from), respond_(std::move(respond)) {}

  NodeId from() const override { return from_; }
  v1::ForwardAnswer* AddAnswer(uint64_t number, size_t /*bytes*/) override {
    CHECK(!answer_.has_value()) << "a forwarded write has two responses";
    service_.answered_.push_back(shared_from_this());
    answer_.emplace().set_number(number);
    return &*answer_;
  }
  void Flush() { respond_(*answer_); }

 private:
  SimService& service_;
  const NodeId from_;
  const OnForwardAnswer respond_;
  std::optional<v1::ForwardAnswer> answer_;
};

SimService::SimService(World& world, SimNode& host, paxos::Node& node, kv::StateMachine& machine, Random random)
    : world_(world),
      host_(host),
      node_(node),
      random_(random),
      scheduler_(host.clock()),
      admission_(scheduler_, {.requests_max = world.swarm.requests_max}),
      forwarded_(scheduler_, {.requests_max = world.swarm.requests_max}),
      answers_(scheduler_, {}),
      forwarder_(scheduler_, *this),
      link_timer_(scheduler_.timers(), [this] { CheckLinks(); }),
      work_timer_(scheduler_.timers(), [this] {
        for (const std::function<void()>& done : std::exchange(work_done_, {})) done();
      }) {
  kv_.emplace(scheduler_, node, machine, forwarder_,
              rpc::KvService::Resources{.admission = admission_,
                                        .forwarded = forwarded_,
                                        .lookups = *this,
                                        .scans = *this,
                                        .queue_delay = world.swarm.queue_delay});
  // A small ring sends watchers to the history.
  const size_t ring_bytes = host.id().value() % 2 == 0 ? 2 << 10 : 1 << 20;
  coordination_.emplace(scheduler_, node, machine, *kv_, static_cast<rpc::Executor&>(*this),
                        rpc::WatchLimits{.progress_every = Milliseconds(500), .ring_bytes = ring_bytes});
  link_timer_.Set(scheduler_.Now());
}

void SimService::Stop() {
  is_stopped_ = true;
  answers_.Close();
  work_done_.clear();
  coordination_.reset();
  kv_.reset();
}

void SimService::BeforeTurn() {
  scheduler_.timers().RunDue(scheduler_.Now());
  kv_->BeforeTurn();
  FlushForwardAnswers();
}

void SimService::AfterTurn() {
  kv_->AfterTurn();
  coordination_->AfterTurn();
  FlushForwardAnswers();
}

std::shared_ptr<rpc::Budget::Holder> SimService::TakerOf(const std::string& client) {
  std::shared_ptr<rpc::Budget::Holder>& taker = takers_[client];
  if (taker == nullptr) taker = std::make_shared<rpc::Budget::Holder>(answers_, client, [client] { return client; });
  return taker;
}

rpc::CallerIdentity SimService::IdentityOf(const std::string& user) const {
  return {.user = user, .token = "", .is_system = user.empty() && world_.has_users};
}

rpc::AnyCallPtr SimService::DetachedCallerOf(uint32_t client) {
  const std::string address = StrCat("ipv4:10.0.0.", client, ":1000");
  rpc::CallerIdentity identity = IdentityOf("");
  identity.never_retries = NeverRetries(client);
  return std::make_shared<rpc::DetachedCaller>(address, identity, TakerOf(rpc::ClientOf(address)));
}

void SimService::Run(std::function<void()> work, std::function<void()> done) {
  work();
  work_done_.push_back(std::move(done));
  if (!work_timer_.is_set()) work_timer_.Set(scheduler_.Now() + random_.Between(Duration(1), Milliseconds(5)));
}

// ---- Forwarding ----

void SimService::ServeForwarded(NodeId from, v1::ForwardedWrite write, OnForwardAnswer respond) {
  kv_->OnForwarded(rpc::ForwardedCall(std::make_shared<ForwardSource>(*this, from, std::move(respond)), write));
}

void SimService::FlushForwardAnswers() {
  for (const std::shared_ptr<ForwardSource>& source : std::exchange(answered_, {})) source->Flush();
}

bool SimService::Send(NodeId node, v1::ForwardedWrite write) {
  if (!IsConnected(node)) return false;
  world_.trace.Count("write forwarded");
  const LinkPtr link = links_.at(node);
  Transmit(link, /*is_response=*/false, [link, write = std::move(write)](SimService& leader) {
    leader.ServeForwarded(link->responses.to, write, [link, &leader](v1::ForwardAnswer answer) {
      leader.Transmit(link, /*is_response=*/true, [link, answer = std::move(answer)](SimService& follower) {
        const auto open = follower.links_.find(link->requests.to);
        if (open == follower.links_.end() || open->second != link) return;
        v1::ForwardAnswers answers;
        *answers.add_answers() = answer;
        follower.forwarder_.OnAnswers(link->requests.to, answers);
      });
    });
  });
  return true;
}

void SimService::Transmit(const LinkPtr& link, bool is_response, std::function<void(SimService&)> deliver) {
  Link::Direction& direction = is_response ? link->responses : link->requests;
  const Instant sent = world_.queue.now() + host_.clock().spent();
  direction.last_arrival = std::max(direction.last_arrival, sent + world_.network->DrawDelay());
  // TCP repairs most losses.
  const bool is_lost = world_.network->DrawLoss() && random_.Chance(0.2);
  world_.queue.At(direction.last_arrival,
                  [&world = world_, link, &direction, from = host_.id(), is_lost, deliver = std::move(deliver)] {
                    SimNode& target = *world.find_node(direction.to);
                    direction.is_broken |= is_lost || world.network->IsCut(from, direction.to) || !target.IsUp() ||
                                           target.life() != direction.to_life;
                    if (!direction.is_broken)
                      target.Do([&target, deliver](paxos::Node&) { deliver(target.service()); });
                  });
}

const SimNode* SimService::FindReachable(NodeId node) const {
  const SimNode* const peer = world_.find_node(node);
  const bool is_cut = world_.network->IsCut(host_.id(), node) || world_.network->IsCut(node, host_.id());
  return peer != nullptr && peer->IsUp() && !is_cut ? peer : nullptr;
}

void SimService::CheckLinks() {
  link_timer_.Set(scheduler_.Now() + random_.Between(Milliseconds(20), Milliseconds(250)));
  for (const auto& [node, link] : std::map(links_)) {
    const SimNode* const peer = FindReachable(node);
    const bool has_failed = peer == nullptr || peer->life() != link->requests.to_life || link->requests.is_broken ||
                            link->responses.is_broken;
    // A failure takes a while to notice. Requests that are on their way may still arrive afterwards.
    if (!has_failed || random_.Chance(0.3)) continue;
    world_.trace.Count("forward stream broke");
    links_.erase(node);
    forwarder_.OnBroken(node);
  }
  for (const paxos::Member& member : node_.replica().configuration().members) {
    const SimNode* const peer = FindReachable(member.id);
    if (peer == nullptr || peer == &host_ || IsConnected(member.id)) continue;
    links_[member.id] = std::make_shared<Link>(Link{.requests = {.to = member.id, .to_life = peer->life()},
                                                    .responses = {.to = host_.id(), .to_life = host_.life()}});
  }
}

}  // namespace decree::sim
