#include "rpc/server/process/logging.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <glog/logging.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

// Logging is started in processes of their own, for it can be started only once.

TEST(LoggingTest, ABugIsToldInTheLastLine) {
  EXPECT_DEATH(
      {
        static_cast<void>(StartLogging({}));
        CHECK_EQ(1 + 1, 3) << "arithmetic";
      },
      "decreed aborted because of a bug: logging_test.cc:[0-9]+: Check failed: 1 \\+ 1 == 3 \\(2 vs. 3\\) "
      "arithmetic\n$");
}

[[noreturn]] void LogTwoLines(const std::string& directory) {
  ServerOptions options;
  options.log_file.directory = directory;
  options.log_level = "warning";
  CHECK(StartLogging(options).ok());
  LOG(INFO) << "tiny";
  LOG(ERROR) << "large";
  _exit(7);
}

// `connect` makes the two ends of a pipe or of a socket.
[[noreturn]] void LogToNobody(int (*connect)(int*)) {
  alarm(10);  // Ends a process that waits for its reader.
  std::array<int, 2> ends;
  CHECK_EQ(connect(ends.data()), 0);
  CHECK_EQ(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
  static_cast<void>(StartLogging({}));
  for (int i = 0; i < 1000; ++i) LOG(INFO) << std::string(1000, 'x');
  _exit(7);
}

TEST(LoggingTest, AReaderThatHasStoppedStopsNoNode) {
  EXPECT_EXIT(LogToNobody(&pipe), testing::ExitedWithCode(7), "");
  // As systemd starts a service.
  setenv("JOURNAL_STREAM", "8:1", 1);
  const auto connect = [](int* ends) { return socketpair(AF_UNIX, SOCK_STREAM, 0, ends); };
  EXPECT_EXIT(LogToNobody(connect), testing::ExitedWithCode(7), "");
  unsetenv("JOURNAL_STREAM");
}

TEST(LoggingTest, EachLineIsInTheFileOnce) {
  std::string directory = testing::TempDir() + "/decree_logging_XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  EXPECT_EXIT(LogTwoLines(directory), testing::ExitedWithCode(7), "large");
  std::ifstream in(directory + "/decreed.log");
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  EXPECT_THAT(text, testing::MatchesRegex("E[^\n]* large\n"));
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace decree::rpc
