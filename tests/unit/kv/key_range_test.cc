#include "kv/key_range.h"

#include <gtest/gtest.h>

namespace decree::kv {
namespace {

TEST(PrefixEndTest, IsTheFirstKeyBehindAllWithThePrefix) {
  EXPECT_EQ(PrefixEnd("a"), "b");
  EXPECT_EQ(PrefixEnd("az\x7f"), "az\x80");
  EXPECT_EQ(PrefixEnd("a\xff\xff"), "b");
  EXPECT_EQ(PrefixEnd("\xff\xff"), "") << "to the last key";
  EXPECT_EQ(PrefixEnd(""), "");
}

TEST(KeyRangeTest, APrefixNarrowsIt) {
  EXPECT_EQ(KeyRange().WithPrefix("b"), (KeyRange{"b", "c"}));
  EXPECT_EQ((KeyRange{"b1", "b5"}).WithPrefix("b"), (KeyRange{"b1", "b5"}));
  EXPECT_EQ((KeyRange{"a", "z"}).WithPrefix("b"), (KeyRange{"b", "c"}));
  EXPECT_EQ((KeyRange{"a", "z"}).WithPrefix(""), (KeyRange{"a", "z"}));
  EXPECT_FALSE((KeyRange{"a", "z"}).WithPrefix("\xff").Contains("\xff"));
}

}  // namespace
}  // namespace decree::kv
