// decree-sim: whole clusters on a simulated network, disk and clock, one seed after another.

#include <algorithm>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>
#include <thread>

#include <glog/logging.h>
#include <CLI/CLI.hpp>

#include "paxos/base/planted_bug.h"
#include "rpc/common/options/arguments.h"
#include "rpc/common/options/checks.h"
#include "tests/sim/campaign.h"

namespace decree::sim {
namespace {

const std::vector<std::string> kSizes = {"1", "3", "4", "5", "7"};

// Lines "NODES SEED"; `#` begins a comment.
Status ReadSeeds(const std::string& path, std::vector<Seed>& seeds) {
  std::ifstream file(path);
  int number = 0;
  for (std::string line; std::getline(file, line);) {
    ++number;
    std::istringstream words(line.substr(0, line.find('#')));
    std::string nodes, rest;
    Seed seed;
    if (!(words >> nodes)) continue;
    if (!(words >> seed.seed) || words >> rest || std::find(kSizes.begin(), kSizes.end(), nodes) == kSizes.end()) {
      return absl::InvalidArgumentError(StrCat(path, ", line ", number, ": it is no line \"NODES SEED\""));
    }
    seed.nodes = static_cast<uint32_t>(std::stoul(nodes));
    seeds.push_back(seed);
  }
  if (seeds.empty()) return absl::InvalidArgumentError(path + ": it cannot be read, or has no line \"NODES SEED\"");
  return OkStatus();
}

#ifdef DECREE_PLANTED_BUGS
bool Plant(const std::string& name) {
  for (const PlantedBug bug : AllPlantedBugs()) {
    if (PlantedBugName(bug) != name) continue;
    PlantBug(bug);
    return true;
  }
  std::cerr << "there is no planted bug \"" << name << "\"; there are:";
  for (const PlantedBug bug : AllPlantedBugs()) std::cerr << ' ' << PlantedBugName(bug);
  std::cerr << '\n';
  return false;
}
#else
bool Plant(const std::string&) {
  std::cerr << "this program has no planted bugs; build it with -DDECREE_PLANTED_BUGS=ON\n";
  return false;
}
#endif

struct Arguments {
  uint64_t first_seed = 1;
  uint64_t runs = 100;
  uint32_t nodes = 3;
  int64_t virtual_seconds = 20;
  std::string seeds_file;
  std::string plant;
  Duration time_limit = Duration::zero();
};

void AddOptions(CLI::App& app, Arguments& arguments, CampaignOptions& options) {
  app.add_option("--seed", arguments.first_seed, "The first seed")->capture_default_str();
  app.add_option("--runs", arguments.runs, "Number of consecutive seeds to run")
      ->check(rpc::AtLeast(1))
      ->capture_default_str();
  app.add_option("--nodes", arguments.nodes, "Number of nodes in the cluster")
      ->check(rpc::OneOf(kSizes))
      ->capture_default_str();
  app.add_option("--virtual-seconds", arguments.virtual_seconds, "Simulated duration of faults and load, in seconds")
      ->check(rpc::Between(1, 100'000))
      ->capture_default_str();
  app.add_option("--faults", options.faults,
                 "Faults to inject: all (each seed picks its own), none, or a comma-separated list")
      ->capture_default_str();
  rpc::AddDuration(app, "--time-limit", arguments.time_limit, "Start no new run after this time; 0 means no limit",
                   Duration::zero(), Seconds(86'400));
  app.add_option("--jobs", options.jobs, "Number of parallel processes")
      ->check(rpc::Between(1, 256))
      ->capture_default_str();
  app.add_option("--seeds-file", arguments.seeds_file, "Run the seeds of this file (lines \"NODES SEED\")")
      ->type_name("FILE");
  app.add_option("--plant", arguments.plant, "Enable a planted bug; \"list\" prints their names");
  app.add_flag("--trace", options.run.trace, "Print every event");
  app.add_flag("--json", options.json, "Print the summary as JSON");
  app.add_flag("--clocks-beyond-margin", options.run.clocks_beyond_margin,
               "Let clocks drift far beyond the margin: a violation may be found");
  app.add_flag("--basic-workload", options.run.basic_workload,
               "Restrict clients to put, get, delete and compare-and-swap");
  app.add_option("--service", options.run.service,
                 "Which seeds send requests through the key-value service instead of straight to the consensus node")
      ->check(rpc::OneOf({"all", "none", "some"}))
      ->capture_default_str();
  app.add_flag("--quorum-reads", options.run.quorum_reads, "Make every linearizable read a quorum read");
}

// False, and told, if something is wrong.
bool TakeArguments(const Arguments& arguments, CampaignOptions& options) {
  options.run.faulty = Seconds(arguments.virtual_seconds);
  if (options.faults != "all") {
    const StatusOr<FaultSet> faults = ParseFaults(options.faults);
    if (!faults.ok()) {
      std::cerr << "--faults: " << faults.status().message() << '\n';
      return false;
    }
    options.run.faults = *faults;
  }
  if (arguments.time_limit > Duration::zero()) options.time_limit = arguments.time_limit;
  if (arguments.seeds_file.empty()) {
    for (uint64_t i = 0; i < arguments.runs; ++i) {
      options.seeds.push_back({.seed = arguments.first_seed + i, .nodes = arguments.nodes});
    }
  } else if (const Status read = ReadSeeds(arguments.seeds_file, options.seeds); !read.ok()) {
    std::cerr << "--seeds-file: " << read.message() << '\n';
    return false;
  }
  return true;
}

int Main(int argc, char** argv) {
  Arguments arguments;
  CampaignOptions options;
  options.jobs = std::max(1u, std::thread::hardware_concurrency());
  CLI::App app("Run simulated clusters and check every safety rule after every step", "decree-sim");
  AddOptions(app, arguments, options);
  if (const std::optional<int> exit_code = rpc::ParseArguments(app, argc, argv)) return *exit_code;

  if (arguments.plant == "list") {
    for (const PlantedBug bug : AllPlantedBugs()) std::cout << PlantedBugName(bug) << '\n';
    return 0;
  }
  if (!arguments.plant.empty() && !Plant(arguments.plant)) return 2;
  if (!TakeArguments(arguments, options)) return 2;
  google::InitGoogleLogging(argv[0]);
  FLAGS_logtostderr = true;
  // Nodes report as errors the faults that were injected on purpose.
  FLAGS_minloglevel = options.run.trace ? google::INFO : google::FATAL;
  return RunCampaign(options) ? 0 : 1;
}

}  // namespace
}  // namespace decree::sim

int main(int argc, char** argv) {
  decree::rpc::OpenStandardFiles();
  return decree::rpc::FinishOutput("decree-sim", decree::sim::Main(argc, argv));
}
