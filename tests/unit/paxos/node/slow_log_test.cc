// A log whose disk is slow is written by another thread, and nobody waits for it who need not.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/paxos/node/node_fixture.h"

namespace decree::paxos {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class SlowLogTest : public NodeTest {
 protected:
  SlowLogTest() {
    log_.on_append = [this] { clock_.now += sync_; };
  }
  // The log turns slow under this node, which waits for it a few times.
  void Slow(Node& node) {
    sync_ = Milliseconds(5);
    int waits = -1;
    for (size_t ended = 1; ended == 1; ended = std::exchange(ends_, {}).size(), ++waits) {
      node.Propose("slow", kTimeNever, Into(ends_));
      node.Turn();
    }
    EXPECT_GT(waits, 1) << "any disk is slow once";
    FinishAll(node);
    ends_.clear();
    machine_.commands.clear();
  }
  // Proposes a command that has to wait for the other thread.
  BackgroundWork Begin(Node& node, const std::string& command) {
    node.Propose(command, kTimeNever, Into(ends_));
    node.Turn();
    std::optional<BackgroundWork> work = node.TakeLogWork();
    CHECK(work.has_value()) << "the node writes the log itself";
    return *std::move(work);
  }
  // What the other thread does, and what the node makes of it.
  static void Finish(const BackgroundWork& work, Node& node) {
    work.run();
    work.done();
    node.Turn();
  }
  static void FinishAll(Node& node) {
    while (const std::optional<BackgroundWork> work = node.TakeLogWork()) Finish(*work, node);
  }

  check::LogInMemory log_{1, Voters(1)};
  EchoMachine machine_;
  Duration sync_ = Duration::zero();
  std::vector<ProposalEnd> ends_;
};

TEST_F(SlowLogTest, ACommandWaitsForItAndTheRestGoesOn) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  EXPECT_FALSE(node->TakeLogWork().has_value());
  Slow(*node);

  const BackgroundWork work = Begin(*node, "a");
  EXPECT_EQ(node->log(), nullptr);
  EXPECT_THAT(ends_, IsEmpty());
  bool is_read = false;
  node->Read([&](ReadEnd end) { is_read = end.granted; });
  EXPECT_TRUE(is_read);
  node->Propose("b", kTimeNever, Into(ends_));
  node->Propose("c", kTimeNever, Into(ends_));
  node->Turn();
  EXPECT_FALSE(node->TakeLogWork().has_value()) << "one after the other";
  EXPECT_GT(node->NextDeadline(), clock_.now) << "it has nothing to do but wait";

  const int before = log_.appends;
  Finish(work, *node);
  EXPECT_THAT(ends_, SizeIs(1));
  FinishAll(*node);
  EXPECT_THAT(ends_, SizeIs(3));
  EXPECT_LE(log_.appends, before + 3) << "what gathers makes one group";
  EXPECT_THAT(machine_.commands, testing::ElementsAre("a", "b", "c"));
}

TEST_F(SlowLogTest, AFastLogIsWrittenOnTheOtherThreadOnRequest) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  node->AlwaysHandOutLogWork();
  const BackgroundWork work = Begin(*node, "a");
  EXPECT_THAT(ends_, IsEmpty());
  Finish(work, *node);
  EXPECT_THAT(ends_, SizeIs(1));
}

TEST_F(SlowLogTest, TheNextWriteBeginsBeforeTheLastIsApplied) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  const BackgroundWork work = Begin(*node, "a");
  node->Propose("b", kTimeNever, Into(ends_));
  std::optional<BackgroundWork> next;
  node->WhenLogWriteWaits([&] {
    next = node->TakeLogWork();
    EXPECT_THAT(machine_.commands, IsEmpty());
  });
  Finish(work, *node);
  EXPECT_TRUE(next.has_value());
  EXPECT_THAT(machine_.commands, testing::ElementsAre("a"));
}

TEST_F(SlowLogTest, OnceItIsFastAgainItIsWrittenAtOnce) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  for (int i = 0; i < 1000; ++i) Finish(Begin(*node, "slow for long"), *node);
  FinishAll(*node);
  ends_.clear();
  sync_ = Duration::zero();
  const Time slow_until = clock_.now + LogWorker::kSlowForMax;
  while (clock_.now <= slow_until) {
    Pass(*node, Milliseconds(10));
    FinishAll(*node);
  }
  node->Propose("fast again", kTimeNever, Into(ends_));
  node->Turn();
  EXPECT_THAT(ends_, SizeIs(1));
  EXPECT_FALSE(node->TakeLogWork().has_value());
}

TEST_F(SlowLogTest, AHangingWriteIsKnownBeforeItEnds) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  const BackgroundWork work = Begin(*node, "a");
  Pass(*node, Options().election_timeout_max);
  EXPECT_FALSE(node->IsLogHanging());
  Pass(*node, Options().StallTimeout());
  EXPECT_TRUE(node->IsLogHanging());
  Finish(work, *node);
  EXPECT_FALSE(node->IsLogHanging());
}

TEST_F(SlowLogTest, ASoleVoterKeepsLeadingThroughASlowWrite) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  const BackgroundWork work = Begin(*node, "a");
  EXPECT_EQ(node->replica().role(), Role::kLeader);
  Pass(*node, 2 * Options().election_timeout_min);
  EXPECT_EQ(node->replica().role(), Role::kLeader);
  Finish(work, *node);
  FinishAll(*node);
  EXPECT_NE(node->log(), nullptr);
}

TEST_F(SlowLogTest, IsTrimmedHoweverMuchIsWritten) {
  Options options;
  options.checkpoint_bytes = 1;
  const auto node = Start(log_, machine_, options);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  const Slot before = log_.recovered().trim_point;
  std::optional<BackgroundWork> work = Begin(*node, "a");
  for (int i = 0; i < 20; ++i) {
    node->Propose("waits already", kTimeNever, Into(ends_));
    node->Turn();
    Finish(*work, *node);
    work = node->TakeLogWork();
    ASSERT_TRUE(work.has_value());
  }
  EXPECT_GT(log_.recovered().trim_point, before.Plus(5));
}

TEST_F(SlowLogTest, WhatAFullDiskHasRefusedIsWrittenBeforeWhatCameMeanwhile) {
  check::LogInMemory log(1, Voters(3));
  log.on_append = log_.on_append;
  const auto node = Start(log, machine_);
  const Ballot ballot = B(4, 2);
  uint64_t slot = 0;
  const auto accept = [&] {
    ++slot;
    node->OnMessage(From(2, 1, Accept{.ballot = ballot, .entries = {{Slot(slot), Value("v", ballot)}}}));
    node->Turn();
  };
  sync_ = Milliseconds(5);
  while (node->log() != nullptr) accept();
  accept();
  log.is_full = true;
  Finish(*node->TakeLogWork(), *node);
  EXPECT_LT(log.recovered().last_slot, Slot(slot - 1));
  log.is_full = false;
  Pass(*node, Milliseconds(300));
  FinishAll(*node);
  EXPECT_EQ(log.recovered().last_slot, Slot(slot));
}

TEST_F(SlowLogTest, ACommandThatAFullDiskHasRefusedIsExecutedOnce) {
  const auto node = Start(log_, machine_);
  LeadAndExecute(*node, {"fast"});
  Slow(*node);
  const BackgroundWork work = Begin(*node, "a");
  log_.is_full = true;
  node->Propose("b", kTimeNever, Into(ends_));
  Finish(work, *node);
  EXPECT_THAT(ends_, IsEmpty());
  log_.is_full = false;
  for (int i = 0; i < 30; ++i) {
    Pass(*node, Milliseconds(10));
    FinishAll(*node);
  }
  EXPECT_THAT(ends_, SizeIs(2));
  EXPECT_THAT(machine_.commands, testing::ElementsAre("a", "b"));
}

}  // namespace
}  // namespace decree::paxos
