#include "rpc/peer/peer_links.h"

#include <functional>
#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/common/channel_arguments.h"
#include "rpc/peer/peer_service.h"
#include "rpc/transport/port.h"
#include "tests/support/core_fixture.h"
#include "tests/unit/rpc/peer/test_identity.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {
namespace {

using paxos::NodeId;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

// Nothing listens there.
constexpr char kNowhere[] = "127.0.0.1:1";

// n2's streams to n1.
class PeerLinksTest : public testing::Test {
 protected:
  PeerLinksTest() {
    EXPECT_TRUE(port_.Bind().ok());
    EXPECT_TRUE(port_.Serve().ok());
    service_.Open(
        port_.methods(), replica_1_, [](const paxos::Envelope&) {}, [](const ForwardedCall&) {},
        [this] { ++greetings_; });
    port_.Open();
    address_ = StrCat("127.0.0.1:", port_.number());
  }
  ~PeerLinksTest() override {
    links_.Close();
    port_.StopListening();
    port_.Shutdown();
    TurnUntil([this] { return loop_.pending() == 0; });
  }

  void Follow(const std::vector<std::string>& addresses) {
    links_.Follow({{NodeId(1), {.addresses = addresses, .is_member = true}}}, replica_2_);
  }
  bool IsConnected() const {
    const PeerLink* const link = links_.Find(NodeId(1));
    return link != nullptr && link->is_open();
  }
  void TurnUntil(const std::function<bool()>& condition) {
    const Time limit = clock_.Now() + Seconds(20);
    while (!condition()) {
      ASSERT_LT(clock_.Now(), limit);
      GoRound(loop_);
      service_.ReadOn(Duration::zero());
    }
  }
  void AwaitStream() {
    TurnUntil([this] { return IsConnected(); });
  }
  static paxos::Replica MakeReplica(uint32_t node, Time now) {
    return {paxos::Options(), paxos::Self(node), paxos::RecoveredState{.configuration = paxos::Voters(2)}, Random(1),
            now};
  }

  ShiftedClock clock_;
  const PeerIdentity serving_ = IdentityOf(1);
  const PeerIdentity calling_ = IdentityOf(2);
  EventLoop loop_{clock_};
  Budget answers_{loop_, PeerService::kAnswerLimits};
  Port port_{loop_, answers_, Port::Options{.address = "127.0.0.1:0", .message_bytes_max = kMessageBytesMax}};
  PeerService service_{loop_, serving_, answers_};
  paxos::Replica replica_1_ = MakeReplica(1, clock_.Now());
  paxos::Replica replica_2_ = MakeReplica(2, clock_.Now());
  PeerLinks links_{loop_, calling_, v1::STREAM_KIND_CONTROL, PeerLinkOptions()};
  std::string address_;  // n1's
  int greetings_ = 0;
};

TEST_F(PeerLinksTest, ANodeIsLookedForAtEachOfItsAddresses) {
  Follow({kNowhere, address_});
  AwaitStream();
  EXPECT_EQ(greetings_, 1);
  EXPECT_THAT(service_.Callers(), ElementsAre(Pair(NodeId(2), "h2:1")));
}

TEST_F(PeerLinksTest, AStreamStaysWhileItsNodeMoves) {
  Follow({address_});
  AwaitStream();
  Follow({kNowhere});
  for (int i = 0; i < 10; ++i) GoRound(loop_);
  EXPECT_TRUE(IsConnected());
  EXPECT_EQ(greetings_, 1);
}

TEST_F(PeerLinksTest, ANodeThatHasMovedIsFound) {
  Follow({kNowhere});
  TurnUntil([this] { return !links_.Find(NodeId(1))->Problem().empty(); });
  Follow({address_});
  AwaitStream();
  EXPECT_EQ(links_.Find(NodeId(1))->Problem(), "");
}

TEST_F(PeerLinksTest, ANodeThatHasGoneAndComesBackHasANewStream) {
  Follow({address_});
  AwaitStream();
  const auto is_gone = [this] {
    links_.Follow({}, replica_2_);
    return links_.Find(NodeId(1)) == nullptr;
  };
  TurnUntil(is_gone);
  TurnUntil([this] { return service_.streams() == 0; });
  EXPECT_THAT(service_.Callers(), IsEmpty());
  Follow({address_});
  AwaitStream();
  EXPECT_EQ(greetings_, 2);
}

TEST(PeerPlacesTest, ANodeMayBeWhereItSaysAndNotWhereTheMembersExpectIt) {
  const PeerPlaces places = FindPeers(paxos::Voters(3), NodeId(1), {{NodeId(3), "moved:1"}, {NodeId(4), "new:1"}});
  ASSERT_THAT(places, testing::SizeIs(3));
  const std::string known = paxos::Voters(3).members[1].peer_address;
  EXPECT_THAT(places.at(NodeId(2)).addresses, ElementsAre(known));
  EXPECT_THAT(places.at(NodeId(3)).addresses, ElementsAre(paxos::Voters(3).members[2].peer_address, "moved:1"));
  EXPECT_THAT(places.at(NodeId(4)).addresses, ElementsAre("new:1"));
  EXPECT_TRUE(places.at(NodeId(3)).is_member);
  EXPECT_FALSE(places.at(NodeId(4)).is_member);
}

}  // namespace
}  // namespace decree::rpc
