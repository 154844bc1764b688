#include "rpc/service/auth/token_table.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class TokenTableTest : public testing::Test {
 protected:
  TokenTableTest() { table_.SetLifetime(Seconds(10)); }

  static std::chrono::sys_seconds At(int second) { return std::chrono::sys_seconds(std::chrono::seconds(second)); }
  std::string Token(bool is_sliding, uint64_t generation = 0) const {
    return SignToken({"alice", generation, At(10), is_sliding}, key_);
  }
  bool Use(const std::string& token, int second) { return table_.Use(token, key_, At(second), At(second)) != nullptr; }

  const std::string key_ = NewTokenKey();
  TokenTable table_;
};

TEST_F(TokenTableTest, ExtendsOnlySlidingTokensInUse) {
  EXPECT_TRUE(Use(Token(true), 9) && Use(Token(false), 9) && Use(Token(true), 18));
  EXPECT_FALSE(Use(Token(false), 18));
  EXPECT_FALSE(Use(Token(true), 28));
}

TEST_F(TokenTableTest, OpenStreamDoesNotReviveItsToken) {
  EXPECT_NE(table_.Use(Token(true), key_, At(1), At(20)), nullptr);
  EXPECT_FALSE(Use(Token(true), 21));
}

TEST_F(TokenTableTest, NewKeyEndsExtendedTokens) {
  EXPECT_TRUE(Use(Token(true), 9));
  EXPECT_EQ(table_.Use(Token(true), NewTokenKey(), At(9), At(9)), nullptr);
}

TEST_F(TokenTableTest, DropsTheLeastRecentlyUsed) {
  for (uint64_t i = 0; i < TokenTable::kTokensMax; ++i) Use(Token(true, i), 9);
  EXPECT_TRUE(Use(Token(true, 0), 9) && Use(Token(false), 9));
  EXPECT_TRUE(Use(Token(true, 0), 15));
  EXPECT_FALSE(Use(Token(true, 1), 15));
}

}  // namespace
}  // namespace decree::rpc
