#include "kv/history/revision_jumps.h"

#include <gtest/gtest.h>

namespace decree::kv {
namespace {

constexpr uint64_t kClockUs = 1'800'000'000'000'000;
constexpr uint64_t kDistance = RevisionJumps::kDistanceMin;

TEST(RevisionJumpsTest, JumpsToTheClockOrByTheLeastDistance) {
  EXPECT_EQ(RevisionJumps().Jump(2, 100, kClockUs), kClockUs);
  EXPECT_EQ(RevisionJumps().Jump(2, 100, 0), 100 + kDistance);
}

TEST(RevisionJumpsTest, TwoRestoresOfOneBackupDifferWhenItIsAheadOfTheClock) {
  RevisionJumps backup;
  const uint64_t revision = backup.Jump(2, 100, kClockUs) + 5;
  EXPECT_EQ(RevisionJumps(backup).Jump(3, revision, kClockUs + 1000), revision + kDistance + 1000);
  EXPECT_EQ(RevisionJumps(backup).Jump(3, revision, kClockUs + 9000), revision + kDistance + 9000);
}

TEST(RevisionJumpsTest, StaysBelowTwoToThe53WithAWrongClock) {
  RevisionJumps jumps;
  uint64_t revision = 1;
  for (uint64_t epoch = 2; epoch < 100; ++epoch) {
    const uint64_t next = jumps.Jump(epoch, revision, epoch % 2 == 0 ? UINT64_MAX : 0);
    EXPECT_GE(next, revision + kDistance);
    revision = next;
  }
  EXPECT_LT(revision, uint64_t{1} << 53);
}

TEST(RevisionJumpsTest, CountsBackAcrossGaps) {
  const RevisionJumps jumps({{.epoch = 2, .from = 10, .to = 1000}, {.epoch = 3, .from = 1003, .to = 5000}});
  EXPECT_EQ(jumps.CountBack(5002, 1), 5001U);
  EXPECT_EQ(jumps.CountBack(5002, 2), 5000U);
  EXPECT_EQ(jumps.CountBack(5002, 3), 1002U);
  EXPECT_EQ(jumps.CountBack(5002, 6), 9U);
  EXPECT_EQ(jumps.CountBack(5002, 100), 0U);
}

TEST(RevisionJumpsTest, RejectsMalformedRecords) {
  const std::string bytes = RevisionJumps({{.epoch = 2, .from = 10, .to = 1000}}).Encode();
  EXPECT_TRUE(RevisionJumps::Decode(bytes)->HasJumpedIn(2));
  EXPECT_FALSE(RevisionJumps::Decode(bytes.substr(1)).ok());
  EXPECT_FALSE(RevisionJumps::Decode(bytes + bytes).ok());
}

TEST(RevisionJumpsTest, ShortJumpsRiseAndKeepFourteenDigits) {
  constexpr uint64_t kYearUs = 365 * 86'400'000'000;
  RevisionJumps jumps;
  uint64_t revision = jumps.Jump(1, 5, kClockUs, kDistance, true);
  EXPECT_EQ(revision, kDistance) << "a mirror needs no clock";
  for (uint64_t year = 0; year < 25; ++year) {
    const uint64_t clock_us = kClockUs + year * kYearUs;
    const uint64_t later = RevisionJumps(jumps).Jump(2 + year, revision, clock_us + 1'000'000, 0, true);
    revision = jumps.Jump(2 + year, revision, clock_us, 0, true);
    EXPECT_EQ(later, revision + 100'000) << "the write rate that a later restore stays ahead of";
  }
  EXPECT_LT(jumps.Jump(99, revision, UINT64_MAX, 0, true), RevisionJumps::kShortMax);
}

TEST(RevisionJumpsTest, LongRevisionsKeepCountingMicroseconds) {
  RevisionJumps backup;
  const uint64_t revision = backup.Jump(2, 100, kClockUs);
  EXPECT_EQ(RevisionJumps(backup).Jump(3, revision, kClockUs + 1000, 0, true), revision + kDistance + 1000);
  RevisionJumps raised({{.epoch = 1, .from = 100, .to = kClockUs}});
  EXPECT_EQ(raised.Jump(2, kClockUs, kClockUs, 0, true), kClockUs + kDistance);
}

}  // namespace
}  // namespace decree::kv
