#include "kv/store/store.h"

#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include <gmock/gmock.h>

#include "paxos/fs/posix_file_system.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

TEST(StoreTest, ADamagedTableIsNeverAMissingKey) {
  paxos::SimulatedFileSystem files(1);
  {
    OpenStore kv(files);
    for (int i = 0; i < 100; ++i) kv.ApplyOne(PutCommand("k", std::string(2000, 'v')));
  }
  const auto names = files.List(kStorePath);
  for (const std::string& name : *names) {
    if (!name.ends_with(".ldb")) continue;
    for (uint64_t offset = 0; offset < 4000; ++offset) {
      files.Rot(StrCat(kStorePath, "/", name), offset);
    }
  }
  EXPECT_EXIT(
      {
        OpenStore kv(files);
        static_cast<void>(kv.ValueOf("k"));
      },
      testing::ExitedWithCode(1), "the store in data/store is damaged: .*Run .decreed rebuild --data data.*$");
}

// LevelDB would make a new store, and remove all tables that it does not know.
TEST(StoreTest, AStoreWithoutItsFileCurrentIsNoNewOne) {
  paxos::SimulatedFileSystem files(1);
  {
    OpenStore kv(files);
    for (int i = 0; i < 100; ++i) kv.ApplyOne(PutCommand("k", std::string(2000, 'v')));
  }
  const std::string current = StrCat(kStorePath, "/CURRENT");
  const auto names = files.List(kStorePath);
  ASSERT_TRUE(files.Rename(current, "aside").ok());
  const auto opened = StoreHome::Open(files, kStorePath, {});
  EXPECT_THAT(std::string(opened.status().message()), testing::HasSubstr("the store's file CURRENT is missing"));
  ASSERT_TRUE(files.Rename("aside", current).ok());
  EXPECT_EQ(OpenStore(files).ValueOf("k"), std::string(2000, 'v'));
}

TEST(StoreTest, NothingIsOpenedForAReadFromMemory) {
  paxos::SimulatedFileSystem files(1);
  check::ManualEnv env;
  const auto open = [&] {
    auto store = Store::Open(kStorePath, files, {}, env);
    CHECK(store.ok()) << store.status();
    return *std::move(store);
  };
  std::optional<std::string> value;
  {
    const std::shared_ptr<Store> store = open();
    leveldb::WriteBatch batch;
    batch.Put("k", "v");
    store->Write(batch);
    EXPECT_TRUE(store->GetFromMemory("k", value));
    EXPECT_EQ(value, "v");
    ASSERT_TRUE(store->Flush().ok());
  }
  const std::shared_ptr<Store> store = open();
  EXPECT_FALSE(store->GetFromMemory("k", value)) << "LevelDB would keep the table without its filter";
  EXPECT_EQ(store->Get("k"), "v");
  EXPECT_TRUE(store->GetFromMemory("k", value));
  EXPECT_EQ(value, "v");
  env.RunScheduled();
}

// A store with one table, which LevelDB has not opened yet.
class OneTableTest : public BareStoreTest {
 protected:
  OneTableTest() {
    WriteTable();
    env_.RunScheduled();
    store_.reset();
    store_ = Store::Open(kStorePath, files_, {}, env_).value();
    const std::vector<std::string> names = files_.List(kStorePath).value();
    table_ =
        StrCat(kStorePath, "/", *std::ranges::find_if(names, [](const auto& name) { return name.ends_with(".ldb"); }));
  }
  void WriteTable() {
    leveldb::WriteBatch batch;
    batch.Put("k", "v");
    store_->Write(batch);
    CHECK(store_->Flush().ok());
  }

  std::string table_;
};

TEST_F(OneTableTest, VanishedTableIsDamageAndNoMissingKey) {
  ASSERT_TRUE(files_.Remove(table_).ok());
  EXPECT_TRUE(absl::IsDataLoss(store_->FileChecks().at(0).run()));
  EXPECT_EXIT(store_->Get("k"), testing::ExitedWithCode(1), "is damaged: .*the table file is missing");
}

// ---- On the machine's own files ----

class StoreOnDiskTest : public testing::Test {
 protected:
  StoreOnDiskTest() { CHECK(mkdtemp(path_.data()) != nullptr); }
  ~StoreOnDiskTest() override { std::filesystem::remove_all(path_); }

  std::shared_ptr<Store> Open() {
    auto store = Store::Open(path_, files_, {.write_buffer_bytes = 64 << 10});
    CHECK(store.ok()) << store.status();
    return *std::move(store);
  }

  std::string path_ = testing::TempDir() + "/decree_store_XXXXXX";
  paxos::PosixFileSystem files_;
};

std::string Maps() {
  std::ifstream file("/proc/self/maps");
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

TEST_F(StoreOnDiskTest, AStoreKeepsWhatItHasFlushedAndIsNotMapped) {
  {
    const std::shared_ptr<Store> store = Open();
    for (int i = 0; i < 300; ++i) {
      leveldb::WriteBatch batch;
      batch.Put("first", "1");
      batch.Put(StrCat("key", i), std::string(2000, 'v'));
      EXPECT_TRUE(store->TryWrite(batch).ok());
    }
  }
  // A file system of its own has such a directory.
  std::filesystem::create_directory(path_ + "/lost+found");
  const std::shared_ptr<Store> store = Open();
  EXPECT_EQ(store->Get("first"), "1");
  EXPECT_FALSE(store->Get("key299").has_value()) << "there is no log to take it from";
  EXPECT_GT(store->SizeBytes(), 0u);
  EXPECT_THAT(Maps(), testing::Not(testing::HasSubstr(".ldb")));
}

TEST_F(StoreOnDiskTest, ScrubIgnoresATableThatIsTruncatedAfterAMerge) {
  const std::shared_ptr<Store> store = Open();
  const auto write_table = [&store] {
    leveldb::WriteBatch batch;
    batch.Put("k", "v");
    store->Write(batch);
    ASSERT_TRUE(store->Flush().ok());
  };
  write_table();
  const paxos::FileCheck check = store->FileChecks().at(0);
  std::filesystem::path table;
  for (const auto& file : std::filesystem::directory_iterator(path_)) {
    if (file.path().extension() == ".ldb") table = file.path();
  }
  write_table();
  ASSERT_TRUE(store->Merge("a", "z"));
  std::ofstream(table) << "half removed";
  EXPECT_EQ(check.run(), OkStatus());
}

TEST_F(StoreOnDiskTest, ADirectoryIsOpenedOnce) {
  const std::shared_ptr<Store> store = Open();
  const auto second = Store::Open(path_, files_, {});
  EXPECT_TRUE(absl::IsFailedPrecondition(second.status()));
  EXPECT_THAT(std::string(second.status().message()), testing::HasSubstr("another process uses this directory"));
}

}  // namespace
}  // namespace decree::kv
