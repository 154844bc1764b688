#pragma once
// A node in memory that serves clients by a real port, in the loop and thread of those who call it.

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/grpc_status.h"
#include "rpc/peer/forward_links.h"
#include "rpc/server/client_services.h"
#include "rpc/transport/port.h"
#include "tests/support/core_fixture.h"
#include "tests/support/log_in_memory.h"
#include "tests/support/manual_env.h"
#include "tests/support/simulated_file_system.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {

// Keeps what is sent to peers, who do not exist.
class KeptMessages final : public paxos::Transport {
 public:
  void Send(paxos::Envelope envelope) override { sent.push_back(std::move(envelope)); }
  std::vector<paxos::Envelope> sent;
};

class ServedNode {
 public:
  // Node 1 of so many. Alone, it leads as soon as it is turned for a while.
  explicit ServedNode(uint32_t members, const Admission::Limits& limits = {}, const paxos::Options& core = {},
                      bool must_jump = false)
      : admission_(loop_, limits), log_(1, paxos::Voters(members)) {
    EXPECT_TRUE(port_.Bind().ok());
    EXPECT_TRUE(port_.Serve().ok());
    OpenMachine();
    auto node = paxos::Node::Start(core, log_, *machine_, transport_, clock_, own_.self.life, 1);
    CHECK(node.ok()) << node.status();
    node_ = *std::move(node);
    const auto fill = [](v1::NodeStatusResponse& status) {
      status.set_peers_connected(2);
      status.set_client_connections(7);
    };
    services_.emplace(ClientServices::Parts{loop_, clock_, *node_, *machine_, log_.identity(), forwarder_.forwarder(),
                                            port_.methods(), admission_, forwarded_, answers_, backup_reads_},
                      ClientServices::Options{.must_jump = must_jump},
                      ClientServices::StatusSources{.fill = fill, .problems = [this] { return problems(); }});
    forwarder_.Follow(FindPeers(node_->replica().configuration(), own_.self.node, {}), node_->replica());
    port_.Open();
  }
  ~ServedNode() {
    problems = [] { return NodeProblems(); };
    services_->Close();
    port_.StopListening();
    forwarder_.Close();
    answers_.Close();
    port_.Shutdown();
    while (loop_.pending() > 0) Turn();
    env_.RunScheduled();
  }

  // What has come is served.
  void Turn() {
    GoRound(loop_);
    if (is_stuck) return;
    services_->BeforeTurn();
    node_->Turn();
    env_.RunScheduled();
    services_->AfterTurn();
  }
  void TurnUntil(const std::function<bool()>& condition) {
    const Time limit = clock_.Now() + Seconds(20);
    while (!condition()) {
      ASSERT_LT(clock_.Now(), limit);
      Turn();
    }
  }
  // Time passes in steps, shorter than those in which a leader must be heard. `help` may answer in place of the others.
  void AwaitLeadership(const std::function<void()>& help = [] {}) {
    TurnUntil([&] {
      clock_.Pass(Milliseconds(20));
      help();
      return node_->ReadUnderLease();
    });
  }
  void Pass(Duration duration) { clock_.Pass(duration); }
  // From now on n2 leads, as far as this node knows.
  void Follow(uint64_t round) {
    node_->OnMessage(paxos::From(2, 1, paxos::Heartbeat{.ballot = paxos::B(round, 2), .probe = 1, .chosen_index = {}}));
    TurnUntil([this] { return node_->replica().leader() == paxos::NodeId(2); });
  }

  // Whatever is read next comes from the disk.
  void DropCaches() {
    machine_->BeginCheckpoint();
    env_.RunScheduled();
    files_.DropCaches();
  }

  // While true, the node does not get its turn, as when its disk is slow.
  bool is_stuck = false;
  // Those that the server has noted.
  std::function<NodeProblems()> problems = [] { return NodeProblems(); };

  EventLoop& loop() { return loop_; }
  paxos::Node& node() { return *node_; }
  KvService& kv() { return services_->kv(); }
  MemberChanges& changes() { return services_->member_changes(); }
  ClientServices& services() { return *services_; }
  Port& port() { return port_; }
  Admission& admission() { return admission_; }
  Budget& answers() { return answers_.ordinary; }
  KeptMessages& transport() { return transport_; }
  std::string address() const { return StrCat("127.0.0.1:", port_.number()); }

 private:
  void OpenMachine() {
    CHECK(files_.CreateDirectory("data").ok());
    auto home = kv::StoreHome::Open(files_, "data/store", {}, env_);
    CHECK(home.ok()) << home.status();
    home_ = *std::move(home);
    auto machine = kv::StateMachine::Open(*home_, "n1");
    CHECK(machine.ok()) << machine.status();
    machine_ = *std::move(machine);
  }

  ShiftedClock clock_;
  const PeerIdentity own_{.cluster = "test", .self = paxos::Self(1), .founding = 42, .address = {}};
  EventLoop loop_{clock_};
  ResponsePools answers_{loop_};
  Admission admission_;
  Admission forwarded_{loop_, {}};
  Port port_{loop_, answers_.ordinary,
             Port::Options{.address = "127.0.0.1:0", .message_bytes_max = kClientMessageBytesMax}};
  check::LogInMemory log_;
  paxos::SimulatedFileSystem files_{1};
  check::ManualEnv env_;
  std::unique_ptr<kv::StoreHome> home_;
  std::unique_ptr<kv::StateMachine> machine_;
  KeptMessages transport_;
  ForwardLinks forwarder_{loop_, own_, PeerLinkOptions()};
  std::unique_ptr<paxos::Node> node_;
  BackgroundThreads backup_reads_{loop_, "snapshot"};
  std::optional<ClientServices> services_;
};

}  // namespace decree::rpc
