#include "rpc/peer/peer_hello.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::rpc {
namespace {

using testing::HasSubstr;

class PeerHelloTest : public testing::Test {
 protected:
  PeerIdentity Identity(uint32_t node, const std::string& cluster = "test") {
    return {.cluster = cluster, .self = paxos::Self(node), .founding = 42, .address = "h:1"};
  }
  // What n1 says to a greeting of n2's that was spoilt.
  std::string Answer(const std::function<void(v1::PeerHello&)>& spoil) {
    v1::PeerHello hello = MakeHello(Identity(2), paxos::NodeId(1), v1::STREAM_KIND_BULK);
    spoil(hello);
    return CheckHello(hello, Identity(1), paxos::Voters(3)).ToString();
  }
};

TEST_F(PeerHelloTest, APeerIsLetIn) {
  EXPECT_EQ(Answer([](auto&) {}), "OK");
}

TEST_F(PeerHelloTest, AStrangerIsToldWhatDoesNotFit) {
  EXPECT_THAT(Answer([](auto& hello) { hello.set_cluster("other"); }), HasSubstr("belongs to cluster \"other\""));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_to(3); }), HasSubstr("meant to reach n3 and has reached n1"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_from(0); }), HasSubstr("n0 is not a peer of n1"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_from(100'000); }), HasSubstr("n100000 is not a peer of n1"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_from(1); }), HasSubstr("n1 is not a peer of n1"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_protocol(2); }), HasSubstr("run the same version of decreed"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_founding(43); }), HasSubstr("formatted with different members"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_incarnation(5); }), HasSubstr("was reformatted"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_life(0); }),
              HasSubstr("without the ids of its data directory and process"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_address("h"); }), HasSubstr("without a usable peer address"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_kind(v1::STREAM_KIND_UNSPECIFIED); }),
              HasSubstr("a stream of kind 0, unknown to n1"));
  EXPECT_THAT(Answer([](auto& hello) { hello.set_kind(static_cast<v1::StreamKind>(4)); }),
              HasSubstr("a stream of kind 4, unknown to n1"));
}

TEST_F(PeerHelloTest, AVersionThatTheClusterHasOutgrownIsToldWhatToInstall) {
  v1::PeerHello hello = MakeHello(Identity(2), paxos::NodeId(1), v1::STREAM_KIND_BULK);
  paxos::Configuration members = paxos::Voters(3);
  members.level = {.number = 2, .version = "0.9.0"};
  hello.clear_speaks();
  EXPECT_THAT(CheckHello(hello, Identity(1), members).ToString(), HasSubstr("install version 0.9.0 there"));
  EXPECT_TRUE(absl::IsPermissionDenied(CheckHello(hello, Identity(1), members))) << "which ends it";
  v1::PeerHello stranger = hello;
  stranger.set_founding(hello.founding() + 1);
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckHello(stranger, Identity(1), members))) << "nobody ends a stranger";
  hello.set_speaks(2);
  EXPECT_EQ(CheckHello(hello, Identity(1), members).ToString(), "OK");
}

// It has joined, and this node has not learnt that yet; or it was removed, and does not know that.
TEST_F(PeerHelloTest, ANodeOfThisClusterNeedNotBeAMember) {
  EXPECT_EQ(Answer([](auto& hello) { hello.set_from(9); }), "OK");
  // As versions greet that know of no addresses.
  EXPECT_EQ(Answer([](auto& hello) { hello.clear_address(); }), "OK");
}

// It stands in the log and in the status.
TEST_F(PeerHelloTest, AStrangersNameIsNotRepeatedWhateverItIs) {
  const std::string answer = Answer([](auto& hello) { hello.set_cluster("a\n" + std::string(60'000, 'b')); });
  EXPECT_THAT(answer, HasSubstr("belongs to cluster \"a?bbb"));
  EXPECT_LT(answer.size(), 300u);
}

TEST_F(PeerHelloTest, ARefusalCarriesItsReason) {
  using enum paxos::Rejection::Reason;
  const PeerIdentity own = Identity(1);
  for (const auto reason : {kOther, kOldDirectory, kRemoved, kOutdatedVersion}) {
    const grpc::Status status = MakeRefusal(Identity(2), own.self.node, own.self.life, {reason, "go\n"});
    const paxos::Rejection rejection = ReadRefusal(status, paxos::NodeId(2), own, paxos::Voters(3)).value();
    EXPECT_EQ(rejection.reason, reason);
    EXPECT_EQ(rejection.text, "go?");
  }
}

TEST_F(PeerHelloTest, AcceptsARefusalOnlyWithProofFromAMember) {
  const PeerIdentity own = Identity(1);
  const auto is_proven = [&](const PeerIdentity& refuser, paxos::Life life, uint32_t called = 2) {
    return ReadRefusal(MakeRefusal(refuser, own.self.node, life, {.text = "go"}), paxos::NodeId(called), own,
                       paxos::Voters(3))
        .has_value();
  };
  EXPECT_TRUE(is_proven(Identity(2), own.self.life));
  EXPECT_FALSE(is_proven(Identity(2), paxos::Life(own.self.life.value() + 1))) << "it is for another process";
  EXPECT_FALSE(is_proven(Identity(2, "other"), own.self.life));
  EXPECT_FALSE(is_proven(Identity(3), own.self.life)) << "another node has the address";
  EXPECT_FALSE(is_proven(Identity(9), own.self.life, 9)) << "it is no member";
  PeerIdentity reformatted = Identity(2);
  reformatted.self.incarnation = paxos::Incarnation(5);
  EXPECT_FALSE(is_proven(reformatted, own.self.life));
  for (const char* const details : {"", "garbage"}) {
    const grpc::Status denied(grpc::StatusCode::PERMISSION_DENIED, "RBAC: access denied", details);
    EXPECT_FALSE(ReadRefusal(denied, paxos::NodeId(2), own, paxos::Voters(3)).has_value());
  }
}

}  // namespace
}  // namespace decree::rpc
