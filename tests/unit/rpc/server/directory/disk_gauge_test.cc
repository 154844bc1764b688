#include "rpc/server/directory/disk_gauge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/simulated_file_system.h"

namespace decree::rpc {
namespace {

using paxos::Room;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr uint64_t kMebibyte = 1 << 20;

class DiskGaugeTest : public testing::Test {
 protected:
  Room Measure(uint64_t free_mib, uint64_t store_mib = 1) {
    files_.SetFreeBytes(free_mib * kMebibyte);
    gauge_.Measure(store_mib * kMebibyte);
    return gauge_.room().room;
  }

  paxos::SimulatedFileSystem files_{1};
  DiskGauge gauge_{files_, "data", {.reserve_bytes = 64 * kMebibyte, .store_bytes_max = 1000 * kMebibyte}};
};

TEST_F(DiskGaugeTest, TheFirstHalfOfTheReserveIsForWhatFreesRoom) {
  EXPECT_EQ(Measure(64), Room::kForAll);
  EXPECT_EQ(Measure(63), Room::kToFree);
  EXPECT_EQ(gauge_.room().directory, "data");
  EXPECT_EQ(Measure(32), Room::kToFree);
  EXPECT_EQ(Measure(31), Room::kNone);
  EXPECT_EQ(gauge_.room().missing_bytes, (64 + 8 - 31) * kMebibyte);
}

TEST_F(DiskGaugeTest, ADiskThatWasFullNeedsSomeRoomBesideTheReserve) {
  EXPECT_EQ(Measure(63), Room::kToFree);
  EXPECT_EQ(Measure(71), Room::kToFree);
  EXPECT_EQ(Measure(72), Room::kForAll);
  EXPECT_EQ(Measure(64), Room::kForAll);
}

TEST_F(DiskGaugeTest, AStoreAboveItsQuotaTakesDeletes) {
  EXPECT_EQ(Measure(5000, 1000), Room::kForAll);
  EXPECT_EQ(Measure(5000, 1001), Room::kToFree);
  EXPECT_EQ(gauge_.room().missing_bytes, 9 * kMebibyte);
}

TEST_F(DiskGaugeTest, AQuotaFarBelowTheReserveHasRoomAgainOnceTheStoreHasShrunk) {
  DiskGauge gauge(files_, "data", {.reserve_bytes = 256 * kMebibyte, .store_bytes_max = 16 * kMebibyte});
  files_.SetFreeBytes(5000 * kMebibyte);
  for (const auto& [store_mib, room] : {std::pair(17, Room::kToFree), {15, Room::kToFree}, {14, Room::kForAll}}) {
    gauge.Measure(store_mib * kMebibyte);
    EXPECT_EQ(gauge.room().room, room) << store_mib;
  }
  gauge.Measure(kMebibyte);
  EXPECT_THAT(gauge.Problems(), IsEmpty());
}

TEST_F(DiskGaugeTest, TheOperatorIsWarnedEarly) {
  Measure(5000, 100);
  EXPECT_THAT(gauge_.Problems(), IsEmpty());
  Measure(100);
  EXPECT_THAT(gauge_.Problems(), ElementsAre(HasSubstr("nearly full: 100 MiB are free at data")));
  Measure(5000, 900);
  EXPECT_THAT(gauge_.Problems(), ElementsAre(HasSubstr("the store is nearly full: its size is 900 MiB")));
  Measure(5000, 1001);
  EXPECT_THAT(gauge_.Problems(), ElementsAre(HasSubstr("or raise the quota")));
  Measure(40);
  EXPECT_THAT(gauge_.Problems(), ElementsAre(HasSubstr("accepts only deletes and compactions")));
  Measure(10);
  EXPECT_THAT(gauge_.Problems(), ElementsAre(HasSubstr("rejects all writes")));
}

}  // namespace
}  // namespace decree::rpc
