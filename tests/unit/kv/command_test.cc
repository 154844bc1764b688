#include "kv/command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::HasSubstr;

TEST(CommandTest, LimitsAreNamedWithTheSize) {
  EXPECT_TRUE(CheckKey(std::string(4096, 'k')).ok());
  EXPECT_THAT(CheckKey(std::string(4097, 'k')).ToString(), HasSubstr("4097 bytes; the limit is 4096"));
  EXPECT_THAT(CheckKey("").ToString(), HasSubstr("the key is empty"));
  EXPECT_TRUE(CheckValue("").ok());
  EXPECT_TRUE(CheckValue(std::string(1 << 20, 'v')).ok());
  EXPECT_THAT(CheckValue(std::string((3 << 19) + 1, 'v')).ToString(), HasSubstr("1572865 bytes; the limit is 1572864"));
  EXPECT_TRUE(absl::IsInvalidArgument(CheckKey("")));
}

TEST(CommandTest, ASwapMustNameWhatItExpects) {
  v1::Command command = SwapCommand("k", "v");
  EXPECT_THAT(CheckCommand(command).ToString(), HasSubstr("must name what it expects"));
  command.mutable_compare_and_swap()->set_expected_absent(false);
  EXPECT_FALSE(CheckCommand(command).ok());
  command.mutable_compare_and_swap()->set_expected_absent(true);
  EXPECT_TRUE(CheckCommand(command).ok());
  command.mutable_compare_and_swap()->set_expected_value(std::string((3 << 19) + 1, 'v'));
  EXPECT_FALSE(CheckCommand(command).ok());
}

TEST(CommandTest, BytesFromOutsideAreParsedOrRefused) {
  EXPECT_FALSE(ParseCommand("\xff\xff\xff\xff").has_value());
  ASSERT_TRUE(ParseCommand("").has_value());
  EXPECT_FALSE(CheckCommand(*ParseCommand("")).ok());
}

TEST(CommandTest, WhatMakesNoSenseIsNamed) {
  const auto problem = [](const std::string& text) { return CheckCommand(FromText<v1::Command>(text)).ToString(); };
  EXPECT_THAT(problem("delete_range {}"), HasSubstr("no first, end or prefix"));
  EXPECT_THAT(problem("delete_range {prefix: 'a' keys_max: 10001}"), HasSubstr("keys_max is 10001"));
  EXPECT_THAT(problem("delete_range {prefix: 'a' bytes_max: 1048577}"), HasSubstr("bytes_max is 1048577"));
  EXPECT_THAT(problem("delete_range {end: '" + std::string(4097, 'k') + "'}"), HasSubstr("4097 bytes"));
  EXPECT_THAT(problem("compare_and_delete {key: 'k'}"), HasSubstr("must name what it expects"));
  EXPECT_THAT(problem("counter {key: 'k' min: 1 max: 0}"), HasSubstr("above max"));
  EXPECT_THAT(problem("counter {add: 1}"), HasSubstr("the key is empty"));
  EXPECT_THAT(problem("append {key: 'k' length_max: 1048577}"), HasSubstr("length_max is 1048577"));
  EXPECT_THAT(problem("guard {} put {key: 'k'}"), HasSubstr("guard: the key is empty"));
}

TEST(CommandTest, DeletesOfAllKindsGoOnWhenDisksAreFull) {
  for (const char* text : {"delete {}", "delete_range {}", "compare_and_delete {}"})
    EXPECT_FALSE(MayAddToKeys(FromText<v1::Command>(text))) << text;
  for (const char* text : {"put {}", "counter {}", "append {}"})
    EXPECT_TRUE(MayAddToKeys(FromText<v1::Command>(text))) << text;
}

}  // namespace
}  // namespace decree::kv
