#include "rpc/common/backup/backup_file.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <glog/logging.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::HasSubstr;

class BackupFileTest : public testing::Test {
 protected:
  // Each test has a directory of its own, for they run at the same time.
  static std::string MakeDirectory() {
    std::string path = testing::TempDir() + "/decree_backup_XXXXXX";
    CHECK(mkdtemp(path.data()) != nullptr) << path;
    return path;
  }
  ~BackupFileTest() override { std::filesystem::remove_all(directory_); }

  static v1::BackupBlock Head() {
    v1::BackupBlock block;
    block.mutable_head()->set_revision(3);
    return block;
  }
  static v1::BackupBlock Change(const std::string& key) {
    v1::BackupBlock block;
    block.mutable_changes()->add_changes()->set_key(key);
    return block;
  }
  void Write(const std::vector<std::string>& keys) {
    auto writer = BackupFileWriter::Open(file_);
    ASSERT_TRUE(writer.ok()) << writer.status();
    // A source that has gone away has left something.
    for (const v1::BackupBlock& block : {Head(), Change("gone"), Head()}) ASSERT_TRUE((*writer)->Write(block).ok());
    for (const std::string& key : keys) ASSERT_TRUE((*writer)->Write(Change(key)).ok());
    EXPECT_FALSE(std::filesystem::exists(file_)) << "it is not complete yet";
    ASSERT_TRUE((*writer)->Finish().ok());
  }
  // The keys, or what is wrong.
  std::string Read() {
    auto reader = BackupFileReader::Open(file_);
    if (!reader.ok()) return std::string(reader.status().message());
    std::string keys;
    for (;;) {
      const auto changes = (*reader)->Next();
      if (!changes.ok()) return std::string(changes.status().message());
      if (!changes->has_value()) return keys;
      for (const v1::BackupChange& change : (*changes)->changes()) keys += change.key() + ' ';
    }
  }
  std::string Bytes() const {
    std::ifstream in(file_, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  void SetBytes(const std::string& bytes) { std::ofstream(file_, std::ios::binary) << bytes; }

  const std::string directory_ = MakeDirectory();
  const std::string file_ = directory_ + "/backup";
};

TEST_F(BackupFileTest, WhatIsWrittenComesBack) {
  Write({"a", "b"});
  EXPECT_EQ(Read(), "a b ");
}

TEST_F(BackupFileTest, OneThatIsNotFinishedLeavesNothing) {
  {
    const auto writer = BackupFileWriter::Open(file_);
    ASSERT_TRUE(writer.ok()) << writer.status();
    // Nothing is in the first one's part yet: the second removes an empty part only where it is its own.
    EXPECT_THAT(std::string(BackupFileWriter::Open(file_).status().message()), HasSubstr("by another command"));
    EXPECT_FALSE(std::filesystem::is_empty(directory_)) << "the second has removed the part of the first";
    ASSERT_TRUE((*writer)->Write(Head()).ok());
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory_));
}

TEST_F(BackupFileTest, AnyDamageIsNamed) {
  Write({"a", "b"});
  const std::string bytes = Bytes();
  for (size_t i = 0; i < bytes.size(); ++i) {
    SetBytes(bytes.substr(0, i));
    EXPECT_THAT(Read(), HasSubstr(file_ + ": ")) << "cut at " << i;
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x20);
    SetBytes(damaged);
    EXPECT_THAT(Read(), HasSubstr(file_ + ": ")) << "damaged at " << i;
  }
  SetBytes(bytes + "x");
  EXPECT_THAT(Read(), HasSubstr("data follows its end"));
}

TEST_F(BackupFileTest, WhatDoesNotBelongThereIsNoBackup) {
  EXPECT_THAT(Read(), HasSubstr("No such file"));
  SetBytes("# decree export of revision 5");
  EXPECT_THAT(Read(), HasSubstr("is not a backup"));
}

TEST_F(BackupFileTest, IsPrivateEvenIfItReplacesAPublicFile) {
  namespace fs = std::filesystem;
  for (const std::string& path : {file_, file_ + ".part"}) {
    std::ofstream(path) << "old";
    fs::permissions(path, fs::perms::all);
  }
  auto writer = BackupFileWriter::Open(file_);
  ASSERT_TRUE((*writer)->Write(Head()).ok());
  ASSERT_TRUE((*writer)->Finish().ok());
  EXPECT_EQ(fs::status(file_).permissions(), fs::perms::owner_read | fs::perms::owner_write);
}

}  // namespace
}  // namespace decree::rpc
