// decree-soak: a cluster under load and in trouble for as long as it is told. It fails if an acknowledged write is
// missing, a node does not recover, or one takes more and more of its machine.

#include <chrono>
#include <filesystem>
#include <iostream>
#include <thread>

#include <glog/logging.h>
#include <CLI/CLI.hpp>

#include "tests/process/soak/gauges.h"
#include "tests/process/soak/trouble.h"
#include "tests/process/soak/writers.h"

namespace decree::process {
namespace {

constexpr int kWriters = 8;
constexpr auto kMeasureEvery = std::chrono::seconds(10);

// So small that logs are trimmed, history is removed and states are sent all the time.
const ProcessCluster::Arguments kSmall = {.serve = {"--segment-size=16MiB", "--tail-size=1MiB", "--log-keep-max=1MiB",
                                                    "--checkpoint-size=8MiB", "--history-time=30s",
                                                    "--history-revisions=20000", "--scrub-every=60s"}};

int Fail(const std::vector<std::string>& problems) {
  for (const std::string& problem : problems) std::cout << "FAILED: " << problem << '\n';
  return problems.empty() ? 0 : 1;
}

int Soak(std::chrono::minutes length, uint64_t seed) {
  const auto end = std::chrono::steady_clock::now() + length;
  ProcessCluster cluster(3, kSmall);
  cluster.AwaitLeader();
  const std::string decree = std::filesystem::path(ProgramIn(kProgram)).replace_filename("decree").string();
  std::unique_ptr<Writers> writers;
  Trouble trouble(cluster, decree, seed, [&writers](const auto& endpoints) { writers->MoveTo(endpoints); });
  writers = std::make_unique<Writers>(trouble.Endpoints(), kWriters, seed);
  Gauges gauges;
  auto measured = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() < end) {
    if (const std::string problem = trouble.Make(); !problem.empty()) return Fail({problem});
    std::this_thread::sleep_for(std::chrono::seconds(1));
    if (std::chrono::steady_clock::now() < measured + kMeasureEvery) continue;
    measured = std::chrono::steady_clock::now();
    gauges.Measure(cluster);
    std::cout << writers->acknowledged() << " writes, " << writers->failed() << " failed; a node takes up to "
              << gauges.Latest() << std::endl;
  }
  writers->Stop();
  if (!cluster.AwaitAgreement()) return Fail({"the nodes do not agree"});
  const StatusOr<std::unique_ptr<Client>> reader =
      Client::Create({.endpoints = trouble.Endpoints(), .timeout = Seconds(30)});
  CHECK(reader.ok()) << reader.status();
  std::vector<std::string> problems = writers->FindLosses(**reader);
  gauges.Measure(cluster);
  for (const std::string& growth : gauges.FindGrowth()) problems.push_back(growth);
  for (const auto& [name, count] : trouble.counts()) std::cout << count << " x " << name << '\n';
  std::cout << writers->acknowledged() << " acknowledged writes, " << problems.size() << " problems\n";
  return Fail(problems);
}

}  // namespace
}  // namespace decree::process

int main(int argc, char** argv) {
  google::InitGoogleLogging(argv[0]);
  CLI::App app("Keeps a cluster under load and in trouble", "decree-soak");
  int minutes = 10;
  uint64_t seed = 1;
  app.add_option("--minutes", minutes, "How long")->check(CLI::Range(1, 100'000))->capture_default_str();
  app.add_option("--seed", seed, "What happens to the cluster, and in which order")->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  return decree::process::Soak(std::chrono::minutes(minutes), seed);
}
