#include "paxos/node/snapshot_transfer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/paxos/node/node_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// n1 lacks what the log of n2 does not have any more. Both are real; what they say passes through the test.
class SnapshotTransferTest : public NodeTest {
 protected:
  SnapshotTransferTest() {
    Options options;
    options.tail_bytes_max = 0;
    source_ = Start(source_log_, source_machine_, options);
    for (const char* const command : {"a", "b", "c", "d"}) Choose(*source_, command);
    source_log_.Trim(Slot(3), Slot::Max());
    source_ = Start(source_log_, source_machine_, options);
    Pass(*source_, Milliseconds(10));
    transport_.sent.clear();
  }

  // The leader, n3, has had this chosen.
  void Choose(Node& node, const std::string& command) {
    const Slot slot = node.replica().chosen_index().Next();
    node.OnMessage(From(3, node.replica().self().node.value(),
                        Accept{.ballot = ballot_, .chosen_index = slot, .entries = {{slot, Value(command, ballot_)}}}));
    node.Turn();
  }
  void Work(Node& node) {
    while (const std::optional<BackgroundWork> work = node.TakeBackgroundWork()) {
      work->run();
      work->done();
    }
    node.Turn();
  }
  // Lets both go on, and carries what they say to each other.
  void Exchange(Duration duration) {
    for (const Time end = clock_.now + duration; clock_.now < end;) {
      Pass(*node_, Milliseconds(10));
      Pass(*source_, Milliseconds(10));
      for (const Envelope& sent : std::exchange(transport_.sent, {})) {
        if (!passes_(sent)) continue;
        if (sent.to == NodeId(1)) node_->OnMessage(sent);
        if (sent.to == NodeId(2)) source_->OnMessage(sent);
      }
      Work(*source_);
      Work(*node_);
    }
  }

  Ballot ballot_ = B(1, 3);
  check::LogInMemory log_{1, Voters(3)};
  check::LogInMemory source_log_{2, Voters(3)};
  EchoMachine machine_;
  EchoMachine source_machine_;
  std::unique_ptr<Node> node_ = Start(log_, machine_);
  std::unique_ptr<Node> source_;
  std::function<bool(const Envelope&)> passes_ = [](const Envelope&) { return true; };
};

TEST_F(SnapshotTransferTest, ANodeThatLacksMoreThanAnyLogHasTakesTheStateOfAnother) {
  std::vector<std::string> ends;
  node_->Read([&](ReadEnd end) { ends.emplace_back(end.granted ? "granted" : "refused"); });
  Exchange(Seconds(8));
  EXPECT_THAT(machine_.commands, ElementsAre("a", "b", "c", "d"));
  EXPECT_EQ(node_->replica().chosen_index(), Slot(4));
  EXPECT_EQ(node_->replica().acceptor().trim_point(), Slot(4));
  EXPECT_EQ(log_.recovered().trim_point, Slot(4));
  ballot_ = B(99, 3);  // the two have had elections meanwhile
  Choose(*node_, "e");
  EXPECT_EQ(machine_.commands.back(), "e");
  node_ = Start(log_, machine_);
  EXPECT_EQ(node_->replica().chosen_index(), Slot(5));
}

TEST_F(SnapshotTransferTest, AStateForANewerVersionEndsTheProcess) {
  for (const uint32_t level : {kSpokenLevel, kSpokenLevel + 1}) {
    Configuration members = Voters(3);
    members.level = {.number = level, .version = level > 1 ? "9.9.9" : ""};
    machine_ = EchoMachine();
    machine_.configuration_of_others = members.Encode();
    check::LogInMemory log(1, Voters(3));
    // The read must outlast the transfer, which would otherwise count as a stall.
    node_ = Start(log, machine_, {.election_timeout_max = Seconds(5)});
    node_->OnMessage(From(3, 1, Heartbeat{.ballot = ballot_, .chosen_index = Slot(4)}));
    std::string read;
    node_->Read([&](ReadEnd end) { read = end.granted ? "granted" : "refused"; });
    node_->Turn();
    for (const Envelope& sent : std::exchange(transport_.sent, {})) {
      const auto* const asked = std::get_if<ReadIndexRequest>(&sent.message);
      if (asked == nullptr) continue;
      node_->OnMessage(
          From(3, 1, ReadIndexAnswer{.request = asked->request, .served = true, .index = Slot(4), .ballot = ballot_}));
    }
    Exchange(Seconds(8));
    EXPECT_EQ(machine_.applied(), Slot(4));
    const bool is_known = level == kSpokenLevel;
    EXPECT_EQ(read, is_known ? "granted" : "refused");
    EXPECT_THAT(node_->replica().WhyItMustEnd(), HasSubstr(is_known ? "" : "install version 9.9.9"));
    EXPECT_EQ(node_->replica().is_halted(), !is_known);
    node_.reset();
  }
}

// As if the process had ended between the two.
TEST_F(SnapshotTransferTest, AStartCutsTheLogOffWhereAStateWasInstalled) {
  Choose(*node_, "a");
  const std::unique_ptr<SnapshotWriter> writer = machine_.ReceiveSnapshot(Slot(4), 4);
  for (const std::string& command : source_machine_.commands) ASSERT_TRUE(writer->Write(command).ok());
  ASSERT_TRUE(writer->Install().ok());
  node_ = Start(log_, machine_);
  EXPECT_EQ(node_->replica().chosen_index(), Slot(4));
  EXPECT_EQ(log_.recovered().trim_point, Slot(4));
  Choose(*node_, "e");
  EXPECT_EQ(machine_.commands.size(), 5u);
}

TEST_F(SnapshotTransferTest, AStateIsTakenInWhileASlowDiskHasMuchToWrite) {
  log_.on_append = [this] { clock_.now += Milliseconds(20); };
  std::optional<BackgroundWork> writing;
  bool was_slow = false;
  for (uint64_t slot = 5; slot < 2000 && machine_.applied() == kNoSlot; ++slot) {
    node_->OnMessage(From(
        3, 1,
        Accept{
            .ballot = ballot_, .chosen_index = kNoSlot, .entries = {{Slot(slot), Value("not chosen yet", ballot_)}}}));
    if (writing.has_value()) {
      writing->run();
      writing->done();
    }
    node_->Turn();
    writing = node_->TakeLogWork();
    was_slow |= writing.has_value();
    Exchange(Milliseconds(10));
  }
  EXPECT_TRUE(was_slow);
  EXPECT_EQ(machine_.applied(), Slot(4));
}

TEST_F(SnapshotTransferTest, AStateIsKeptForSomeMinutesAfterTheLastQuestion) {
  const auto ask = [&](uint64_t number, Slot slot, const std::string& position) {
    transport_.sent.clear();
    source_->OnMessage(From(1, 2, SnapshotRequest{.number = number, .slot = slot, .position = position}));
    source_->Turn();
    Work(*source_);
    for (const Envelope& sent : transport_.sent) {
      if (const auto* const answer = std::get_if<SnapshotAnswer>(&sent.message)) return *answer;
    }
    return SnapshotAnswer();
  };
  const SnapshotAnswer first = ask(1, kNoSlot, "");
  EXPECT_EQ(first.slot, Slot(4));
  EXPECT_EQ(first.piece.bytes, "a");
  Choose(*source_, "e");
  clock_.now += Seconds(290);
  EXPECT_EQ(ask(2, Slot(4), first.piece.next).piece.bytes, "b");
  EXPECT_EQ(ask(3, Slot(5), "").slot, kNoSlot);
  EXPECT_LE(source_->NextDeadline(), clock_.now + Seconds(300));
  clock_.now += Seconds(301);
  source_->Turn();
  EXPECT_EQ(ask(4, Slot(4), first.piece.next).slot, kNoSlot);

  EXPECT_EQ(ask(5, kNoSlot, "").slot, Slot(5));
  source_->OnMessage(From(1, 2, StateReport{.states = {}, .held = Slot(5)}));
  source_->Turn();
  EXPECT_EQ(ask(6, Slot(5), "").slot, kNoSlot) << "it has the state";
}

TEST_F(SnapshotTransferTest, AStateThatCannotBeWrittenIsToldAndTriedAgain) {
  machine_.refuses = true;
  Exchange(Seconds(8));
  EXPECT_EQ(machine_.applied(), kNoSlot);
  EXPECT_THAT(node_->TakeProblems(), testing::Contains(HasSubstr("it is refused")));
  machine_.refuses = false;
  Exchange(Seconds(70));
  EXPECT_EQ(machine_.applied(), Slot(4));
}

TEST(StateInPiecesTest, NothingIsWrittenBehindAPieceThatIsMissing) {
  EchoMachine machine;
  std::vector<std::string> told;
  SnapshotTransfer transfer(
      machine, 1, [](const SnapshotRead&, const SnapshotAnswer&) {},
      [&](uint64_t attempt, const Status& written) { told.push_back(StrCat(attempt, written.ok() ? "+" : "-")); });
  const auto receive = [&](uint64_t attempt, const std::string& bytes) {
    transfer.Write({.attempt = attempt, .slot = Slot(4), .total_bytes = 2, .bytes = bytes, .is_last = bytes == "b"});
    return *transfer.TakeWork();
  };
  machine.refuses = true;
  const BackgroundWork first = receive(7, "a");
  const BackgroundWork second = receive(7, "b");
  first.run();
  machine.refuses = false;
  second.run();
  first.done();
  second.done();
  EXPECT_THAT(told, ElementsAre("7-"));
}

// n1's disk has room for one state only.
class NarrowDiskTest : public SnapshotTransferTest {
 protected:
  NarrowDiskTest() {
    machine_.room = 6;
    Choose(*node_, "mine");
    passes_ = [this](const Envelope& sent) {
      // What n3 has is all that it says.
      if (sent.to == NodeId(3) && third_speaks_) {
        node_->OnMessage(From(
            3, 1, StateReport{.states = {{.slot = third_holds_}}, .held = third_holds_, .trim_point = third_holds_}));
      }
      return passes_snapshots_ || !std::holds_alternative<SnapshotAnswer>(sent.message);
    };
  }

  Slot third_holds_ = Slot(4);
  bool third_speaks_ = true;
  bool passes_snapshots_ = true;
};

TEST_F(NarrowDiskTest, TheOldStateIsGivenUpFirst) {
  const auto wait_until_given_up = [&] {
    while (machine_.has_state()) Exchange(Milliseconds(100));
  };
  wait_until_given_up();
  passes_snapshots_ = false;
  const auto expect_votes_only = [&] {
    EXPECT_FALSE(node_->replica().may_serve());
    EXPECT_THAT(node_->replica().Obstacles(), ElementsAre(HasSubstr("store was deleted")));
    std::vector<bool> granted;
    node_->Read([&](ReadEnd end) { granted.push_back(end.granted); });
    Exchange(Seconds(5));
    EXPECT_THAT(granted, ElementsAre(false));
    EXPECT_EQ(node_->replica().role(), Role::kFollower);
    EXPECT_EQ(node_->replica().chosen_index(), Slot(1));
    transport_.sent.clear();
    ballot_.round += 100;
    node_->OnMessage(
        From(3, 1, Accept{.ballot = ballot_, .chosen_index = {}, .entries = {{Slot(6), Value("f", ballot_)}}}));
    node_->OnMessage(From(2, 1, SnapshotRequest{.number = 1}));
    node_->Turn();
    EXPECT_THAT(transport_.sent, testing::Contains(testing::Truly([](const Envelope& sent) {
                  return std::holds_alternative<Accepted>(sent.message);
                })));
    EXPECT_THAT(transport_.sent, testing::Contains(testing::Truly([](const Envelope& sent) {
                  const auto* const answer = std::get_if<SnapshotAnswer>(&sent.message);
                  return answer != nullptr && answer->slot == kNoSlot;
                })));
  };
  expect_votes_only();
  node_ = Start(log_, machine_);
  expect_votes_only();

  passes_snapshots_ = true;
  Exchange(Seconds(40));
  EXPECT_THAT(machine_.commands, ElementsAre("a", "b", "c", "d", "f")) << "the last with the help of its own vote";
  EXPECT_TRUE(node_->replica().may_serve());
}

// With both given up, the loss of the third would be the end of what only they held.
TEST_F(NarrowDiskTest, TheOldStateIsKeptWhileAnotherLacksMore) {
  third_holds_ = kNoSlot;
  Exchange(Seconds(20));
  EXPECT_TRUE(machine_.has_state());
  EXPECT_THAT(node_->TakeProblems(), testing::Contains(HasSubstr("once no other member is further behind")));
  third_holds_ = Slot(1);  // as much as this one
  Exchange(Seconds(4));    // however often it has tried before
  EXPECT_THAT(machine_.commands, ElementsAre("a", "b", "c", "d"));
}

TEST_F(NarrowDiskTest, TheOldStateIsKeptUntilTheOthersHaveSaidWhatTheyHave) {
  third_speaks_ = false;
  Exchange(Seconds(40));
  EXPECT_THAT(machine_.commands, ElementsAre("mine"));
  Exchange(Seconds(100));
  EXPECT_THAT(machine_.commands, ElementsAre("a", "b", "c", "d")) << "as if the third were lost";
}

// What the log has below a state that was installed was never chosen, and nothing but that state may tell so.
TEST_F(NarrowDiskTest, TheOldStateIsKeptUntilTheLogIsCutOffBelowIt) {
  log_.has_room_to_drop = false;
  Exchange(Seconds(20));
  EXPECT_TRUE(machine_.has_state());
  EXPECT_THAT(node_->TakeProblems(), testing::Contains(HasSubstr("too full to replace the store")));
  log_.has_room_to_drop = true;
  Exchange(Seconds(100));
  EXPECT_THAT(machine_.commands, ElementsAre("a", "b", "c", "d"));
}

TEST_F(NarrowDiskTest, TheOldStateIsKeptWhereTheNewOneHasNoRoomEither) {
  machine_.room = 3;
  Exchange(Seconds(20));
  EXPECT_TRUE(machine_.has_state());
  EXPECT_THAT(node_->TakeProblems(), testing::Contains(HasSubstr("there is no room at all")));
}

}  // namespace
}  // namespace decree::paxos
