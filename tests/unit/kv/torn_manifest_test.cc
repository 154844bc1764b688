#include "kv/store/torn_manifest.h"

#include <algorithm>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "kv/store/store.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

constexpr size_t kSectorBytes = 512;

// A store whose MANIFEST ends in the records of two flushes. A record names the first and the last key of its table, so
// the length of the keys decides over how many sectors and blocks it is spread.
class TornManifestTest : public testing::TestWithParam<size_t> {
 protected:
  TornManifestTest() {
    const std::shared_ptr<Store> store = *Store::Open(kStorePath, files_, {}, env_);
    const std::string current = files_.Contents(StrCat(kStorePath, "/CURRENT"));
    path_ = StrCat(kStorePath, "/", current.substr(0, current.size() - 1));
    for (const char* value : {"earlier", "last"}) {
      last_record_ = files_.Contents(path_).size();
      leveldb::WriteBatch batch;
      batch.Put(key_, value);
      store->Write(batch);
      CHECK(store->Flush().ok());
    }
    manifest_ = files_.Contents(path_);
  }

  // The MANIFEST without what lies between `offset` and the end of its sector.
  std::string WithHoleAt(size_t offset) const {
    const size_t lost = std::min(kSectorBytes - offset % kSectorBytes, manifest_.size() - offset);
    return std::string(manifest_).replace(offset, lost, lost, '\0');
  }

  // What the key holds in a copy of the store with this MANIFEST, or "damaged".
  std::string ValueWith(const std::string& manifest) {
    const auto files = files_.Clone(1);
    files->SetContents(path_, manifest);
    const auto store = Store::Open(kStorePath, *files, {}, env_);
    if (store.ok()) return (*store)->Get(key_).value_or("absent");
    EXPECT_TRUE(files->Contents(path_) == manifest);
    return absl::IsDataLoss(store.status()) ? "damaged" : store.status().ToString();
  }

  paxos::SimulatedFileSystem files_{1};
  check::ManualEnv env_;
  const std::string key_ = std::string(GetParam(), 'k');
  std::string path_;
  std::string manifest_;
  size_t last_record_ = 0;
};

TEST_P(TornManifestTest, WhicheverSectorOfTheLastRecordIsLostTheStoreIsAsBefore) {
  ASSERT_EQ(ValueWith(manifest_), "last");
  for (size_t offset = last_record_; offset < manifest_.size(); offset += kSectorBytes - offset % kSectorBytes) {
    EXPECT_EQ(ValueWith(WithHoleAt(offset)), "earlier") << "offset " << offset;
  }
}

TEST_P(TornManifestTest, AHoleInAnEarlierRecordIsDamage) { EXPECT_EQ(ValueWith(WithHoleAt(kSectorBytes)), "damaged"); }

TEST_P(TornManifestTest, AFlippedBitInTheLastRecordIsDamage) {
  manifest_[last_record_ + 100] ^= 1;
  EXPECT_EQ(ValueWith(manifest_), "damaged");
}

INSTANTIATE_TEST_SUITE_P(KeyBytes, TornManifestTest, testing::Values(600, 10'000, 40'000));

}  // namespace
}  // namespace decree::kv
