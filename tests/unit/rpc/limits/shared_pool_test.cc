#include "rpc/limits/shared_pool.h"

#include <vector>

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using Part = SharedPool::Part;

// Takes one after the other as long as there is room.
void TakeAll(SharedPool& pool, std::vector<Part>& parts) {
  for (bool has_taken = true; has_taken;) {
    has_taken = false;
    for (Part& part : parts) {
      if (!pool.HasRoomFor(part)) continue;
      pool.Take(part, 1);
      has_taken = true;
    }
  }
}

TEST(SharedPoolTest, OneClientHasMostOfIt) {
  SharedPool pool(1000);
  std::vector<Part> one(1);
  TakeAll(pool, one);
  EXPECT_EQ(one[0].held, 750u);
  EXPECT_EQ(pool.free(), 250u);
}

TEST(SharedPoolTest, SeveralHaveEqualPartsAndLeaveSomethingForAnother) {
  for (const size_t clients : {2, 5, 20, 100}) {
    SharedPool pool(1000);
    std::vector<Part> parts(clients);
    TakeAll(pool, parts);
    for (const Part& part : parts) EXPECT_NEAR(static_cast<double>(part.held), 3000.0 / (1 + 3 * clients), 1.0);
    EXPECT_GT(pool.free(), 0u) << clients;
    EXPECT_TRUE(pool.HasRoomFor(Part())) << clients;
  }
}

TEST(SharedPoolTest, WhoHasMuchWaitsUntilOthersHaveAsMuch) {
  SharedPool pool(1000);
  std::vector<Part> early(1), late(1);
  TakeAll(pool, early);
  TakeAll(pool, late);
  EXPECT_FALSE(pool.HasRoomFor(early[0]));
  EXPECT_GT(late[0].held, 180u);
  pool.Return(early[0], 500);
  TakeAll(pool, late);
  EXPECT_GT(late[0].held, 400u);
  EXPECT_TRUE(pool.HasRoomFor(early[0]));
}

TEST(SharedPoolTest, ALowerWeightLeavesMore) {
  SharedPool pool(1000);
  Part part;
  pool.Take(part, 499);
  EXPECT_TRUE(pool.HasRoomFor(part, 1));
  pool.Take(part, 1);
  EXPECT_FALSE(pool.HasRoomFor(part, 1));
  EXPECT_TRUE(pool.HasRoomFor(part, 3));
  EXPECT_TRUE(pool.HasRoomFor(Part(), 1));
}

TEST(SharedPoolTest, MayBeExceededByWhatIsTakenAtOnce) {
  SharedPool pool(1000);
  Part part;
  pool.Take(part, 5000);
  EXPECT_EQ(pool.free(), 0u);
  EXPECT_FALSE(pool.HasRoomFor(Part()));
  pool.Return(part, 4500);
  EXPECT_EQ(pool.free(), 500u);
}

}  // namespace
}  // namespace decree::rpc
