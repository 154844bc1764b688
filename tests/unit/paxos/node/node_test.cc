#include "paxos/node/node.h"

#include <deque>
#include <functional>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/paxos/node/node_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

TEST_F(NodeTest, ExecutesACommandAndAnswersIt) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  Pass(*node, Seconds(2));
  std::vector<ProposalEnd> ends;
  node->Propose("a", kTimeNever, Into(ends));
  node->Propose("b", kTimeNever, Into(ends));
  EXPECT_THAT(ends, IsEmpty());
  const int appends = log.appends;
  node->Turn();
  ASSERT_THAT(ends, SizeIs(2));
  EXPECT_EQ(ends[0].kind, ProposalEnd::Kind::kApplied);
  EXPECT_EQ(ends[0].answer, "a");
  EXPECT_EQ(ends[1].answer, "b");
  EXPECT_EQ(log.appends, appends + 1) << "both in one write";
}

// Proposes one command whenever it is asked.
struct OneByOne final : CommandSource {
  explicit OneByOne(Node& of) : node(of) { node.DrawCommandsFrom(this); }
  bool HasCommands() const override { return left > 0; }
  void Supply(size_t) override {
    --left;
    node.Propose("a", kTimeNever, [this](ProposalEnd end) { ends.push_back(end.kind); });
  }

  Node& node;
  int left = 3;
  std::vector<ProposalEnd::Kind> ends;
};

TEST_F(NodeTest, CommandsAreDrawnAsSlotsBecomeFree) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  OneByOne source(*node);
  Pass(*node, Seconds(2));
  EXPECT_THAT(source.ends, testing::AllOf(SizeIs(3), testing::Each(ProposalEnd::Kind::kApplied)));
}

TEST_F(NodeTest, NoCommandIsDrawnWhileASlotIsOnItsWay) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadOfThree(*node);
  node->Propose("nobody votes for it", kTimeNever, [](ProposalEnd) {});
  node->Turn();
  OneByOne source(*node);
  Pass(*node, Milliseconds(100));
  EXPECT_EQ(source.left, 3);
  EXPECT_GT(node->NextDeadline(), clock_.now);
}

TEST_F(NodeTest, CommandsThatWillBeRefusedDoNotWaitForASlot) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  Pass(*node, Seconds(2));
  node->SetDisk({.room = Room::kToFree});
  Pass(*node, Milliseconds(300));
  OneByOne source(*node);
  EXPECT_LE(node->NextDeadline(), clock_.now);
  node->Turn();
  EXPECT_THAT(source.ends, testing::Contains(ProposalEnd::Kind::kDiskFull));
}

TEST_F(NodeTest, WithoutALeaderNothingIsProposed) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  std::vector<ProposalEnd> ends;
  node->Propose("a", kTimeNever, Into(ends));
  ASSERT_THAT(ends, SizeIs(1));
  EXPECT_EQ(ends[0].kind, ProposalEnd::Kind::kNotLeader);
}

TEST_F(NodeTest, ReplaysWhatIsChosenAndNotYetApplied) {
  check::LogInMemory log(1, Voters(1));
  {
    EchoMachine machine;
    const auto node = Start(log, machine);
    LeadAndExecute(*node, {"a", "b", "c"});
    EXPECT_EQ(machine.answered, 3u);
  }
  EchoMachine machine;  // lost all it had applied
  const auto node = Start(log, machine);
  Pass(*node, Seconds(2));
  EXPECT_THAT(machine.commands, ElementsAre("a", "b", "c"));
  EXPECT_EQ(machine.answered, 0u) << "nobody waits for the answers";
}

TEST_F(NodeTest, PeersAreToldOfTheStatesThatTheyCanCompare) {
  check::LogInMemory log(3, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  constexpr uint64_t kAtOnce = 300;
  for (uint64_t first = 1; first <= kStateKeptEvery + 1; first += kAtOnce) {
    Accept accept{.ballot = B(1, 1), .entries = {}};
    for (uint64_t slot = first; slot < first + kAtOnce; ++slot)
      accept.entries.push_back({Slot(slot), Value("a", B(1, 1))});
    const Slot last = accept.entries.back().slot;
    node->OnMessage(From(1, 3, std::move(accept)));
    node->Turn();
    node->OnMessage(From(1, 3, Heartbeat{.ballot = B(1, 1), .probe = 1, .chosen_index = last}));
    node->Turn();
    ASSERT_EQ(machine.applied(), last);
  }
  transport_.sent.clear();
  Pass(*node, Seconds(1));
  Output out{.messages = transport_.sent};
  const std::vector<StateReport> reports = Sent<StateReport>(out);
  ASSERT_THAT(reports, SizeIs(2)) << "one for each peer";
  EXPECT_EQ(reports[0].states[0].slot, Slot(kStateKeptEvery));
  EXPECT_EQ(reports[0].states[0].digest, kStateKeptEvery);
  EXPECT_EQ(reports[0].states[1].slot, machine.applied());
}

TEST_F(NodeTest, ARestartedNodeHasWhatWasChosenAtHand) {
  check::LogInMemory log(3, Voters(3));
  EchoMachine machine;
  const EntryPtr a = Value("a", B(1, 1));
  const auto accept = [](Node& node, Ballot ballot, const EntryPtr& value) {
    node.OnMessage(From(ballot.node.value(), 3, Accept{.ballot = ballot, .entries = {{Slot(1), value}}}));
    node.Turn();
  };
  {
    const auto node = Start(log, machine);
    accept(*node, B(1, 1), a);
    node->OnMessage(From(1, 3, Heartbeat{.ballot = B(1, 1), .probe = 1, .chosen_index = Slot(1)}));
    node->Turn();
    ASSERT_EQ(machine.applied(), Slot(1));
  }
  const auto node = Start(log, machine);
  transport_.sent.clear();
  accept(*node, B(2, 2), Value("b", B(2, 2)));
  EXPECT_THAT(transport_.sent, IsEmpty()) << "no vote for another value";
  EXPECT_TRUE(node->replica().takes_part()) << "an old ballot says nothing of the one it was chosen under";
  accept(*node, B(3, 2), a);
  EXPECT_THAT(transport_.sent, SizeIs(1));
}

TEST_F(NodeTest, ARestartedNodeHoldsNoMoreInMemoryThanBefore) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  Options options;
  options.tail_bytes_max = 2000;
  {
    const auto node = Start(log, machine);
    LeadAndExecute(*node, std::vector<std::string>(6, std::string(600, 'x')));
  }
  const auto node = Node::Start(options, log, machine, transport_, clock_, Life(9), 9);
  ASSERT_TRUE(node.ok()) << node.status();
  const Acceptor& acceptor = (*node)->replica().acceptor();
  EXPECT_LE(acceptor.bytes(), options.tail_bytes_max);
  EXPECT_GT(acceptor.bytes(), options.tail_bytes_max - 1000);
  EXPECT_NE(acceptor.VoteAt((*node)->replica().chosen_index()), nullptr);
}

TEST_F(NodeTest, WithAFullDiskItVotesAsSoonAsThereIsRoom) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  const auto accept = [&](uint64_t slot) {
    node->OnMessage(
        From(3, 1, Accept{.ballot = B(1, 3), .chosen_index = {}, .entries = {{Slot(slot), Value("a", B(1, 3))}}}));
    node->Turn();
  };
  log.is_full = true;
  accept(1);
  Pass(*node, Options().StallTimeout() + Seconds(1));
  // Memory is not to fill up in its place.
  accept(2);
  EXPECT_EQ(node->replica().acceptor().last_slot(), Slot(1));
  transport_.sent.clear();
  Pass(*node, Seconds(1));
  const auto has_voted = testing::Contains(
      testing::Truly([](const Envelope& sent) { return std::holds_alternative<Accepted>(sent.message); }));
  EXPECT_THAT(transport_.sent, testing::Not(has_voted));
  log.is_full = false;
  EXPECT_LE(node->NextDeadline(), clock_.now + Seconds(1));
  Pass(*node, Seconds(1));
  EXPECT_THAT(transport_.sent, has_voted);
  accept(2);
  EXPECT_EQ(log.votes.size(), 2u);
}

TEST_F(NodeTest, WhatTheStoreHasNoRoomForIsAppliedLater) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadAndExecute(*node, {"a"});
  machine.is_full = true;
  std::vector<ProposalEnd> ends;
  node->Propose("b", kTimeNever, Into(ends));
  node->Turn();
  bool has_read = false;
  node->Read([&](ReadEnd end) { has_read = end.granted; });
  Pass(*node, Milliseconds(300));
  EXPECT_THAT(ends, IsEmpty());
  EXPECT_FALSE(has_read);
  EXPECT_LE(node->NextDeadline(), clock_.now + Seconds(1));
  machine.is_full = false;
  Pass(*node, Milliseconds(300));
  EXPECT_THAT(machine.commands, ElementsAre("a", "b"));
  EXPECT_THAT(ends, SizeIs(1));
  EXPECT_TRUE(has_read);
}

TEST_F(NodeTest, AStoreThatCannotKeepUpHasItsPauses) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadAndExecute(*node, {"a"});
  machine.pause = Milliseconds(25);
  node->Propose("b", kTimeNever, [](ProposalEnd) {});
  node->Turn();
  EXPECT_THAT(machine.commands, ElementsAre("a"));
  Pass(*node, Milliseconds(20));
  EXPECT_THAT(machine.commands, ElementsAre("a"));
  Pass(*node, Milliseconds(10));
  EXPECT_THAT(machine.commands, ElementsAre("a", "b"));
}

TEST_F(NodeTest, WhatCommandsNeedFromTheDiskIsReadBesideTheNode) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadAndExecute(*node, {"a"});
  machine.needs_disk = [](Slot) { return true; };
  std::vector<ProposalEnd> ends;
  node->Propose("b", kTimeNever, Into(ends));
  node->Turn();
  const std::optional<BackgroundWork> work = node->TakeApplyWork();
  ASSERT_TRUE(work.has_value());
  EXPECT_FALSE(node->IsAtRest());
  EXPECT_GT(node->NextDeadline(), clock_.now) << "it has nothing to do but wait";
  EXPECT_THAT(machine.commands, ElementsAre("a"));
  work->run();
  work->done();
  node->Turn();
  EXPECT_THAT(machine.commands, ElementsAre("a", "b"));
  EXPECT_THAT(ends, SizeIs(1));
}

TEST_F(NodeTest, ALeaderLeadsOnWhileItsReadsEnd) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadAndExecute(*node, {"a"});
  machine.needs_disk = [](Slot) { return true; };
  for (int i = 0; i < 40; ++i) {
    node->Propose("b", kTimeNever, [](ProposalEnd) {});
    node->Turn();
  }
  // What the first needs is read alone, and then what the others do.
  while (std::optional<BackgroundWork> work = node->TakeApplyWork()) {
    Pass(*node, Milliseconds(200));
    work->done();
    node->Turn();
  }
  EXPECT_THAT(machine.commands, SizeIs(41));
  EXPECT_EQ(node->replica().role(), Role::kLeader);
  node->Propose("hangs", kTimeNever, [](ProposalEnd) {});
  node->Turn();
  EXPECT_FALSE(node->replica().IsStalled(clock_.now));
  Pass(*node, Options().StallTimeout() + Seconds(1));
  EXPECT_TRUE(node->replica().IsStalled(clock_.now));
}

TEST_F(NodeTest, AFullDiskEndsItsLeadership) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadOfThree(*node);
  log.is_full = true;
  node->Propose("a", kTimeNever, [](ProposalEnd) {});
  Pass(*node, Seconds(1));
  EXPECT_EQ(node->replica().role(), Role::kFollower);
}

// The log may still have room, in a segment that was made ahead.
TEST_F(NodeTest, AStoreWithoutRoomStallsASoleVoter) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  LeadAndExecute(*node, {"a"});
  machine.is_full = true;
  node->Propose("b", kTimeNever, [](ProposalEnd) {});
  Pass(*node, Options().StallTimeout() + Seconds(1));
  EXPECT_TRUE(node->replica().IsStalled(clock_.now));
  machine.is_full = false;
  LeadAndExecute(*node, {"c"});
  EXPECT_THAT(machine.commands, ElementsAre("a", "b", "c"));
}

TEST_F(NodeTest, RefusesToStartWithAGapInTheLog) {
  check::LogInMemory log(1, Voters(1));
  {
    EchoMachine machine;
    const auto node = Start(log, machine);
    LeadAndExecute(*node, {"a", "b", "c"});
  }
  log.votes.erase(Slot(1));
  EchoMachine machine;
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  ASSERT_FALSE(node.ok());
  EXPECT_THAT(std::string(node.status().message()), HasSubstr("no record for slot 1"));
}

TEST_F(NodeTest, RefusesALogThatEndsBelowWhatTheStoreHasApplied) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  {
    const auto node = Start(log, machine);
    LeadAndExecute(*node, {"a", "b", "c"});
  }
  log.LoseLast();
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  ASSERT_FALSE(node.ok());
  EXPECT_THAT(std::string(node.status().message()),
              HasSubstr("the log ends at slot 2, but the store has applied slot 3"));
}

// n1 leads, n2 votes with it, and n3 lags.
TEST_F(NodeTest, TheLogIsTrimmedBelowWhatIsDurableAndWhatEveryMemberHolds) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  Options options;
  options.checkpoint_bytes = 300;
  const auto node = Start(log, machine, options);
  LeadOfThree(*node);
  const Ballot ballot = node->replica().ballot();
  const auto choose = [&](uint64_t first, uint64_t last) {
    for (uint64_t slot = first; slot <= last; ++slot) {
      node->Propose(std::string(40, 'x'), kTimeNever, [](ProposalEnd) {});
      node->Turn();
      node->OnMessage(From(2, 1, Accepted{.ballot = ballot, .chosen_index = {}, .slots = {Slot(slot)}}));
      node->Turn();
      ASSERT_EQ(machine.applied(), Slot(slot));
    }
  };
  const auto report = [&](uint32_t from, uint64_t held) {
    node->OnMessage(From(from, 1, StateReport{.states = {}, .held = Slot(held)}));
    node->Turn();
  };
  choose(1, 7);
  const Slot durable = machine.durable();
  EXPECT_GT(durable, Slot(2));
  EXPECT_LT(durable, machine.applied());
  report(2, 7);
  EXPECT_EQ(log.recovered().trim_point, kNoSlot) << "nobody knows what n3 lacks";
  report(3, 2);
  EXPECT_EQ(log.recovered().trim_point, Slot(2));
  report(3, 7);
  EXPECT_EQ(log.recovered().trim_point, durable);
  report(3, 1);
  EXPECT_EQ(log.recovered().trim_point, durable) << "an old report may come late";

  choose(8, 14);
  EXPECT_GT(machine.durable(), durable);
  EXPECT_EQ(log.recovered().trim_point, durable);
  node->SetDisk({.room = Room::kToFree, .missing_bytes = 1, .directory = "data"});
  node->Turn();
  EXPECT_EQ(log.recovered().trim_point, machine.durable()) << "the disk has no room for what others lack";
}

TEST_F(NodeTest, DamageInTheLogIsToldWhenAPeerAsksForWhatIsThere) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  Options options;
  options.tail_bytes_max = 0;
  const auto node = Start(log, machine, options);
  node->OnMessage(
      From(2, 1, Accept{.ballot = B(1, 2), .chosen_index = Slot(1), .entries = {{Slot(1), Value("a", B(1, 2))}}}));
  node->Turn();
  ASSERT_EQ(machine.applied(), Slot(1));
  log.is_damaged = true;
  transport_.sent.clear();
  node->OnMessage(
      From(3, 1, Fetch{.stream = 1, .number = 1, .position = {Slot(1)}, .last_slot = Slot(1), .credit = 1}));
  node->Turn();
  node->Turn();
  EXPECT_THAT(node->TakeProblems(), ElementsAre(testing::StartsWith("the log is damaged. First wait until n3")));
  ASSERT_THAT(transport_.sent, SizeIs(1));
  EXPECT_TRUE(std::get<FetchAnswer>(transport_.sent[0].message).IsEmpty()) << "the peer asks another";
}

TEST_F(NodeTest, ANodeThatLacksWhatAnotherHasTrimmedAwayDoesNotStand) {
  for (const uint64_t trim_point : {5, 0}) {
    check::LogInMemory log(1, Voters(3));
    EchoMachine machine;
    const auto node = Start(log, machine);
    transport_.sent.clear();
    while (transport_.sent.empty()) Pass(*node, Milliseconds(10));
    const uint64_t poll = std::get<Poll>(transport_.sent.back().message).poll;
    node->OnMessage(
        From(2, 1, PollAnswer{.poll = poll, .granted = true, .trim_point = Slot(trim_point), .chosen_index = Slot(5)}));
    node->Turn();
    EXPECT_EQ(node->replica().role(), trim_point == 0 ? Role::kCandidate : Role::kFollower);
  }
}

TEST_F(NodeTest, RefusesAStoreThatLacksWhatWasTrimmedAway) {
  check::LogInMemory log(1, Voters(1));
  {
    EchoMachine machine;
    const auto node = Start(log, machine);
    LeadAndExecute(*node, {"a", "b", "c"});
  }
  log.Trim(Slot(2), Slot::Max());
  EchoMachine machine;
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  ASSERT_FALSE(node.ok());
  EXPECT_THAT(std::string(node.status().message()), HasSubstr("the log no longer has the slots up to 2"));
}

TEST_F(NodeTest, RefusesADirectoryThatWasFormattedAnew) {
  Configuration configuration = Voters(3);
  configuration.members[0].incarnation = Incarnation(555);
  check::LogInMemory log(1, configuration);
  EchoMachine machine;
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  ASSERT_FALSE(node.ok());
  EXPECT_THAT(std::string(node.status().message()), HasSubstr("another data directory"));
}

// What follows a configuration may be for newer versions only, also where it is applied again.
TEST_F(NodeTest, AnOldVersionAppliesNothingAfterAnUpgrade) {
  const FeatureLevel newer{.number = kSpokenLevel + 1, .version = "9.0"};
  Configuration upgraded = Voters(3);
  upgraded.level = newer;
  const Ballot ballot = B(1, 3);
  const EntryPtr change = std::make_shared<const Entry>(
      Entry{.kind = EntryKind::kConfiguration, .proposer = ballot, .log_time = {}, .payload = upgraded.Encode()});
  check::LogInMemory log(1, Voters(3));
  {
    EchoMachine machine;
    const auto node = Start(log, machine, {.speaks = newer});
    node->OnMessage(From(3, 1, Accept{.ballot = ballot, .chosen_index = Slot(1), .entries = {{Slot(1), change}}}));
    node->Turn();
    ASSERT_EQ(machine.applied(), Slot(1));
  }
  EchoMachine machine;
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  ASSERT_FALSE(node.ok());
  EXPECT_THAT(std::string(node.status().message()), HasSubstr("install version 9.0 or a later one"));
  EXPECT_EQ(machine.applied(), kNoSlot);
}

TEST_F(NodeTest, AnOldVersionAppliesNothingToAStateThatIsNewerAlready) {
  Configuration members = Voters(1);
  members.level = {.number = kSpokenLevel + 1, .version = "9.0"};
  check::LogInMemory log(1, members);
  {
    EchoMachine machine;
    const auto node = Start(log, machine, {.speaks = members.level});
    LeadAndExecute(*node, {"a", "b", "c"});
  }
  EchoMachine machine;
  const auto node = Node::Start(Options(), log, machine, transport_, clock_, Life(9), 9);
  EXPECT_THAT(std::string(node.status().message()), HasSubstr("install version 9.0 or a later one"));
  EXPECT_EQ(machine.applied(), kNoSlot);
}

// A command of the leader of three, which the others have not answered.
class ProposedTest : public NodeTest {
 protected:
  ProposedTest() {
    LeadOfThree(*node_);
    node_->Propose("mine", kTimeNever, Into(ends_));
    node_->Turn();
  }

  check::LogInMemory log_{1, Voters(3)};
  EchoMachine machine_;
  const std::unique_ptr<Node> node_ = Start(log_, machine_);
  std::vector<ProposalEnd> ends_;
};

TEST_F(ProposedTest, ACommandWhoseSlotWasTakenNeverHappened) {
  EXPECT_THAT(ends_, IsEmpty());
  // n3 wins a higher ballot and has another value chosen in the same slot.
  const Ballot higher = B(node_->replica().ballot().round + 1, 3);
  node_->OnMessage(
      From(3, 1, Accept{.ballot = higher, .chosen_index = Slot(1), .entries = {{Slot(1), Value("theirs", higher)}}}));
  node_->Turn();
  ASSERT_THAT(ends_, SizeIs(1));
  EXPECT_EQ(ends_[0].kind, ProposalEnd::Kind::kSuperseded);
  EXPECT_THAT(machine_.commands, ElementsAre("theirs"));
}

TEST_F(ProposedTest, ACutOffLeaderLosesSightOfWhatItHasProposed) {
  Pass(*node_, Milliseconds(300));
  EXPECT_THAT(ends_, IsEmpty()) << "the others are silent for a moment only";
  Pass(*node_, Milliseconds(400));
  ASSERT_THAT(ends_, SizeIs(1));
  EXPECT_EQ(ends_[0].kind, ProposalEnd::Kind::kUnknown);
  EXPECT_TRUE(node_->replica().IsCutOff(clock_.now));
  node_->OnMessage(From(2, 1, StateReport()));
  EXPECT_TRUE(node_->replica().IsCutOff(clock_.now)) << "it would have come even if nobody heard this node";
}

TEST_F(ProposedTest, AFormerLeaderThatDoesNotLearnWhatBecameOfACommandSaysSo) {
  // n3 leads from now on, and is heard; but what it had chosen does not come.
  const Ballot higher = B(node_->replica().ballot().round + 1, 3);
  for (uint64_t beat = 1; beat <= 14; ++beat) {
    node_->OnMessage(From(3, 1, Heartbeat{.ballot = higher, .probe = beat, .chosen_index = Slot(1)}));
    Pass(*node_, Milliseconds(100));
  }
  EXPECT_THAT(ends_, IsEmpty());
  Pass(*node_, Milliseconds(200));
  ASSERT_THAT(ends_, SizeIs(1));
  EXPECT_EQ(ends_[0].kind, ProposalEnd::Kind::kUnknown);
}

TEST_F(NodeTest, ReadsWaitUntilTheStateMachineIsFreshEnough) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  Pass(*node, Seconds(2));
  std::vector<std::string> seen;
  node->Propose("a", kTimeNever, [](ProposalEnd) {});
  node->Turn();
  node->Read([&](ReadEnd end) {
    EXPECT_TRUE(end.granted);
    seen = machine.commands;
  });
  node->Turn();
  EXPECT_THAT(seen, ElementsAre("a"));
}

TEST_F(NodeTest, ReadsUnderTheLeaseNeedNoTurn) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  EXPECT_FALSE(node->ReadUnderLease());
  Pass(*node, Seconds(2));
  EXPECT_TRUE(node->ReadUnderLease());
  EXPECT_EQ(node->read_counts().under_lease, 1u);
  const LeaseView view = node->published().Look();
  EXPECT_EQ(view.ballot, node->replica().ballot());
  EXPECT_EQ(view.index, node->replica().chosen_index());
  // The lease is checked against the time at which the read arrives, whatever the node has done since.
  clock_.now = view.until;
  EXPECT_FALSE(node->ReadUnderLease());
}

TEST_F(NodeTest, TheReadIndexIsPublishedBeforeTheAnswerThatDependsOnIt) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  const auto node = Start(log, machine);
  Pass(*node, Seconds(2));
  const Slot before = node->published().Look().index;
  Slot at_answer;
  node->Propose("a", kTimeNever, [&](ProposalEnd) { at_answer = node->published().Look().index; });
  node->Turn();
  EXPECT_EQ(at_answer, before.Next());
}

TEST_F(NodeTest, TheLeaseIsWithdrawnBeforeTheWaiverLeaves) {
  // The second node only answers.
  check::LogInMemory log(1, Voters(2));
  EchoMachine machine;
  const auto node = Start(log, machine);
  for (int step = 0; step < 400 && !node->ReadUnderLease(); ++step) {
    Pass(*node, Milliseconds(10));
    for (const Envelope& sent : std::exchange(transport_.sent, {})) AnswerAs(2, sent, *node);
  }
  ASSERT_TRUE(node->ReadUnderLease());
  bool waived = false;
  transport_.on_send = [&](const Envelope& envelope) {
    if (!std::holds_alternative<Waiver>(envelope.message)) return;
    waived = true;
    EXPECT_EQ(node->published().Look(), LeaseView());
  };
  EXPECT_GT(node->NextDeadline(), clock_.Now());
  ASSERT_EQ(node->TransferLeadership(), TransferResult::kBegun);
  EXPECT_LE(node->NextDeadline(), clock_.Now()) << "the others would not be told before something else happens";
  node->Turn();
  EXPECT_TRUE(waived);
  EXPECT_FALSE(node->ReadUnderLease());
}

TEST_F(NodeTest, WithItsLeaseOffALeaderTakesAQuorumRound) {
  check::LogInMemory log(1, Voters(1));
  EchoMachine machine;
  Options options;
  options.uses_lease = false;
  auto node = Node::Start(options, log, machine, transport_, clock_, Life(1), 1);
  ASSERT_TRUE(node.ok());
  Pass(**node, Seconds(2));
  EXPECT_FALSE((*node)->ReadUnderLease());
  bool granted = false;
  (*node)->Read([&](ReadEnd end) { granted = end.granted; });
  EXPECT_FALSE(granted);
  (*node)->Turn();
  EXPECT_TRUE(granted);
  EXPECT_EQ((*node)->read_counts().by_round, 1u);
  EXPECT_EQ((*node)->read_counts().under_lease, 0u);
}

TEST_F(NodeTest, RefusesAReadWithoutALeader) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  std::vector<ReadEnd> ends;
  node->Read([&](ReadEnd end) { ends.push_back(end); });
  node->Turn();
  ASSERT_THAT(ends, SizeIs(1));
  EXPECT_FALSE(ends[0].granted);
  EXPECT_EQ(ends[0].reason, RefusedRead::Reason::kNoLeader);
}

TEST_F(NodeTest, SendsBeforeItWrites) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  const Ballot ballot = B(4, 2);
  node->OnMessage(From(2, 1, Accept{.ballot = ballot, .chosen_index = {}, .entries = {{Slot(1), Value("v", ballot)}}}));
  EXPECT_EQ(log.appends, 0);
  node->Turn();
  EXPECT_EQ(log.appends, 1);
  ASSERT_THAT(transport_.sent, SizeIs(1));
  EXPECT_TRUE(std::holds_alternative<Accepted>(transport_.sent[0].message));
}

TEST_F(NodeTest, AVoteLeavesBeforeEarlierEntriesAreApplied) {
  check::LogInMemory log(1, Voters(3));
  EchoMachine machine;
  const auto node = Start(log, machine);
  const Ballot ballot = B(4, 2);
  node->OnMessage(From(2, 1, Accept{.ballot = ballot, .chosen_index = {}, .entries = {{Slot(1), Value("a", ballot)}}}));
  node->Turn();
  int votes = 0;
  transport_.on_send = [&](const Envelope& envelope) {
    if (!std::holds_alternative<Accepted>(envelope.message)) return;
    ++votes;
    EXPECT_EQ(log.votes.count(Slot(2)), 1u) << "it is durable";
    EXPECT_THAT(machine.commands, IsEmpty());
  };
  node->OnMessage(
      From(2, 1, Accept{.ballot = ballot, .chosen_index = Slot(1), .entries = {{Slot(2), Value("b", ballot)}}}));
  node->Turn();
  EXPECT_EQ(votes, 1);
  EXPECT_THAT(machine.commands, ElementsAre("a"));
}

TEST_F(NodeTest, AnswersAPeerFromTheLog) {
  check::LogInMemory log(1, Voters(3));
  Options options;
  options.tail_bytes_max = 0;  // nothing applied stays in memory
  EchoMachine machine;
  auto started = Node::Start(options, log, machine, transport_, clock_, Life(1), 1);
  ASSERT_TRUE(started.ok());
  Node& node = **started;
  const Ballot ballot = B(4, 2);
  node.OnMessage(From(2, 1,
                      Accept{.ballot = ballot,
                             .chosen_index = Slot(2),
                             .entries = {{Slot(1), Value("a", ballot)}, {Slot(2), Value("b", ballot)}}}));
  node.Turn();
  ASSERT_THAT(machine.commands, SizeIs(2));
  EXPECT_EQ(machine.answered, 0u) << "nobody waits for the answers here";
  transport_.sent.clear();
  for (const uint64_t stream : {1, 2, 3}) {
    node.OnMessage(From(
        3, 1,
        Fetch{
            .stream = stream, .number = stream, .position = {.slot = Slot(1)}, .last_slot = Slot(2), .credit = 1000}));
  }
  node.Turn();
  EXPECT_THAT(transport_.sent, IsEmpty()) << "whoever has a request comes first";
  EXPECT_EQ(node.NextDeadline(), Time::min());
  node.Turn();
  ASSERT_THAT(transport_.sent, SizeIs(1));
  const auto& answer = std::get<FetchAnswer>(transport_.sent[0].message);
  EXPECT_EQ(answer.stream, 3u) << "the peer has begun anew";
  EXPECT_THAT(answer.entries, SizeIs(2));
  EXPECT_GT(node.NextDeadline(), clock_.now) << "nothing more is read for it";
}

}  // namespace
}  // namespace decree::paxos
