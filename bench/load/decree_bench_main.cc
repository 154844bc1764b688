// decree-bench: puts a cluster under load and tells how it did.

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <glog/logging.h>
#include <CLI/CLI.hpp>

#include "bench/load/disk_usage.h"
#include "bench/load/parallel_load.h"
#include "bench/load/process_usage.h"
#include "bench/load/report.h"
#include "bench/load/target.h"
#include "bench/load/workload.h"
#include "decree/client.h"
#include "kv/limits.h"
#include "rpc/common/grpc_process.h"
#include "rpc/common/host_port.h"
#include "rpc/common/options/arguments.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/layered_options.h"
#include "rpc/common/options/read_option.h"
#include "rpc/common/options/tls_flags.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/version.h"

namespace decree::bench {
namespace {

constexpr char kFooter[] =
    "Exit codes: 0 success, 1 the run or any request failed, 2 usage error.\n"
    "Common options can also be set in the environment, as in DECREE_ENDPOINTS=10.0.0.1:7001, or in the\n"
    "--config file. The benchmark leaves its keys behind; `decree del --prefix bench/` removes them.\n\n"
    "Examples:\n"
    "  decree-bench --load put --in-flight 64\n"
    "  decree-bench --load get --preload --read stale --duration 30s\n"
    "  decree-bench --mix put=5,get=95 --read bounded=200ms --read-at 127.0.0.1:7002\n"
    "  decree-bench --load ycsb-a --preload --keys 1000000 --plot ycsb-a.svg\n"
    "  decree-bench --mix put=50,get=50 --rate 5000 --json > mixed.json\n"
    "  decree-bench --target etcd --endpoints 127.0.0.1:2379 --load put";
constexpr Duration kConnectTimeout = Seconds(10);

struct Arguments {
  std::string target = "decree";
  TargetOptions target_options{.endpoints = {"127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"}};
  std::string load = "put";
  std::string mix;
  std::string distribution;
  ReadOptions read;
  bool preload = false;
  bool preload_only = false;
  bool is_json = false;
  size_t threads = 1;
  std::string plot;
  WorkloadOptions workload;
  LoadOptions options;
};

void AddOverloadOptions(CLI::App& app, LoadOptions& options) {
  app.add_option("--surge", options.surge.rate, "Requests per second during a surge, which replaces --rate for a time");
  rpc::AddDuration(app, "--surge-after", options.surge.after,
                   "Time from the end of the warm-up to the start of the surge", Duration::zero(), Seconds(86'400));
  rpc::AddDuration(app, "--surge-for", options.surge.length, "Duration of the surge", Duration::zero(),
                   Seconds(86'400));
  app.add_flag("--drop-excess", options.drops_excess,
               "With --rate: count a request as failed if --in-flight others are unanswered, instead of queueing it");
  app.add_option("--attempts", options.attempts, "Attempts per request, with a pause of 10 ms after each failure")
      ->check(rpc::Between(1, 1000))
      ->capture_default_str();
}

void AddOptions(CLI::App& app, rpc::LayeredOptions& shared, Arguments& arguments) {
  app.footer(kFooter);
  app.set_version_flag("--version", std::string(rpc::kVersion));
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app.option_defaults()->group("Workload options");
  app.add_option("--target", arguments.target, "The system under test; echo is the empty server decree-echo")
      ->check(rpc::OneOf({"decree", "etcd", "echo"}))
      ->capture_default_str();
  shared.Add("endpoints", arguments.target_options.endpoints, "Client addresses of the nodes, separated by commas")
      ->delimiter(',')
      ->check(rpc::Endpoint());
  rpc::AddClientTlsFlags(shared, arguments.target_options.tls);
  CLI::Option* const load =
      app.add_option("--load", arguments.load,
                     "The workload: put, get, stale-get, swap, modify (read and swap until it succeeds), insert (new "
                     "keys), add (counters), range (100 keys), txn (one compare and two puts), count (all keys), mixed "
                     "(half puts, half gets), or ycsb-a to ycsb-f")
          ->capture_default_str();
  app.add_option("--mix", arguments.mix, "A weighted mix of operations instead of --load, such as put=50,get=50")
      ->excludes(load);
  rpc::AddReadOptions(app, arguments.read, rpc::TokenFrom::kProgram);
  app.add_option("--read-at", arguments.target_options.read_at,
                 "The node for reads: leader, any, or one of --endpoints; default: the leader if the read mode needs "
                 "it, otherwise any");
  app.add_option("--distribution", arguments.distribution, "The key distribution; default: that of the workload")
      ->check(rpc::OneOf({"uniform", "zipfian", "latest"}));
  app.add_option("--keys", arguments.workload.keys, "Number of distinct keys")->capture_default_str();
  rpc::AddBytes(app, "--key-size", arguments.workload.key_bytes, "Size of each key", 16, kv::kKeyBytesMax);
  rpc::AddBytes(app, "--value-size", arguments.workload.value_bytes, "Size of each value", 0, kv::kBaseValueBytesMax);
  app.add_flag("--preload", arguments.preload, "Write every key before the measurement");
  app.add_flag("--preload-only", arguments.preload_only, "Write every key, then exit");
  app.option_defaults()->group("Rate options");
  app.add_option("--in-flight", arguments.options.in_flight,
                 "Number of concurrent requests; with --rate, their maximum")
      ->capture_default_str();
  app.add_option("--rate", arguments.options.rate,
                 "Open loop: requests per second, at random times. Latency counts from when a request was due");
  AddOverloadOptions(app, arguments.options);
  app.option_defaults()->group("Client options");
  app.add_flag("--unary", arguments.target_options.unary,
               "Decree only: make one unary call per request instead of using pipelines");
  app.add_flag("--unpacked", arguments.target_options.unpacked,
               "Decree only: request one message per key in ranges instead of packed pages");
  app.add_option("--channels", arguments.target_options.channels, "Connections to each endpoint")
      ->check(rpc::Between(1, 1000))
      ->capture_default_str();
  app.add_option("--threads", arguments.threads,
                 "Client threads. Each gets an equal part of --rate, --in-flight and --channels, the last rounded up")
      ->check(rpc::Between(1, 256))
      ->capture_default_str();
  app.option_defaults()->group("Measurement options");
  rpc::AddDuration(app, "--warm-up", arguments.options.warm_up, "Time under load before the measurement starts",
                   Duration::zero(), Seconds(86'400));
  rpc::AddDuration(app, "--duration", arguments.options.duration, "Duration of the measurement", Duration::zero(),
                   Seconds(86'400));
  shared.AddDuration("timeout", arguments.target_options.timeout, "Time limit for each request", Milliseconds(1),
                     Seconds(3600));
  app.add_option("--seed", arguments.options.seed, "Random seed for the sequence of requests")->capture_default_str();
  shared.AddFlag("json", arguments.is_json, "Print the result as JSON");
  app.add_option("--plot", arguments.plot, "Plot throughput and latency over time in this SVG file")->type_name("FILE");
}

Status CompleteReads(Arguments& arguments) {
  const v1::ReadMode mode = arguments.read.mode;
  std::string& at = arguments.target_options.read_at;
  if (!at.empty() && at != "leader" && at != "any" && std::ranges::count(arguments.target_options.endpoints, at) == 0) {
    return absl::InvalidArgumentError(StrCat("--read-at: \"", at, "\" is not leader, any, or one of --endpoints"));
  }
  if (mode == v1::READ_MODE_LINEARIZABLE) return OkStatus();
  const bool has_ranges = arguments.workload.Has(Kind::kRange) || arguments.workload.Has(Kind::kCount);
  if (arguments.target == "etcd" && (mode != v1::READ_MODE_STALE || has_ranges)) {
    return absl::InvalidArgumentError("--read: etcd's reads can be linearizable, or stale gets");
  }
  if (at.empty() && rpc::IsLocal(mode)) at = "any";
  arguments.load += StrCat(", ", rpc::NameOf(mode), " reads");
  if (mode == v1::READ_MODE_STALE) {
    auto& shares = arguments.workload.shares;
    shares[static_cast<size_t>(Kind::kStaleGet)] += std::exchange(shares[static_cast<size_t>(Kind::kGet)], 0);
  }
  return OkStatus();
}

Status Complete(Arguments& arguments) {
  TargetOptions& target = arguments.target_options;
  const ClientOptions client{.endpoints = target.endpoints, .tls = target.tls};
  RETURN_IF_ERROR(client.Validate());
  for (std::string& endpoint : target.endpoints) endpoint = rpc::EndpointAddress(endpoint);
  target.read_at = rpc::EndpointAddress(target.read_at);
  WorkloadOptions& workload = arguments.workload;
  RETURN_IF_ERROR(arguments.mix.empty() ? workload.SetLoad(arguments.load) : workload.SetMix(arguments.mix));
  if (!arguments.mix.empty()) arguments.load = arguments.mix;
  RETURN_IF_ERROR(CompleteReads(arguments));
  const std::map<std::string, Keys> distributions{
      {"uniform", Keys::kUniform}, {"zipfian", Keys::kZipfian}, {"latest", Keys::kLatest}};
  if (!arguments.distribution.empty()) {
    workload.distribution = distributions.at(arguments.distribution);
  }
  RETURN_IF_ERROR(workload.Validate());
  if (arguments.target == "etcd" && workload.Has(Kind::kAdd)) {
    return absl::InvalidArgumentError("etcd has no counters; the nearest load is modify");
  }
  target.needs_leader = arguments.preload || arguments.preload_only;
  for (size_t kind = 0; kind < kKinds; ++kind) {
    target.needs_leader |= workload.shares[kind] > 0 && IsLed(target, static_cast<Kind>(kind));
  }
  RETURN_IF_ERROR(arguments.options.Validate());
  if (arguments.threads > arguments.options.in_flight) {
    return absl::InvalidArgumentError(StrCat("--threads: ", arguments.threads, " is more than --in-flight ",
                                             arguments.options.in_flight, "; each thread needs a request"));
  }
  // From here on it counts those of one thread.
  target.channels = (target.channels + arguments.threads - 1) / arguments.threads;
  return OkStatus();
}

std::unique_ptr<Target> MakeTarget(const Arguments& arguments) {
  if (arguments.target == "etcd") return MakeEtcdTarget(arguments.target_options);
  if (arguments.target == "echo") return MakeEchoTarget(arguments.target_options);
  return MakeDecreeTarget(arguments.target_options, arguments.read);
}

// ---- While it runs ----

bool IsLoopback(std::string_view host) { return host == "localhost" || host == "[::1]" || host.substr(0, 4) == "127."; }

// What the client and, by their loopback addresses, the servers on this machine use of it.
class MachineUsage {
 public:
  explicit MachineUsage(const std::vector<std::string>& endpoints) {
    processes_.push_back({.name = "client", .pid = getpid(), .before = {}});
    for (const std::string& endpoint : endpoints) {
      const size_t colon = endpoint.rfind(':');
      if (!IsLoopback(endpoint.substr(0, colon))) continue;  // may be another machine
      uint16_t port = 0;
      std::from_chars(endpoint.data() + colon + 1, endpoint.data() + endpoint.size(), port);
      const std::optional<pid_t> pid = ListenerOn(port);
      if (pid) processes_.push_back({ProcessName(*pid) + " " + endpoint, *pid, {}});
    }
  }

  void Begin() {
    for (Process& process : processes_) {
      const auto usage = UsageOf(process.pid);
      if (usage.ok()) process.before = *usage;
    }
    disk_bytes_before_ = DiskBytesWritten();
  }

  void End() {
    shares = SharesSinceBegin();
    const std::optional<uint64_t> now = DiskBytesWritten();
    if (HasServer() && now && disk_bytes_before_ && *now >= *disk_bytes_before_) {
      disk_bytes = *now - *disk_bytes_before_;
    }
  }

  // The processor time and the bytes on disk used between Begin and End.
  std::vector<ProcessShare> shares;
  std::optional<uint64_t> disk_bytes;

 private:
  struct Process {
    std::string name;
    pid_t pid;
    std::optional<ProcessUsage> before;
  };

  bool HasServer() const { return processes_.size() > 1; }

  // A process that has ended is left out.
  std::vector<ProcessShare> SharesSinceBegin() const {
    std::vector<ProcessShare> since;
    for (const Process& process : processes_) {
      const auto now = UsageOf(process.pid);
      if (!now.ok() || !process.before) continue;
      since.push_back({.name = process.name, .used = now->Since(*process.before)});
    }
    return since;
  }

  std::vector<Process> processes_;
  std::optional<uint64_t> disk_bytes_before_;
};

// A line that is written over, on a terminal only.
class LiveLine final : public LoadObserver {
 public:
  explicit LiveLine(MachineUsage& machine) : machine_(machine) {}

  void OnPreloaded(uint64_t written, uint64_t keys) override {
    if (!is_terminal_) return;
    constexpr uint64_t kWidth = 40;
    const auto done = static_cast<size_t>(written * kWidth / keys);
    std::cerr << "\rpreload [" << std::string(done, '#') << std::string(kWidth - done, ' ') << "] " << written << " of "
              << keys << " keys" << (written == keys ? "\n" : "") << std::flush;
  }

  void OnMeasuringBegins() override {
    machine_.Begin();
    seconds_ = 0;
    is_measuring_ = true;
  }

  void OnMeasuringEnds() override {
    machine_.End();
    if (is_terminal_) std::cerr << '\n';
  }

  void OnSecond(const Second& second, const Histogram& /*latency*/) override {
    if (!is_terminal_) return;
    std::cerr << "\r\033[K" << (is_measuring_ ? "measuring" : "warming up") << ", second " << ++seconds_ << ": "
              << second.done << " done, p50 " << ToMilliseconds(second.p50) << " ms, p99 " << ToMilliseconds(second.p99)
              << " ms";
    if (second.errors > 0) std::cerr << ", " << second.errors << " errors";
    std::cerr << std::flush;
  }

 private:
  MachineUsage& machine_;
  const bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  int seconds_ = 0;
  bool is_measuring_ = false;
};

int Fail(const Status& status) {
  std::cerr << "decree-bench: " << status.message() << '\n';
  return 1;
}

int Run(Arguments& arguments) {
  const auto cannot_plot = [&] {
    return Fail(absl::UnavailableError(StrCat("cannot write ", arguments.plot, ": ", strerror(errno))));
  };
  // Better now than after the run. An earlier plot stays until there is a new one.
  if (!arguments.plot.empty() && !std::ofstream(arguments.plot, std::ios::app)) return cannot_plot();
  if (arguments.options.surge.rate > 0 && arguments.options.surge.after >= arguments.options.duration) {
    std::cerr
        << "decree-bench: warning: the run ends before the surge starts; lower --surge-after or raise --duration\n";
  }
  std::vector<std::unique_ptr<Target>> targets;
  while (targets.size() < arguments.threads) {
    targets.push_back(MakeTarget(arguments));
    if (const Status connected = targets.back()->Connect(kConnectTimeout); !connected.ok()) return Fail(connected);
  }
  MachineUsage machine(arguments.target_options.endpoints);
  LiveLine live(machine);
  ParallelLoad load(targets, arguments.workload, arguments.options, live);
  if (arguments.preload || arguments.preload_only) {
    if (const Status loaded = load.Preload(); !loaded.ok()) return Fail(loaded);
    if (arguments.preload_only) return 0;
  }
  Report report{.target = arguments.target,
                .load = arguments.load,
                .options = arguments.options,
                .workload = arguments.workload,
                .channels = arguments.target_options.channels * arguments.threads,
                .threads = arguments.threads,
                .result = load.Run(),
                .processes = {},
                .disk_bytes = {}};
  report.processes = std::move(machine.shares);
  report.disk_bytes = machine.disk_bytes;
  if (arguments.is_json) {
    std::cout << ToJson(report);
  } else {
    PrintTable(report, std::cout);
  }
  if (!arguments.plot.empty() && !(std::ofstream(arguments.plot) << PlotOverTime(report) << std::flush))
    return cannot_plot();
  return report.operations() > 0 && report.result.error_count() == 0 ? 0 : 1;
}

int Main(int argc, char** argv) {
  google::InitGoogleLogging(argv[0]);
  rpc::SetUpGrpc();
  Arguments arguments;
  CLI::App app("Measure the throughput and latency of a Decree or etcd cluster", "decree-bench");
  // DECREE_BIN belongs to the scripts.
  rpc::LayeredOptions shared(app, "DECREE_", {"DECREE_BIN"});
  AddOptions(app, shared, arguments);
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (const std::optional<int> exit_code = shared.Parse(words, std::cout, std::cerr)) return *exit_code;
  if (const Status complete = Complete(arguments); !complete.ok()) {
    return shared.Refuse(std::string(complete.message()), std::cerr);
  }
  return Run(arguments);
}

}  // namespace
}  // namespace decree::bench

int main(int argc, char** argv) { return decree::rpc::FinishOutput("decree-bench", decree::bench::Main(argc, argv)); }
