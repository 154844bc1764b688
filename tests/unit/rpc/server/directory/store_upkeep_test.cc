#include "rpc/server/directory/store_upkeep.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

TEST(RestAfterTest, ItIsShorterTheLongerRemovalHasBeenBehind) {
  EXPECT_EQ(RestAfter(Milliseconds(20), Seconds(0)), Milliseconds(60));
  EXPECT_EQ(RestAfter(Milliseconds(20), Seconds(5)), Milliseconds(30));
  EXPECT_EQ(RestAfter(Milliseconds(20), Seconds(10)), Seconds(0));
  EXPECT_EQ(RestAfter(Milliseconds(20), Seconds(3600)), Seconds(0));
}

TEST(MergeGainWantedTest, ItIsHigherWhileMoreIsRemoved) {
  EXPECT_GT(MergeGainWanted(Seconds(1)), kv::kMergeGainBytesMin);
  EXPECT_EQ(MergeGainWanted(Seconds(5)), kv::kMergeGainBytesMin);
}

}  // namespace
}  // namespace decree::rpc
