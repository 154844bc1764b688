#pragma once
// A client that watches a prefix, reads slowly at times, and moves from node to node. It compares each update with the
// model: no event may be lost, repeated, reordered or separated from its revision.

#include <cstdint>
#include <memory>
#include <string>

#include "tests/sim/sim_client.h"
#include "tests/sim/sim_node.h"

namespace decree::sim {

class SimWatcher {
 public:
  SimWatcher(World& world, const Nodes& nodes, std::string prefix, Random random, std::string user = "")
      : world_(world),
        nodes_(nodes),
        prefix_(std::move(prefix)),
        user_(std::move(user)),
        random_(random),
        wants_previous_(random_.Chance(0.5)) {}

  // Acts now and then, until `Stop`.
  void Step();
  void Stop();
  // It has had all events up to this revision.
  uint64_t revision() const { return revision_; }

 private:
  // One stream. It lives as long as the watcher, because a session may outlive the client's interest.
  struct Connection final : rpc::WatchSink {
    Connection(SimWatcher& owner, SimNode& at) : watcher(owner), node(at) {}
    bool IsReady() override { return watcher.current_ == this && !watcher.is_stalled_; }
    void Deliver(const rpc::WatchUpdate& update) override;
    void Abort(const rpc::Failure& /*failure*/) override {}

    SimWatcher& watcher;
    SimNode& node;
    std::weak_ptr<rpc::WatchSession> session;
  };

  void Reconnect();
  void CallSession(void (rpc::WatchSession::*action)());
  void Check(const rpc::WatchUpdate& update);

  World& world_;
  const Nodes& nodes_;
  const std::string prefix_;
  const std::string user_;  // empty for the system
  Random random_;
  const bool wants_previous_;
  std::list<Connection> connections_;
  Connection* current_ = nullptr;
  uint64_t revision_ = 0;
  bool is_stalled_ = false;
  bool is_stopped_ = false;
};

}  // namespace decree::sim
