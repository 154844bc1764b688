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

}  // namespace
}  // namespace decree::kv
