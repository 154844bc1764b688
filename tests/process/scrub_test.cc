// What a disk has lost is told while the node still serves.

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

// Turns a byte in the middle of a table; empty if there is none yet.
std::string DamageATable(const std::string& store) {
  for (const auto& entry : std::filesystem::directory_iterator(store)) {
    if (entry.path().extension() != ".ldb" || entry.file_size() < 4096) continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    const auto middle = static_cast<std::streamoff>(entry.file_size() / 2);
    const int byte = file.seekg(middle).get();
    file.seekp(middle).put(static_cast<char>(byte ^ 1));
    return entry.path().filename();
  }
  return "";
}

TEST(ScrubTest, ATableThatHasRottenIsNamed) {
  ProcessCluster cluster(1, {.serve = {"--scrub-every=1s", "--checkpoint-size=1MiB"}});
  const auto client = cluster.NewClient(Seconds(20));
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(client->Put(StrCat("k", i), std::string(500'000, 'v')).ok());
  EXPECT_TRUE(WaitFor([&] { return cluster.Log(1).find("scrub finished") != std::string::npos; }));
  EXPECT_THAT(ProblemsIn(cluster.StatusOf(1)), testing::IsEmpty());

  ASSERT_TRUE(WaitFor([&] { return !DamageATable(cluster.DataDirectory(1) + "/store").empty(); }));
  EXPECT_TRUE(WaitFor([&] { return TellsProblem(cluster, 1, "/store is damaged: "); }));
  EXPECT_TRUE(client->Put("another", "v").ok());
}

}  // namespace
}  // namespace decree::process
