#include "paxos/node/apply_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/core/learner/state_comparison.h"
#include "tests/unit/paxos/node/node_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class ApplyQueueTest : public testing::Test {
 protected:
  // Slots from the next one on, each with a command of this size.
  void Add(size_t count, size_t bytes = 10) {
    std::vector<ChosenEntry> entries;
    for (size_t i = 0; i < count; ++i) {
      last_ = last_.Next();
      entries.push_back({.slot = last_, .entry = Value(std::string(bytes, '.'), B(1, 1))});
    }
    queue_.Add(std::move(entries));
  }
  // How many slots each batch has that may be applied now.
  std::vector<size_t> TakeAll() {
    std::vector<size_t> sizes;
    for (;;) {
      const ApplyQueue::Batch batch = queue_.Take();
      EXPECT_EQ(batch.slots.size(), batch.entries.size());
      if (batch.entries.empty()) return sizes;
      machine_.Apply(batch.slots, nullptr);
      sizes.push_back(batch.slots.size());
    }
  }

  FakeClock clock_;
  EchoMachine machine_;
  // Does what other threads are asked for, and says how much that was.
  size_t ReadAll() {
    size_t count = 0;
    for (; const std::optional<BackgroundWork> work = queue_.TakeWork(); ++count) {
      work->run();
      work->done();
    }
    return count;
  }

  int reads_ended_ = 0;
  ApplyQueue queue_{machine_, clock_, [this] { ++reads_ended_; }};
  Slot last_;
};

TEST_F(ApplyQueueTest, SlotsAreAppliedTogetherButNotTooMany) {
  EXPECT_EQ(queue_.NextDeadline(), kTimeNever);
  Add(10);
  EXPECT_THAT(TakeAll(), ElementsAre(10));
  Add(10, 1 << 20);
  EXPECT_THAT(TakeAll(), ElementsAre(4, 4, 2)) << "it may have to pause";
  Add(2, ApplyQueue::kBytesAtOnce + 1);
  EXPECT_THAT(TakeAll(), ElementsAre(1, 1));
  const size_t before = last_.value();
  Add(2 * kStateKeptEvery);
  EXPECT_THAT(TakeAll(), ElementsAre(kStateKeptEvery - before, kStateKeptEvery, before));
  EXPECT_TRUE(queue_.empty());
}

TEST_F(ApplyQueueTest, WhatIsNeededFromTheDiskIsReadBefore) {
  std::vector<uint64_t> read;
  machine_.needs_disk = [&](Slot slot) { return slot.value() % 10 == 0; };
  machine_.on_read = [&](Slot slot) { read.push_back(slot.value()); };
  Add(25);
  EXPECT_THAT(TakeAll(), ElementsAre(9));
  EXPECT_EQ(queue_.NextDeadline(), kTimeNever) << "the end of a read is an input";
  const std::optional<BackgroundWork> first = queue_.TakeWork();
  const std::optional<BackgroundWork> second = queue_.TakeWork();
  ASSERT_TRUE(first.has_value() && second.has_value());
  EXPECT_FALSE(queue_.TakeWork().has_value());
  first->run();
  second->run();
  EXPECT_THAT(read, UnorderedElementsAre(10, 20));
  Add(10);
  first->done();
  EXPECT_EQ(reads_ended_, 1);
  EXPECT_THAT(TakeAll(), IsEmpty()) << "it needs both";
  second->done();
  EXPECT_THAT(TakeAll(), ElementsAre(20)) << "it is not asked for twice";
  EXPECT_EQ(ReadAll(), 1u) << "for what has come since";
}

TEST_F(ApplyQueueTest, NotTooMuchIsReadAtOnce) {
  machine_.needs_disk = [](Slot) { return true; };
  Add(ApplyQueue::kReadsAtOnce + 1);
  EXPECT_THAT(TakeAll(), IsEmpty());
  EXPECT_EQ(ReadAll(), ApplyQueue::kReadsAtOnce);
  EXPECT_THAT(TakeAll(), ElementsAre(ApplyQueue::kReadsAtOnce));
  EXPECT_EQ(ReadAll(), 1u);
  EXPECT_THAT(TakeAll(), ElementsAre(1));
  // Nor is much looked through that needs nothing.
  int asked = 0;
  machine_.needs_disk = [&](Slot) { return ++asked == 1; };
  Add(10, 1 << 20);
  EXPECT_THAT(TakeAll(), IsEmpty());
  EXPECT_EQ(asked, 1 + 4);
}

TEST_F(ApplyQueueTest, ASlotMayWantAllBeforeItAppliedBeforeAnythingIsRead) {
  machine_.reads_next_only = true;
  machine_.needs_disk = [](Slot slot) { return slot.value() % 3 == 0; };
  machine_.on_read = [&](Slot slot) { EXPECT_EQ(slot, machine_.applied().Next()); };
  Add(7);
  EXPECT_THAT(TakeAll(), ElementsAre(2));
  EXPECT_EQ(ReadAll(), 1u);
  EXPECT_THAT(TakeAll(), ElementsAre(3));
  EXPECT_EQ(ReadAll(), 1u);
  EXPECT_THAT(TakeAll(), ElementsAre(2));
}

TEST_F(ApplyQueueTest, ALongReadCountsAsLongAsItGetsOn) {
  machine_.needs_disk = [](Slot) { return true; };
  Add(1);
  for (const int progress : {0, 0, 1, 2, 2}) {
    machine_.read_progress = progress;
    EXPECT_THAT(TakeAll(), IsEmpty());
    EXPECT_EQ(reads_ended_, progress);
  }
}

}  // namespace
}  // namespace decree::paxos
