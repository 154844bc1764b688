#include "kv/store/table_check.h"

#include <string>
#include <vector>

#include "paxos/fs/file_check.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(TableCheckTest, ReadsTheNamesThatLevelDbTells) {
  EXPECT_THAT(
      TableNames("--- level 0 ---\n 17:123['a' @ 3 : 1 .. 'd' @ 1 : 1]\n 4:5['\\n 9:1' @ 1 : 1 .. 'x' @ 2 : 1]\n"
                 "--- level 1 ---\n--- level 2 ---\n 1234567:9['e' @ 1 : 1 .. 'f' @ 1 : 1]"),
      ElementsAre("000017.ldb", "000004.ldb", "1234567.ldb"));
  EXPECT_THAT(TableNames(""), IsEmpty());
  EXPECT_THAT(TableNames(" \n 1\n :2\n x:1"), IsEmpty());
}

TEST(TableCheckTest, FindsWhatTheDiskHasLost) {
  paxos::SimulatedFileSystem files(1);
  check::ManualEnv host;
  auto opened = Store::Open(kStorePath, files, {.write_buffer_bytes = 64 << 10}, host);
  ASSERT_TRUE(opened.ok()) << opened.status();
  Store& store = **opened;
  for (int i = 0; i < 100; ++i) {
    leveldb::WriteBatch batch;
    batch.Put(StrCat("key\n 1:", i), std::string(2000, 'v'));
    store.Write(batch);
    host.RunScheduled();
  }
  const std::vector<paxos::FileCheck> checks = store.FileChecks();
  ASSERT_FALSE(checks.empty());
  for (const paxos::FileCheck& check : checks) EXPECT_TRUE(check.run().ok()) << check.run();

  const std::vector<std::string> names = *files.List(kStorePath);
  const auto table = std::find_if(names.begin(), names.end(), [](const auto& name) { return name.ends_with(".ldb"); });
  ASSERT_NE(table, names.end());
  files.Rot(StrCat(kStorePath, "/", *table), 5000);
  std::string found;
  for (const paxos::FileCheck& check : checks) found += std::string(check.run().message());
  EXPECT_THAT(found, HasSubstr("the store in data/store is damaged: "));
  EXPECT_THAT(found, HasSubstr("Run `decreed rebuild --data data`"));

  ASSERT_TRUE(files.Remove(StrCat(kStorePath, "/", *table)).ok());
  found.clear();
  for (const paxos::FileCheck& check : checks) found += std::string(check.run().message());
  EXPECT_THAT(found, HasSubstr("is damaged")) << "LevelDB still lists the table";
}

}  // namespace
}  // namespace decree::kv
