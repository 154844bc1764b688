#include <string>
#include <vector>

#include "paxos/log/segments/spare_segment.h"
#include "tests/unit/paxos/log/log_fixture.h"

namespace decree::paxos {
namespace {

class SpareSegmentTest : public LogTest {
 protected:
  SpareSegmentTest() { options_.tail_bytes = 0; }

  // Two fill a segment.
  void AppendSlots(uint64_t first, uint64_t last) {
    for (uint64_t slot = first; slot <= last; ++slot) {
      Append({AcceptedAt(slot, std::string(kHalfSegment, static_cast<char>('a' + slot)))});
    }
  }
  // False if there was nothing to do.
  bool Work() {
    const std::function<void()> work = log_->TakeBackgroundWork(true);
    if (work != nullptr) work();
    return work != nullptr;
  }
  std::string Spare() { return files_.Exists(kSpare) ? files_.Contents(kSpare) : ""; }
  size_t SizeOf(uint64_t segment) { return files_.Contents(SegmentPath(segment)).size(); }

  const std::string kSpare = SpareSegment::Path(kLog);
  const std::string zeros_ = std::string(options_.segment_bytes, '\0');
};

TEST_F(SpareSegmentTest, ASegmentBeginsInAFileOfZeros) {
  EXPECT_FALSE(Work()) << "as long as the log is almost empty";
  AppendSlots(1, 1);
  EXPECT_TRUE(Work());
  EXPECT_FALSE(Work());
  EXPECT_EQ(Spare(), zeros_);
  AppendSlots(2, 3);
  EXPECT_EQ(Spare(), "");
  EXPECT_EQ(SizeOf(2), options_.segment_bytes);
  const std::vector<std::string> before = Contents();
  LosePower();
  Open();
  EXPECT_FALSE(log_->recovered().torn_tail);
  EXPECT_EQ(Contents(), before);
}

// Its syncs slow those of the log.
TEST_F(SpareSegmentTest, IsMadeAsFastAsTheLogGrows) {
  constexpr uint64_t kMiB = 1 << 20;
  Kill();
  options_.segment_bytes = 4 * kMiB;
  Open();
  const std::string value(kMiB, 'x');
  Append({AcceptedAt(1, value)});
  while (Work()) continue;
  EXPECT_GT(Spare().size(), kMiB);
  EXPECT_LT(Spare().size(), 2 * kMiB);
  Append({AcceptedAt(2, value), AcceptedAt(3, value), AcceptedAt(4, value.substr(kMiB / 2))});
  while (Work()) continue;
  EXPECT_EQ(Spare().size(), options_.segment_bytes);
}

TEST_F(SpareSegmentTest, TheLogDoesNotWaitForIt) {
  AppendSlots(1, 1);
  const std::function<void()> work = log_->TakeBackgroundWork(true);
  ASSERT_NE(work, nullptr);
  EXPECT_EQ(log_->TakeBackgroundWork(true), nullptr) << "one piece at a time";
  AppendSlots(2, 3);
  EXPECT_LT(SizeOf(2), options_.segment_bytes) << "it grows as it is written";
  work();
  AppendSlots(4, 5);
  EXPECT_EQ(SizeOf(3), options_.segment_bytes);
}

TEST_F(SpareSegmentTest, IsMadeOfASegmentThatWasTrimmed) {
  AppendSlots(1, 5);
  ASSERT_EQ(log_->Trim(Slot(4), Slot::Max()), Slot(4));
  EXPECT_EQ(Spare().size(), options_.segment_bytes) << "one of the two";
  EXPECT_NE(Spare(), zeros_);
  AppendSlots(6, 6);
  EXPECT_TRUE(Work());
  EXPECT_FALSE(Work());
  EXPECT_EQ(Spare(), zeros_);
  AppendSlots(7, 7);
  EXPECT_EQ(SizeOf(4), options_.segment_bytes);
  EXPECT_EQ(Contents().size(), 3u);
}

TEST_F(SpareSegmentTest, OneThatIsTrimmedWhileThereIsASpareOneIsTheNext) {
  AppendSlots(1, 3);
  ASSERT_TRUE(Work());
  const std::string trimmed = files_.Contents(SegmentPath(1));
  ASSERT_EQ(log_->Trim(Slot(2), Slot::Max()), Slot(2));
  EXPECT_FALSE(Work()) << "it is not removed";
  AppendSlots(4, 5);
  EXPECT_EQ(Spare(), trimmed);
  EXPECT_FALSE(files_.Exists(SegmentPath(1)));
  EXPECT_TRUE(Work());
  EXPECT_EQ(Spare(), zeros_);
}

TEST_F(SpareSegmentTest, ASegmentOfItsOwnSizeIsNotUsedAgain) {
  Append({AcceptedAt(1, std::string(2 * options_.segment_bytes, 'x'))});
  AppendSlots(2, 2);
  ASSERT_EQ(log_->Trim(Slot(1), Slot::Max()), Slot(1));
  EXPECT_EQ(Spare(), "");
}

TEST_F(SpareSegmentTest, WhatTheLogHasNoUseForIsRemovedBesideIt) {
  for (const bool has_lost_power : {false, true}) {
    AppendSlots(1, 9);
    ASSERT_EQ(log_->Trim(Slot(8), Slot::Max()), Slot(8));
    // The first one is the spare one now.
    for (const uint64_t segment : {2, 3, 4}) EXPECT_TRUE(files_.Exists(SegmentPath(segment))) << segment;
    const std::function<void()> work = log_->TakeBackgroundWork(false);
    ASSERT_NE(work, nullptr) << "a full disk needs it";
    work();
    if (has_lost_power) {
      LosePower();
      Open();
    } else {
      for (int left = 2; left > 0; --left) log_->TakeBackgroundWork(false)();
      EXPECT_EQ(log_->TakeBackgroundWork(false), nullptr);
    }
    for (const uint64_t segment : {2, 3, 4}) EXPECT_FALSE(files_.Exists(SegmentPath(segment))) << segment;
    EXPECT_EQ(Contents().size(), 1u);
    Kill();
    files_.Replace();
    SetUp();
  }
}

TEST_F(SpareSegmentTest, ADiskThatCannotTakeItLosesNothing) {
  for (const auto operation : {SimulatedFileSystem::Operation::kWrite, SimulatedFileSystem::Operation::kSync}) {
    AppendSlots(1, 1);
    files_.FailNext(operation, absl::ResourceExhaustedError("log/segment.spare: write: no space left on device"));
    EXPECT_TRUE(Work());
    EXPECT_EQ(Spare(), "") << "it takes no room";
    EXPECT_FALSE(Work()) << "not before the next segment";
    AppendSlots(2, 3);
    EXPECT_TRUE(Work());
    EXPECT_EQ(Spare(), zeros_);
    Kill();
    files_.Replace();
    SetUp();
  }
}

TEST_F(SpareSegmentTest, WhereThereWasNoRoomATrimmedSegmentHasIt) {
  AppendSlots(1, 3);
  files_.FailNext(SimulatedFileSystem::Operation::kWrite, absl::ResourceExhaustedError("no space left on device"));
  EXPECT_TRUE(Work());
  EXPECT_EQ(Spare(), "");
  ASSERT_EQ(log_->Trim(Slot(2), Slot::Max()), Slot(2));
  EXPECT_TRUE(Work());
  EXPECT_EQ(Spare(), zeros_);
}

TEST_F(SpareSegmentTest, WhatAnEarlierProcessHasLeftIsRemoved) {
  AppendSlots(1, 1);
  EXPECT_TRUE(Work());
  Kill();
  files_.SetContents(kSpare, "cut short");
  Open();
  EXPECT_EQ(Spare(), "");
}

TEST_F(SpareSegmentTest, ACrashAnywhereLosesNothing) {
  AppendSlots(1, 5);
  const std::unique_ptr<SimulatedFileSystem> before = files_.Clone(1);
  uint64_t operation = 0;
  for (bool crashed = true; crashed;) {
    SCOPED_TRACE(testing::Message() << "operation " << ++operation);
    log_.reset();
    const std::unique_ptr<SimulatedFileSystem> disk = before->Clone(operation);
    disk->Kill();
    auto log = SegmentLog::Open(*disk, kLog, options_);
    ASSERT_TRUE(log.ok()) << log.status();
    disk->CrashAfter(operation);
    uint64_t written = 5;
    try {
      static_cast<void>((*log)->Trim(Slot(4), Slot::Max()));
      for (uint64_t slot = 6; slot <= 9; ++slot, ++written) {
        const RecordBatch batch{.ticket = Ticket(1), .records = {AcceptedAt(slot, std::string(kHalfSegment, 'y'))}};
        (*log)->Append({&batch, 1});
        if (const auto work = (*log)->TakeBackgroundWork(true)) work();
      }
      crashed = false;
    } catch (const SimulatedCrash&) {
    }
    disk->CrashAfter(0);
    log->reset();
    disk->LosePower();
    log = SegmentLog::Open(*disk, kLog, options_);
    ASSERT_TRUE(log.ok()) << log.status();
    EXPECT_GE((*log)->recovered().last_slot, Slot(written));
    const Slot first = (*log)->recovered().trim_point.Next();
    const auto votes = (*log)->Read(first, Slot(written), 1 << 20);
    ASSERT_TRUE(votes.ok()) << votes.status();
    EXPECT_EQ(votes->size(), written - first.value() + 1);
  }
  EXPECT_GT(operation, 20u);
}

}  // namespace
}  // namespace decree::paxos
