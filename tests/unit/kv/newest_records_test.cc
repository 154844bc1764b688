#include "kv/keys/newest_records.h"

#include <map>
#include <string>

#include <gtest/gtest.h>

#include "kv/keys/record_reader.h"
#include "paxos/base/random.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class NewestRecordsTest : public BareStoreTest {
 protected:
  // Writes a change into the store, without the knowledge of anybody.
  KeyCounters Write(const std::string& key, uint64_t revision, const std::string& value) {
    const KeyRecord record{.counters = {.create_revision = revision,
                                        .modified = {.main = revision},
                                        .version = 1,
                                        .value_bytes = static_cast<uint32_t>(value.size())},
                           .value = value};
    leveldb::WriteBatch batch;
    batch.Put(ChangeKey(record.counters.modified), EncodeKeyChange(key, record));
    batch.Put(HeadKey(key), EncodeKeyCounters(record.counters));
    store_->Write(batch);
    return record.counters;
  }
  void RemoveHead(const std::string& key) {
    leveldb::WriteBatch batch;
    batch.Delete(HeadKey(key));
    store_->Write(batch);
  }

  StagedWrites writes_{*store_};
};

TEST_F(NewestRecordsTest, KnowsWhatTheStoreHeldAtItsStart) {
  Write("k", 2, "a");
  NewestRecords newest(writes_, MemoryOptions());
  EXPECT_EQ(newest.CountersOf("k")->modified.main, 2u);
  EXPECT_EQ(newest.RecordOf("k")->value, "a");
  EXPECT_EQ(newest.RecordOf("absent"), std::nullopt);
}

TEST_F(NewestRecordsTest, WithRoomForAllKeysTheStoreIsNotAskedForThem) {
  Write("k", 2, "a");
  NewestRecords newest(writes_, MemoryOptions());
  RemoveHead("k");
  Write("unknown", 3, "b");
  EXPECT_EQ(newest.CountersOf("k")->modified.main, 2u);
  EXPECT_EQ(newest.CountersOf("unknown"), std::nullopt);
}

TEST_F(NewestRecordsTest, KeysThatChangeWhileTheIndexLoadsAreNeverWrong) {
  Random random(1);
  std::map<std::string, KeyCounters> model;
  uint64_t revision = 1;
  for (int i = 0; i < 2000; i += 2) model[StrCat("k", i)] = Write(StrCat("k", i), ++revision, "v");
  // The second index is too small for all keys.
  for (const size_t bytes : {size_t{1} << 20, size_t{0}}) {
    NewestRecords newest(writes_, {.key_index_bytes = bytes, .index_pages_at_open = 1, .index_page_keys = 100});
    const auto change_some = [&] {
      for (int i = 0; i < 100; ++i) {
        const std::string key = StrCat("k", random.Below(2000));
        if (random.Below(3) > 0) {
          newest.Set(key, model[key] = Write(key, ++revision, "v"));
        } else if (model.erase(key) > 0) {
          RemoveHead(key);
          newest.Set(key, std::nullopt);
        }
      }
    };
    ASSERT_TRUE(newest.is_loading());
    while (newest.is_loading()) {
      const std::function<void()> read = newest.BeginLoad(store_->TakeSnapshot());
      change_some();
      read();
      newest.FinishLoad();
      change_some();
    }
    for (int i = 0; i < 2000; ++i) {
      const auto found = model.find(StrCat("k", i));
      ASSERT_EQ(newest.CountersOf(StrCat("k", i)), found == model.end() ? std::nullopt : std::optional(found->second))
          << i;
    }
    Write("behind its back", ++revision, "v");
    EXPECT_EQ(newest.CountersOf("behind its back").has_value(), bytes == 0) << "only a whole index asks no store";
    RemoveHead("behind its back");
  }
}

TEST_F(NewestRecordsTest, WithoutRoomItLooksIntoTheStore) {
  NewestRecords newest(writes_, {.key_index_bytes = 0, .record_cache_bytes = 0});
  EXPECT_EQ(newest.RecordOf("k"), std::nullopt);
  newest.Set("k", Write("k", 2, "a"));
  for (uint64_t key = 0; key < 2000; ++key) {
    const std::string name = StrCat("filler/", key);
    newest.Set(name, Write(name, 3 + key, "v"));
  }
  EXPECT_EQ(newest.RecordOf("k")->value, "a");
  EXPECT_EQ(newest.CountersOf("k")->modified.main, 2u);
}

TEST_F(NewestRecordsTest, AReadValueIsKeptUntilTheKeyHasAnother) {
  NewestRecords newest(writes_, MemoryOptions());
  newest.Set("k", Write("k", 2, "a"));
  EXPECT_EQ(newest.RecordOf("k")->value, "a");
  leveldb::WriteBatch batch;
  batch.Delete(ChangeKey({.main = 2}));
  store_->Write(batch);
  EXPECT_EQ(newest.RecordOf("k")->value, "a") << "from memory";
  newest.Set("k", Write("k", 3, "b"));
  EXPECT_EQ(newest.RecordOf("k")->value, "b");
  newest.Set("k", std::nullopt);
  EXPECT_EQ(newest.RecordOf("k"), std::nullopt);
}

TEST_F(NewestRecordsTest, WhatItKnowsAndTheStoreLacksEndsTheProcess) {
  NewestRecords newest(writes_, MemoryOptions());
  newest.Set("k", Write("k", 2, "a"));
  KeyCounters wrong = *newest.CountersOf("k");
  ++wrong.version;
  EXPECT_DEATH(static_cast<void>(newest.RecordWith("k", wrong)), "cached record of a key differs");
  wrong.modified.main = 9;
  EXPECT_DEATH(static_cast<void>(newest.RecordWith("other", wrong)), "the store has lost revision 9");
}

}  // namespace
}  // namespace decree::kv
