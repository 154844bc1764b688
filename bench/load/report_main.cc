// decree-bench-report: a table and a picture of what bench/compare.sh has measured.

#include <fstream>
#include <iostream>
#include <string>

#include <CLI/CLI.hpp>

#include "bench/load/comparison.h"
#include "rpc/common/options/arguments.h"

namespace decree::bench {
namespace {

int Main(int argc, char** argv) {
  CLI::App app("Print the results of bench/compare.sh as a table, and draw DIRECTORY/comparison.svg",
               "decree-bench-report");
  std::string directory, etcd_version;
  app.add_option("DIRECTORY", directory, "The directory that holds the JSON results")->required();
  app.add_option("--etcd-version", etcd_version, "The etcd version to name in the report")->required();
  if (const std::optional<int> exit_code = rpc::ParseArguments(app, argc, argv)) return *exit_code;
  const StatusOr<Comparison> comparison = Comparison::Read(directory);
  if (!comparison.ok()) {
    std::cerr << "decree-bench-report: " << comparison.status().message() << '\n';
    return 1;
  }
  std::cout << comparison->ToMarkdown(etcd_version);
  std::ofstream picture(directory + "/comparison.svg");
  picture << comparison->ToSvg();
  if (!picture.flush()) {
    std::cerr << "decree-bench-report: cannot write " << directory << "/comparison.svg\n";
    return 1;
  }
  return 0;
}

}  // namespace
}  // namespace decree::bench

int main(int argc, char** argv) { return decree::bench::Main(argc, argv); }
