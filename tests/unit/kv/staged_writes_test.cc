#include "kv/store/staged_writes.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class StagedWritesTest : public BareStoreTest {
 protected:
  void WriteOut(uint64_t mark) {
    writes_.Seal(mark);
    writes_.WriteOut();
  }
  std::optional<std::string> FromMemory(const std::string& key) {
    std::optional<std::string> value = "not set";
    EXPECT_TRUE(writes_.GetFromMemory(key, value));
    return value;
  }

  StagedWrites writes_{*store_};
};

TEST_F(StagedWritesTest, TheLastVersionOfARecordIsSeenAtOnceAndReachesTheStoreLater) {
  writes_.Put("changed", "1");
  writes_.Put("removed", "1");
  writes_.Put("untouched", "1");
  WriteOut(1);
  writes_.Remove("changed");
  writes_.Put("changed", "2");
  writes_.Put("removed", "2");
  writes_.Remove("removed");
  const std::map<std::string, std::optional<std::string>> expected = {
      {"changed", "2"}, {"removed", std::nullopt}, {"untouched", "1"}};
  for (const auto& [key, value] : expected) {
    EXPECT_EQ(writes_.Get(key), value) << key;
    EXPECT_EQ(FromMemory(key), value) << key;
    EXPECT_EQ(store_->Get(key), "1") << key;
  }
  WriteOut(2);
  for (const auto& [key, value] : expected) EXPECT_EQ(store_->Get(key), value) << key;
}

TEST_F(StagedWritesTest, WhatIsStagedNeverCountsAsDurable) {
  const auto flush = [&] {
    store_->BeginFlush();
    env_.RunScheduled();
  };
  writes_.Put("a", "1");
  WriteOut(1);
  writes_.Put("b", "2");
  writes_.Seal(2);
  flush();
  EXPECT_EQ(store_->durable_mark(), 1u);
  writes_.WriteOut();
  flush();
  EXPECT_EQ(store_->durable_mark(), 2u);
}

TEST_F(StagedWritesTest, APartOfASlotIsNeverWritten) {
  writes_.Seal(1);
  writes_.Put("a", "1");
  EXPECT_DEATH(writes_.WriteOut(), "a part of a slot");
}

TEST_F(StagedWritesTest, IsFullAfterSomeHundredKiB) {
  for (int i = 0; i < 100; ++i) writes_.Put("a", std::string(1000, '.'));
  EXPECT_FALSE(writes_.IsFull());
  for (int i = 0; i < 900; ++i) writes_.Put("a", std::string(1000, '.'));
  EXPECT_TRUE(writes_.IsFull());
  WriteOut(1);
  EXPECT_FALSE(writes_.IsFull());
}

TEST_F(StagedWritesTest, VisitsARange) {
  for (const char* const key : {"a", "b", "d"}) writes_.Put(key, "1");
  writes_.Remove("c");
  std::map<std::string, StagedWrites::Value> seen;
  writes_.Visit("b", "d", [&](std::string_view key, StagedWrites::Value value) { seen.emplace(key, value); });
  EXPECT_THAT(seen, testing::ElementsAre(testing::Pair("b", "1"), testing::Pair("c", std::nullopt)));
}

// Else the key would be neither among those read ahead nor staged any more, on this replica alone.
TEST(StagedRangeTest, AReaderThatComesBetweenReadingAheadAndApplyingHidesNoKey) {
  paxos::SimulatedFileSystem files(1);
  OpenStore kv(files);
  kv.ApplyOne(PutCommand("a", "1"));
  const std::string command = CommandOf("delete_range {prefix: 'a'}");
  std::vector<std::function<void()>> reads;
  ASSERT_TRUE(kv.machine().ReadAhead({.slot = kv.machine().applied().Next(), .commands = {command}}, reads));
  for (const auto& read : reads) read();
  static_cast<void>(kv.machine().view());
  EXPECT_EQ(kv.ApplyOne(command).range().keys(), 1u);
}

}  // namespace
}  // namespace decree::kv
