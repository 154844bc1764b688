#include "paxos/core/copy_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/core/replica.h"
#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr Duration kInterval = Milliseconds(100);

DirectoryAge Age(uint64_t starts, uint64_t life, uint64_t round, uint64_t group) {
  return {.starts = starts, .life = Life(life), .promised = B(round, 1), .group = Group(group)};
}

class CopyWatchTest : public testing::Test {
 protected:
  // This node is n1, in its fifth process.
  static CopyWatch Start(DirectoryAges remembered = {}) {
    return {Self(1),
            {.promised = B(7, 1),
             .chosen_index = {},
             .trim_point = {},
             .dropped_index = {},
             .applied = {},
             .votes = {},
             .configuration = {},
             .log_time = {},
             .roster = {},
             .starts = 5,
             .last_group = Group(900),
             .notes = {.ages = std::move(remembered), .alarms = {}}}};
  }
  static std::string Tell(CopyWatch& watch, uint32_t from, DirectoryAges ages, Life to_life = {}) {
    Envelope envelope = From(from, 1, StateReport{.states = {}, .ages = std::move(ages)});
    envelope.to_life = to_life;
    watch.CheckOwn(envelope.from, std::get<StateReport>(envelope.message).ages);
    return watch.OnReport(envelope, std::get<StateReport>(envelope.message), Voters(3));
  }

  CopyWatch watch_ = Start();
};

TEST_F(CopyWatchTest, AStartAsksAllOthersAndWaitsForThem) {
  EXPECT_FALSE(watch_.has_asked());
  EXPECT_THAT(watch_.ToAsk(Voters(3), kInterval, kStart), ElementsAre(NodeId(2), NodeId(3)));
  EXPECT_EQ(watch_.NextDeadline(), kStart + kInterval);
  Tell(watch_, 2, {}, Self(1).life);
  EXPECT_THAT(watch_.ToAsk(Voters(3), kInterval, kStart), ElementsAre(NodeId(3)));
  EXPECT_FALSE(watch_.has_asked());
  Tell(watch_, 3, {});
  EXPECT_THAT(watch_.ToAsk(Voters(3), kInterval, kStart + kInterval), ElementsAre(NodeId(3))) << "that was no answer";
  Tell(watch_, 3, {}, Self(1).life);
  EXPECT_THAT(watch_.ToAsk(Voters(3), kInterval, kStart), IsEmpty());
  EXPECT_TRUE(watch_.has_asked());
  EXPECT_EQ(watch_.NextDeadline(), kTimeNever);
}

TEST_F(CopyWatchTest, WhoeverIsSilentIsWaitedForASecond) {
  for (Time now = kStart; now < kStart + Seconds(1); now += kInterval) {
    EXPECT_EQ(watch_.ToAsk(Voters(3), kInterval, now).size(), 2u);
    EXPECT_FALSE(watch_.has_asked());
  }
  watch_.ToAsk(Voters(3), kInterval, kStart + Seconds(1));
  EXPECT_TRUE(watch_.has_asked());
}

// Its directory may be from before the others joined.
TEST_F(CopyWatchTest, ANodeThatKnowsOfNobodyWaitsForOthersToSpeak) {
  EXPECT_THAT(watch_.ToAsk(Voters(1), kInterval, kStart), IsEmpty());
  EXPECT_FALSE(watch_.has_asked());
  EXPECT_EQ(watch_.NextDeadline(), kStart + kInterval);
  watch_.OnStranger(NodeId(4));
  EXPECT_THAT(watch_.ToAsk(Voters(1), kInterval, kStart), ElementsAre(NodeId(4))) << "at once";
  EXPECT_FALSE(watch_.has_asked());
  Tell(watch_, 4, {}, Self(1).life);
  EXPECT_THAT(watch_.ToAsk(Voters(1), kInterval, kStart), IsEmpty());
  EXPECT_TRUE(watch_.has_asked());
}

// Only they may know how far this directory had come.
TEST_F(CopyWatchTest, MembersThatWereAddedMeanwhileAreWaitedForAndAsked) {
  Envelope answer = From(2, 1, StateReport{.states = {}, .next_id = NodeId(5)});
  answer.to_life = Self(1).life;
  watch_.OnReport(answer, std::get<StateReport>(answer.message), Voters(3));
  Tell(watch_, 3, {}, Self(1).life);
  EXPECT_THAT(watch_.ToAsk(Voters(3), kInterval, kStart), IsEmpty());
  EXPECT_FALSE(watch_.has_asked());
  EXPECT_THAT(watch_.ToAsk(Voters(4), kInterval, kStart + kInterval), ElementsAre(NodeId(4)));
  EXPECT_FALSE(watch_.has_asked());
  Tell(watch_, 4, {}, Self(1).life);
  watch_.ToAsk(Voters(4), kInterval, kStart + kInterval);
  EXPECT_TRUE(watch_.has_asked());
}

TEST_F(CopyWatchTest, WhatIsFetchedBeforeTheLastAnswerHidesNoOldCopy) {
  watch_.OnDurable(B(7, 1), Group(960));
  EXPECT_EQ(watch_.Ages().at(NodeId(1)).group, Group(900));
  Tell(watch_, 2, {{NodeId(1), Age(4, 77, 7, 950)}});
  EXPECT_NE(watch_.OwnProblem(), "");
}

// Makes all durable that was to be; why the process must end then.
std::string WriteAll(Replica& replica, const Output& out) {
  Output ignored;
  if (!out.records.empty()) replica.OnDurable(out.records.back().ticket, kStart, ignored);
  return replica.WhyItMustEnd();
}

TEST(OldCopyTest, ANodeAloneAsksWhoeverTakesItForAMember) {
  const RecoveredState recovered{.promised = B(1, 1), .configuration = Voters(1), .starts = 5};
  Replica replica(Options(), Self(1), recovered, Random(1), kStart);
  Output out;
  replica.OnTick(kStart, out);
  replica.OnMessage(From(4, 1, Heartbeat{.ballot = B(7, 4)}), kStart, out);
  replica.OnTick(kStart, out);
  EXPECT_FALSE(replica.may_vote());
  EXPECT_THAT(out.messages, testing::Contains(testing::Truly([](const Envelope& sent) {
                const auto* const report = std::get_if<StateReport>(&sent.message);
                return sent.to == NodeId(4) && report != nullptr && report->asks;
              })));
}

// The first members, whom it would have to meet, may all have been replaced since.
TEST(OldCopyTest, OneFromBeforeTheFirstMeetingIsTold) {
  RecoveredState recovered{.configuration = Voters(3), .starts = 2};
  for (Member& member : recovered.configuration.members) member.incarnation = {};
  Replica replica(Options(), Self(1), recovered, Random(1), kStart);
  Output out;
  replica.OnMessage(From(5, 1, StateReport{.states = {}, .ages = {{NodeId(4), Age(9, 9, 9, 9)}}}), kStart, out);
  EXPECT_EQ(replica.WhyItMustEnd(), "");
  replica.OnMessage(From(5, 1, StateReport{.states = {}, .ages = {{NodeId(1), Age(3, 9, 9, 9)}}}), kStart, out);
  EXPECT_THAT(WriteAll(replica, out), HasSubstr("n5 has seen start count 3"));
}

// By then the old copy may have come further than the others remember.
TEST(OldCopyTest, OneThatWasFoundOutIsNeverGoneOnWith) {
  RecoveredState recovered{.promised = B(1, 1), .configuration = Voters(3), .starts = 5};
  Replica replica(Options(), Self(1), recovered, Random(1), kStart);
  Output out;
  replica.OnMessage(From(2, 1, StateReport{.states = {}, .ages = {{NodeId(1), Age(6, 9, 1, 1)}}}), kStart, out);
  EXPECT_FALSE(replica.takes_part());
  EXPECT_EQ(replica.WhyItMustEnd(), "") << "the next process would not know";
  EXPECT_NE(WriteAll(replica, out), "");

  recovered.notes = std::get<NotesRecord>(out.records.back().records.back());
  const Replica next(Options(), Self(1), recovered, Random(1), kStart);
  EXPECT_FALSE(next.takes_part());
  EXPECT_THAT(next.WhyItMustEnd(), HasSubstr("an earlier run found this node's data directory to be an old copy"));
}

// Whoever runs on a copy at another address hears it in no other way.
TEST(OldCopyTest, ARefusalIsRememberedLikeAnOwnFinding) {
  const RecoveredState recovered{.promised = B(1, 1), .configuration = Voters(3), .starts = 5};
  for (const bool is_copy : {true, false}) {
    Replica replica(Options(), Self(1), recovered, Random(1), kStart);
    Output out;
    const std::string reason = is_copy ? CopyWatch::Refusal(NodeId(1)) : "n1 was removed";
    replica.OnRefused({is_copy ? Rejection::Reason::kOldDirectory : Rejection::Reason::kRemoved, reason}, kStart, out);
    EXPECT_EQ(WriteAll(replica, out), reason);
    EXPECT_EQ(!out.records.empty(), is_copy) << "only an old copy is recorded";
  }
}

TEST_F(CopyWatchTest, ANodeAloneWaitsNoLongerThanASecond) {
  watch_.ToAsk(Voters(1), kInterval, kStart);
  watch_.ToAsk(Voters(1), kInterval, kStart + Seconds(1));
  EXPECT_TRUE(watch_.has_asked());
}

TEST_F(CopyWatchTest, WhatARefusedNodeRemembersOfOthersDoesNotCount) {
  Tell(watch_, 2, {{NodeId(2), Age(3, 2, 7, 500)}});
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}});
  Tell(watch_, 2, {{NodeId(2), Age(3, 2, 7, 500)}, {NodeId(3), Age(9, 9, 9, 999)}});
  EXPECT_TRUE(watch_.IsRefused(NodeId(2), Life(2)));
  EXPECT_FALSE(watch_.Ages().contains(NodeId(3)));
}

TEST_F(CopyWatchTest, AnOlderWordTakesNothingBack) {
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}});
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 6, 500)}});
  EXPECT_EQ(watch_.Ages().at(NodeId(2)), Age(4, 71, 7, 600));
}

TEST_F(CopyWatchTest, WhatTheOthersMayRememberOfThisDirectoryIsNoProblem) {
  Tell(watch_, 2, {{NodeId(1), Age(4, 77, 7, 900)}});
  EXPECT_EQ(watch_.OwnProblem(), "");
  watch_.ToAsk(Voters(3), kInterval, kStart);
  watch_.ToAsk(Voters(3), kInterval, kStart + Seconds(1));
  watch_.OnDurable(B(8, 2), Group(905));
  Tell(watch_, 2, {{NodeId(1), {.starts = 5, .life = Self(1).life, .promised = B(8, 2), .group = Group(905)}}});
  EXPECT_EQ(watch_.OwnProblem(), "");
}

TEST_F(CopyWatchTest, OneThatHadCommittedMoreOnceIsAnOldCopy) {
  Tell(watch_, 2, {{NodeId(1), Age(4, 77, 7, 901)}});
  EXPECT_THAT(watch_.OwnProblem(), HasSubstr("this node runs on an old copy of its data directory"));
  EXPECT_THAT(watch_.OwnProblem(), HasSubstr("decreed join --replace n1"));
}

TEST_F(CopyWatchTest, OneThatHadPromisedMoreOnceIsAnOldCopy) {
  Tell(watch_, 2, {{NodeId(1), Age(4, 77, 8, 900)}});
  EXPECT_NE(watch_.OwnProblem(), "");
}

TEST_F(CopyWatchTest, OneThatWasStartedSinceIsAnOldCopy) {
  Tell(watch_, 2, {{NodeId(1), Age(6, 77, 7, 900)}});
  EXPECT_NE(watch_.OwnProblem(), "");
}

TEST_F(CopyWatchTest, AMemberThatIsUnknownHereMayRememberToo) {
  Tell(watch_, 9, {{NodeId(1), Age(6, 77, 7, 900)}});
  EXPECT_NE(watch_.OwnProblem(), "");
}

TEST_F(CopyWatchTest, OfTwoOnTheSameCopyOneEnds) {
  Tell(watch_, 2, {{NodeId(1), Age(5, 77, 7, 900)}});
  EXPECT_NE(watch_.OwnProblem(), "");
}

TEST_F(CopyWatchTest, AnotherNodeThatComesWithLessIsRefused) {
  EXPECT_EQ(Tell(watch_, 2, {{NodeId(2), Age(3, 70, 7, 500)}}), "");
  Envelope newer = From(2, 1, StateReport{.states = {}, .ages = {{NodeId(2), Age(4, 71, 7, 499)}}});
  newer.from_life = Life(71);
  EXPECT_THAT(watch_.OnReport(newer, std::get<StateReport>(newer.message), Voters(3)),
              HasSubstr("n2 is refused, for it runs on an old copy"));
  EXPECT_TRUE(watch_.IsRefused(NodeId(2), Life(71)));
  EXPECT_FALSE(watch_.IsRefused(NodeId(2), Life(70)));
  EXPECT_THAT(watch_.found_out(), ElementsAre(NodeId(2)));
  EXPECT_EQ(watch_.Ages().at(NodeId(2)), Age(3, 70, 7, 500)) << "what it says counts no more";
  newer.from_life = Life(70);
  watch_.OnReport(newer, StateReport{.states = {}, .ages = {{NodeId(2), Age(3, 70, 7, 501)}}}, Voters(3));
  EXPECT_THAT(watch_.found_out(), IsEmpty()) << "the original goes on";
}

TEST_F(CopyWatchTest, AnOldCopyThatWasReplacedIsForgotten) {
  Tell(watch_, 2, {{NodeId(2), Age(3, 70, 7, 500)}});
  Tell(watch_, 2, {{NodeId(2), Age(4, 2, 7, 499)}});
  EXPECT_THAT(watch_.found_out(), ElementsAre(NodeId(2)));
  watch_.TakeChange(Voters(1));
  EXPECT_THAT(watch_.found_out(), IsEmpty());
}

TEST_F(CopyWatchTest, ALateWordOfAnEndedProcessIsNoAlarm) {
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}});
  EXPECT_EQ(Tell(watch_, 2, {{NodeId(2), Age(3, 2, 7, 500)}}), "");
  EXPECT_TRUE(watch_.IsRefused(NodeId(2), Life(2)));
  EXPECT_THAT(watch_.found_out(), IsEmpty());
}

TEST_F(CopyWatchTest, TheOthersPassOnWhatTheyRemember) {
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}, {NodeId(9), Age(1, 1, 1, 1)}});
  EXPECT_EQ(watch_.Ages().at(NodeId(2)), Age(4, 71, 7, 600));
  EXPECT_FALSE(watch_.Ages().contains(NodeId(9))) << "no member";
  EXPECT_EQ(watch_.Ages().at(NodeId(1)).group, Group(900));
}

TEST_F(CopyWatchTest, WhatHasChangedIsWrittenOnce) {
  EXPECT_FALSE(watch_.TakeChange(Voters(3)));
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}});
  EXPECT_TRUE(watch_.TakeChange(Voters(3)));
  EXPECT_EQ(watch_.others().at(NodeId(2)), Age(4, 71, 7, 600));
  EXPECT_FALSE(watch_.TakeChange(Voters(3)));
  Tell(watch_, 3, {{NodeId(2), Age(4, 71, 7, 600)}});
  EXPECT_FALSE(watch_.TakeChange(Voters(3))) << "nothing new";
  EXPECT_TRUE(watch_.TakeChange(Voters(1))) << "who has left is forgotten for good";
}

TEST_F(CopyWatchTest, ARestartRemembersTheOthers) {
  CopyWatch watch = Start({{NodeId(2), Age(3, 70, 7, 500)}});
  Tell(watch, 2, {{NodeId(2), Age(4, 2, 7, 499)}});
  EXPECT_TRUE(watch.IsRefused(NodeId(2), Life(2)));
}

}  // namespace
}  // namespace decree::paxos
