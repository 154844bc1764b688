// The log finds the disk full at each operation in turn that needs room.

#include <string>
#include <vector>

#include "tests/unit/paxos/log/log_fixture.h"

namespace decree::paxos {
namespace {

constexpr uint64_t kSlots = 12;

class LogOnFullDiskTest : public LogTest {
 protected:
  LogOnFullDiskTest() { options_.tail_bytes = 0; }

  // What has no room is refused for as long as there is none, and then taken.
  void AppendPatiently(std::vector<Record> records) {
    const RecordBatch batch{.ticket = Ticket(1), .records = std::move(records)};
    if (log_->Append({&batch, 1})) return;
    ++refused_;
    EXPECT_FALSE(log_->Append({&batch, 1})) << "it is still full";
    files_.SetFreeBytes(SimulatedFileSystem::kUnlimited);
    ASSERT_TRUE(log_->Append({&batch, 1}));
  }
  // Every file that a log may have is written, some more than once.
  void Work() {
    AppendPatiently({RosterRecord{{{NodeId(1), Incarnation(77)}, {NodeId(2), Incarnation(78)}}}});
    for (uint64_t slot = 1; slot <= kSlots; ++slot) {
      AppendPatiently({PromiseOf(slot), AcceptedAt(slot, std::to_string(slot) + std::string(kHalfSegment, 'x'), slot)});
      // A segment has just begun, so that the one that goes is kept for the next.
      if (slot == kSlots / 2 + 1) log_->Trim(Slot(slot), Slot::Max());
      while (const std::function<void()> work = log_->TakeBackgroundWork(true)) work();
      Idle();
    }
    is_dropped_ = log_->DropUpTo(Slot(kSlots - 3));
  }
  void ExpectTheNewest() {
    const std::vector<std::string> contents = Contents();
    ASSERT_EQ(contents.size(), 3u);
    for (uint64_t i = 0; i < 3; ++i) EXPECT_TRUE(contents[i].starts_with(StrCat(kSlots - 2 + i, "=", kSlots - 2 + i)));
  }

  int refused_ = 0;
  bool is_dropped_ = false;  // for all processes to come
};

TEST_F(LogOnFullDiskTest, GoesOnWhenThereIsRoomAndHasLostNothing) {
  uint64_t operation = 0;
  for (bool was_full = true; was_full;) {
    SCOPED_TRACE(StrCat("full at operation ", ++operation));
    ASSERT_LT(operation, 1000u);
    log_.reset();
    files_.Replace();
    SetUp();
    files_.FillAtOperation(operation);
    Work();
    was_full = !files_.IsToFill();
    ExpectTheNewest();
    files_.SetFreeBytes(SimulatedFileSystem::kUnlimited);
    LosePower();
    Open();
    EXPECT_EQ(log_->recovered().trim_point >= Slot(kSlots - 3), is_dropped_);
    // As a node does, that has installed a state.
    EXPECT_TRUE(is_dropped_ || log_->DropUpTo(Slot(kSlots - 3)));
    ExpectTheNewest();
    EXPECT_EQ(log_->recovered().promised, (Ballot{kSlots, NodeId(1)}));
    EXPECT_EQ(log_->recovered().roster.size(), 2u);
  }
  EXPECT_GT(operation, 30u);
  EXPECT_GT(refused_, 10);
}

TEST_F(LogOnFullDiskTest, MakesAPromiseDurableWhileAVoteWaitsForSpace) {
  files_.SetFreeBytes(0);
  const RecordBatch batch{.ticket = Ticket(1), .records = {AcceptedAt(1, std::string(20'000, 'x')), PromiseOf(5)}};
  ASSERT_FALSE(log_->Append({&batch, 1}));
  EXPECT_EQ(log_->durable_promise().round, 5u);
  files_.SetFreeBytes(SimulatedFileSystem::kUnlimited);
  LosePower();
  Open();
  EXPECT_EQ(log_->recovered().promised.round, 5u);
}

}  // namespace
}  // namespace decree::paxos
