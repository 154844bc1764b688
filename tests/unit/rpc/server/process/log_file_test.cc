#include "rpc/server/process/log_file.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class LogFileTest : public testing::Test {
 protected:
  static std::string MakeDirectory() {
    std::string path = testing::TempDir() + "/decree_log_XXXXXX";
    CHECK(mkdtemp(path.data()) != nullptr) << path;
    return path;
  }
  ~LogFileTest() override { std::filesystem::remove_all(directory_); }

  std::unique_ptr<LogFile> Open(size_t bytes_max, int files_max) {
    return *LogFile::Open({.directory = directory_, .bytes_max = bytes_max, .files_max = files_max});
  }
  static void Write(LogFile& log, const std::string& text) { log.Write(false, 0, text.data(), text.size()); }
  std::string Read(const std::string& name) const {
    std::ifstream in(directory_ + "/" + name, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  bool Exists(const std::string& name) const { return std::filesystem::exists(directory_ + "/" + name); }

  const std::string directory_ = MakeDirectory();
};

TEST_F(LogFileTest, KeepsAsManyAsItIsTold) {
  const auto log = Open(10, 3);
  for (const char* const line : {"one\n", "two\n", "three\n", "four\n", "five\n", "six\n", "seven\n"})
    Write(*log, line);
  EXPECT_EQ(Read("decreed.log"), "six\nseven\n");
  EXPECT_EQ(Read("decreed.log.1"), "four\nfive\n");
  EXPECT_EQ(Read("decreed.log.2"), "three\n");
  EXPECT_FALSE(Exists("decreed.log.3"));
}

TEST_F(LogFileTest, GoesOnInTheFileOfTheStartBefore) {
  Write(*Open(10, 1), "one\n");
  const auto log = Open(10, 1);
  Write(*log, "two\n");
  EXPECT_EQ(Read("decreed.log"), "one\ntwo\n");
  Write(*log, "three\n");
  EXPECT_EQ(Read("decreed.log"), "three\n");
  EXPECT_FALSE(Exists("decreed.log.1"));
}

TEST_F(LogFileTest, AFileThatWasTakenAwayIsMadeAnew) {
  const auto log = Open(100, 3);
  Write(*log, "one\n");
  std::filesystem::rename(directory_ + "/decreed.log", directory_ + "/taken");
  Write(*log, "two\n");
  log->Reopen();
  Write(*log, "three\n");
  EXPECT_EQ(Read("taken"), "one\ntwo\n");
  EXPECT_EQ(Read("decreed.log"), "three\n");
}

TEST_F(LogFileTest, TwoNodesDoNotShareOne) {
  const auto log = Open(100, 3);
  log->Reopen();
  const auto other = LogFile::Open({.directory = directory_});
  EXPECT_THAT(std::string(other.status().message()), testing::HasSubstr("is written by another process"));
}

TEST_F(LogFileTest, ADirectoryIsMadeButNotItsParents) {
  EXPECT_TRUE(LogFile::Open({.directory = directory_ + "/new"}).ok());
  const auto log = LogFile::Open({.directory = directory_ + "/no/absent"});
  EXPECT_THAT(std::string(log.status().message()), testing::HasSubstr("absent/decreed.log cannot be written: No such"));
}

}  // namespace
}  // namespace decree::rpc
