#include "paxos/core/leader/read_index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

TEST(UnconfirmedReadsTest, AProbeConfirmsOnlyReadsThatCameBeforeIt) {
  UnconfirmedReads reads;
  reads.Add(ReadId(1), Slot(5), 3);
  reads.Add(ReadId(2), Slot(6), 4);
  EXPECT_THAT(reads.Take(2), IsEmpty());
  EXPECT_THAT(reads.Take(3), SizeIs(1));
  EXPECT_EQ(reads.last_probe(), 4u);
  EXPECT_THAT(reads.Take(9), SizeIs(1));
}

class AskedReadsTest : public testing::Test {
 protected:
  static constexpr Duration kGap = Milliseconds(2);

  // Adds a read; the number of the round that begins with it, or 0.
  uint64_t Ask(uint64_t read, Duration at) {
    reads_.Add({ReadId(read)});
    return reads_.BeginRound(kStart + at).value_or(ReadIndexRequest()).request;
  }
  std::vector<uint64_t> Answer(uint64_t request, Duration at) {
    const auto round = reads_.EndRound({.request = request, .served = true, .index = {}, .ballot = {}}, kStart + at);
    std::vector<uint64_t> ids;
    for (const AskedReads::Asked& read : round.value_or(AskedReads::Round()).reads) ids.push_back(read.id.value());
    return ids;
  }

  AskedReads reads_{kGap};
};

TEST_F(AskedReadsTest, ReadsThatComeDuringARoundWaitForTheNext) {
  EXPECT_EQ(Ask(1, {}), 1u);
  EXPECT_EQ(Ask(2, {}), 0u);
  EXPECT_THAT(Answer(1, {}), ElementsAre(1));
  EXPECT_EQ(Ask(3, {}), 2u);
  EXPECT_THAT(Answer(1, {}), IsEmpty()) << "an answer to an earlier round";
  EXPECT_THAT(Answer(2, {}), ElementsAre(2, 3));
  EXPECT_EQ(reads_.size(), 0u);
}

TEST_F(AskedReadsTest, ADistantLeaderIsAskedAgainBeforeItHasAnswered) {
  EXPECT_EQ(Ask(1, {}), 1u);
  EXPECT_EQ(reads_.NextRoundAt(), kTimeNever) << "no read waits";
  EXPECT_EQ(Ask(2, kGap / 2), 0u);
  EXPECT_EQ(reads_.NextRoundAt(), kStart + kGap);
  EXPECT_EQ(Ask(3, kGap), 2u);
  EXPECT_THAT(Answer(2, 5 * kGap), ElementsAre(2, 3)) << "answers may pass each other";
  EXPECT_EQ(reads_.asked_at(), kStart);
  EXPECT_THAT(Answer(1, 5 * kGap), ElementsAre(1));
  EXPECT_EQ(reads_.asked_at(), std::nullopt);
}

TEST_F(AskedReadsTest, RoundsAreSpreadOverALongRoundTrip) {
  Answer(Ask(1, {}), Milliseconds(80));
  Ask(2, Milliseconds(100));
  Ask(3, Milliseconds(100));
  EXPECT_EQ(reads_.NextRoundAt(), kStart + Milliseconds(110));
}

TEST_F(AskedReadsTest, ASilentLeaderIsAskedOnlySoOften) {
  for (int read = 1; read <= static_cast<int>(AskedReads::kRoundsMax); ++read) EXPECT_NE(Ask(read, read * kGap), 0u);
  EXPECT_EQ(Ask(100, Seconds(1)), 0u);
  EXPECT_EQ(reads_.NextRoundAt(), kTimeNever);
  EXPECT_THAT(reads_.TakeAll(), SizeIs(AskedReads::kRoundsMax + 1));
  EXPECT_EQ(reads_.size(), 0u);
}

}  // namespace
}  // namespace decree::paxos
