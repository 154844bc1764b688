#include "rpc/common/options/units.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

TEST(UnitsTest, DurationsHaveUnitsOrAreSeconds) {
  EXPECT_EQ(*ParseDuration("100ms"), Milliseconds(100));
  EXPECT_EQ(*ParseDuration("1.5s"), Milliseconds(1500));
  EXPECT_EQ(*ParseDuration("2m30s"), Seconds(150));
  EXPECT_EQ(*ParseDuration("5"), Seconds(5));
  EXPECT_EQ(*ParseDuration("7d"), Seconds(604'800));
  EXPECT_EQ(*ParseDuration("0.5d1h"), Seconds(13 * 3600));
  EXPECT_EQ(*ParseDuration("0.25"), Milliseconds(250));
  for (const char* const text : {"", "s", "fast", "5 s", "5 seconds", "inf", "-inf", "2ms1ms2x", "d", "1d1d", "1d-1h",
                                 "1days", "99999999999999999d"}) {
    EXPECT_FALSE(ParseDuration(text).ok()) << text;
  }
}

TEST(UnitsTest, SizesHaveUnitsOrAreBytes) {
  EXPECT_EQ(*ParseBytes("64MiB"), uint64_t{64} << 20);
  EXPECT_EQ(*ParseBytes("3KiB"), 3072u);
  EXPECT_EQ(*ParseBytes("100B"), 100u);
  EXPECT_EQ(*ParseBytes("100"), 100u);
  EXPECT_EQ(*ParseBytes("2Gi"), uint64_t{2} << 30);
  EXPECT_EQ(*ParseBytes("2GB"), 2'000'000'000u);
  EXPECT_EQ(*ParseBytes("3kB"), 3000u);
  for (const char* const text :
       {"", "MiB", "64 MiB", "64iB", "64BB", "64Mb", "64m", "-1", "1.5GiB", "99999999999999999999", "16777216TiB"}) {
    EXPECT_FALSE(ParseBytes(text).ok()) << text;
  }
}

TEST(UnitsTest, WhatIsWrittenIsReadAsTheSame) {
  for (const Duration duration : {Duration(1), Milliseconds(100), Milliseconds(1500), Seconds(90), Seconds(86'400)}) {
    EXPECT_EQ(*ParseDuration(FormatDuration(duration)), duration);
  }
  for (const uint64_t bytes : {uint64_t{0}, uint64_t{1}, uint64_t{1536}, uint64_t{64} << 20, UINT64_MAX}) {
    EXPECT_EQ(*ParseBytes(FormatBytes(bytes)), bytes);
  }
  EXPECT_EQ(FormatDuration(Milliseconds(500)), "500ms");
  EXPECT_EQ(FormatBytes(64 << 20), "64MiB");
}

}  // namespace
}  // namespace decree::rpc
