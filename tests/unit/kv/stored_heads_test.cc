#include "kv/keys/stored_heads.h"

#include "kv/store/counted_reads.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class StoredHeadsTest : public BareStoreTest {
 protected:
  // Sets the keys from k1000 on, and leaves traces of all but the last in the tables.
  StoredHeadsTest() {
    leveldb::WriteBatch batch;
    for (int i = 1000; i <= 9000; ++i) batch.Put(HeadKey(StrCat("k", i)), EncodeKeyCounters({.version = 1}));
    for (int i = 1000; i < 9000; ++i) batch.Delete(HeadKey(StrCat("k", i)));
    store_->Write(batch);
    store_->BeginFlush();
    env_.RunScheduled();
  }
};

TEST_F(StoredHeadsTest, ManyRangesPassTheTracesOfDeletedKeysOnce) {
  StoredHeads one(store_->TakeSnapshot());
  one.ReadAhead({{.range = {.first = "k", .end = "k2"}, .keys_max = 10}});
  ASSERT_GT(one.bytes_read(), 10'000u);

  std::vector<RangeLookup> lookups;
  for (int i = 1100; i >= 1000; --i) lookups.push_back({.range = {.first = StrCat("k", i), .end = {}}, .keys_max = 10});
  StoredHeads many(store_->TakeSnapshot());
  many.ReadAhead(lookups);
  EXPECT_LE(many.bytes_read(), 2 * one.bytes_read());

  std::atomic<uint64_t> bytes{0};
  const CountedReads counted(bytes);
  for (const RangeLookup& lookup : lookups) {
    std::string keys;
    many.VisitRange(lookup.range, [&](const std::string& key, const KeyCounters&) { return !(keys += key).empty(); });
    EXPECT_EQ(keys, "k9000");
  }
  EXPECT_EQ(bytes, 0u) << "all was read ahead";
}

}  // namespace
}  // namespace decree::kv
