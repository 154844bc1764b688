#include "rpc/cli/health.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <absl/strings/str_join.h>

#include "rpc/cli/json_output.h"
#include "rpc/common/version_skew.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

// A node that is this many slots behind has trouble to keep up. A slot holds many writes when there are many.
constexpr uint64_t kLagMax = 1000;

std::string TextOf(const v1::Problem& problem) {
  return StrCat(problem.text(), " (for ", DurationText(problem.lasting_ms()), ")");
}

// ---- The cluster as a whole ----

// Explains why none of the nodes that answered can have a write carried out.
std::string WhyNoService(const std::vector<NodeAnswer>& answers) {
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok() || !answer.status->refuses_writes()) continue;
    return StrCat(NodeName(*answer.status),
                  " leads, and refuses all writes, for what the nodes say is wrong; reads go on");
  }
  std::set<uint32_t> present;
  std::set<uint32_t> followed;
  size_t quorum = 0;
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    quorum = std::max<size_t>(quorum, answer.status->q1());
    present.insert(answer.status->node());
    if (answer.status->leader() != 0) followed.insert(answer.status->leader());
  }
  if (answers.size() >= quorum && present.size() < quorum) {
    return StrCat(
        "only ", present.size(), " of these nodes answer", present.size() == 1 ? "s" : "", ", and ", quorum,
        " are needed. Start the others; if they are lost for good, `decreed backup` and `decreed restore` make "
        "a new cluster of what is left");
  }
  for (const uint32_t leader : followed) {
    if (!present.contains(leader)) return StrCat("n", leader, ", which the others follow, does not answer them");
  }
  return "none of these nodes leads; without a leader there are no writes, and no reads but stale ones";
}

// The options with which the node's directory would be formatted now.
std::vector<std::string> FoundingOptions(const v1::NodeStatusResponse& status) {
  std::vector<std::string> options;
  for (const v1::Member& member : status.members()) {
    options.push_back(StrCat("--member ", member.id(), "=", member.peer_address(), ",", member.client_address()));
  }
  options.push_back(StrCat("--q1 ", status.q1()));
  options.push_back(StrCat("--q2 ", status.q2()));
  options.push_back(StrCat("--lease-time ", status.lease_ms(), "ms"));
  return options;
}

// Names the first thing that one has and the other has not; empty if they are of one cluster.
std::string Difference(const v1::NodeStatusResponse& a, const v1::NodeStatusResponse& b) {
  constexpr char kSplit[] = ", so what is written to one is not on the other";
  if (a.cluster() != b.cluster()) {
    return StrCat(NodeName(a), " is of cluster \"", a.cluster(), "\", and ", NodeName(b), " of \"", b.cluster(), "\"",
                  kSplit);
  }
  // From then on the members may change, and one may hear of it later than the other.
  if (a.cluster_id() != 0 && b.cluster_id() != 0) {
    if (a.cluster_id() == b.cluster_id()) return {};
    return StrCat(NodeName(a), " and ", NodeName(b), " are of two clusters, both with the name \"", a.cluster(), "\"",
                  kSplit);
  }
  if (a.cluster_id() != b.cluster_id()) return {};
  const std::vector<std::string> of_a = FoundingOptions(a);
  const std::vector<std::string> of_b = FoundingOptions(b);
  for (const std::string& option : of_a) {
    if (std::find(of_b.begin(), of_b.end(), option) != of_b.end()) continue;
    return StrCat(NodeName(a), " was formatted with `", option, "`, and ", NodeName(b), " was not", kSplit,
                  "; format all with the same options");
  }
  return of_a.size() != of_b.size() ? Difference(b, a) : std::string();
}

std::vector<std::string> ProblemsOfCluster(const std::vector<NodeAnswer>& answers, bool has_service) {
  const v1::NodeStatusResponse* first = nullptr;
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    if (first == nullptr) first = &*answer.status;
    // It explains all others, and the lags of nodes that have nothing to do with each other would mean nothing.
    if (const std::string difference = Difference(*first, *answer.status); !difference.empty()) return {difference};
  }
  if (first == nullptr) return {};
  std::vector<std::string> problems;
  if (!has_service) problems.push_back(WhyNoService(answers));
  const uint64_t newest_chosen = NewestChosen(answers);
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const uint64_t lag = LagOf(*answer.status, newest_chosen);
    if (lag > kLagMax) problems.push_back(StrCat(NodeName(*answer.status), " is ", lag, " slots behind"));
  }
  return problems;
}

bool HasService(const std::vector<NodeAnswer>& answers) {
  const auto serves = [](const NodeAnswer& answer) { return answer.status.ok() && answer.status->is_serving(); };
  const auto refuses = [](const NodeAnswer& answer) { return answer.status.ok() && answer.status->refuses_writes(); };
  return std::any_of(answers.begin(), answers.end(), serves) && std::none_of(answers.begin(), answers.end(), refuses);
}

Grade GradeOf(const std::vector<NodeAnswer>& answers, bool has_service, const std::vector<std::string>& problems) {
  if (!has_service) return Grade::kNoService;
  const bool is_one_ill = std::any_of(answers.begin(), answers.end(), [](const NodeAnswer& answer) {
    return !answer.status.ok() || !answer.status->is_serving() || answer.status->problems_size() > 0;
  });
  return is_one_ill || !problems.empty() ? Grade::kImpaired : Grade::kWell;
}

std::string WordFor(Grade grade) {
  switch (grade) {
    case Grade::kWell:
      return "well";
    case Grade::kImpaired:
      return "impaired";
    case Grade::kNoService:
      return "no service";
  }
  return "";
}

// What several nodes say stands there once.
std::vector<std::string> ProblemsOfNodes(const std::vector<NodeAnswer>& answers) {
  struct Report {
    std::set<std::string> nodes;
    v1::Problem longest;
  };
  std::vector<Report> reports;
  std::map<std::string, size_t> known;
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    for (const v1::Problem& problem : answer.status->problems()) {
      const auto [place, is_new] = known.emplace(problem.text(), reports.size());
      if (is_new) reports.emplace_back();
      Report& report = reports[place->second];
      report.nodes.insert(NodeName(*answer.status));
      if (problem.lasting_ms() >= report.longest.lasting_ms()) report.longest = problem;
    }
  }
  std::vector<std::string> problems;
  for (const Report& report : reports)
    problems.push_back(StrCat(absl::StrJoin(report.nodes, ", "), ": ", TextOf(report.longest)));
  return problems;
}

std::vector<v1::Problem> WarningsOf(const std::vector<NodeAnswer>& answers) {
  std::vector<v1::Problem> warnings;
  std::vector<const v1::NodeStatusResponse*> nodes;
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    nodes.push_back(&*answer.status);
    for (v1::Problem warning : answer.status->warnings()) {
      warning.set_text(StrCat(NodeName(*answer.status), ": ", warning.text()));
      warnings.push_back(std::move(warning));
    }
  }
  if (const std::optional<v1::Problem> skew = FindVersionSkew(nodes)) warnings.push_back(*skew);
  return warnings;
}

// ---- Each node ----

struct Line {
  std::string node;
  std::string state;
  std::vector<std::string> problems;
};

Line LineOf(const NodeAnswer& answer) {
  if (!answer.status.ok()) {
    return {.node = "?", .state = "silent", .problems = {WhySilent(answer)}};
  }
  const v1::NodeStatusResponse& status = *answer.status;
  Line line{.node = NodeName(status), .state = status.is_serving() ? status.role() : "no leader", .problems = {}};
  for (const v1::Problem& problem : status.problems()) line.problems.push_back(TextOf(problem));
  return line;
}

void PrintAsJson(const std::vector<NodeAnswer>& answers, const Health& health) {
  json nodes = json::array();
  for (const NodeAnswer& answer : answers) {
    const Line line = LineOf(answer);
    json node{{"endpoint", answer.endpoint}, {"state", line.state}, {"problems", line.problems}};
    if (answer.status.ok()) node["node"] = answer.status->node();
    json& codes = node["problem_codes"] = json::array();
    if (answer.status.ok()) {
      for (const v1::Problem& problem : answer.status->problems())
        codes.push_back(v1::Problem::Code_Name(problem.code()));
    } else {
      codes.push_back(v1::Problem::Code_Name(v1::Problem::CODE_PEER_UNREACHABLE));
    }
    nodes.push_back(std::move(node));
  }
  json warnings = json::array();
  for (const v1::Problem& warning : health.warnings) {
    warnings.push_back({{"code", v1::Problem::Code_Name(warning.code())}, {"text", warning.text()}});
  }
  PrintJson(
      std::cout,
      {{"health", WordFor(health.grade)}, {"nodes", nodes}, {"problems", health.of_cluster}, {"warnings", warnings}});
}

void PrintLines(const std::vector<NodeAnswer>& answers, const Health& health) {
  for (const NodeAnswer& answer : answers) {
    const Line line = LineOf(answer);
    std::cout << line.node << ' ' << answer.endpoint << ' ' << line.state;
    if (!answer.status.ok()) std::cout << ": " << WhySilent(answer);
    std::cout << '\n';
  }
  PrintProblems(health);
}

}  // namespace

std::string NodeName(const v1::NodeStatusResponse& status) { return StrCat("n", status.node()); }

std::string DurationText(uint64_t milliseconds) {
  const uint64_t seconds = milliseconds / 1000;
  if (seconds < 60) return StrCat(seconds, "s");
  if (seconds < 3600) return StrCat(seconds / 60, "m", seconds % 60, "s");
  if (seconds < 86'400) return StrCat(seconds / 3600, "h", seconds / 60 % 60, "m");
  return StrCat(seconds / 86'400, "d", seconds / 3600 % 24, "h");
}

uint64_t NewestChosen(const std::vector<NodeAnswer>& answers) {
  uint64_t newest = 0;
  for (const NodeAnswer& answer : answers) {
    if (answer.status.ok()) newest = std::max(newest, answer.status->chosen_index());
  }
  return newest;
}

uint64_t LagOf(const v1::NodeStatusResponse& status, uint64_t newest_chosen) {
  return newest_chosen - std::min(newest_chosen, status.applied_index());
}

Health Judge(const std::vector<NodeAnswer>& answers) {
  const bool has_service = HasService(answers);
  Health health{.grade = {},
                .of_nodes = ProblemsOfNodes(answers),
                .of_cluster = ProblemsOfCluster(answers, has_service),
                .warnings = WarningsOf(answers)};
  health.grade = GradeOf(answers, has_service, health.of_cluster);
  return health;
}

void PrintProblems(const Health& health) {
  for (const auto& problems : {health.of_nodes, health.of_cluster}) {
    for (const std::string& problem : problems) std::cout << "problem: " << problem << '\n';
  }
  for (const v1::Problem& warning : health.warnings) std::cout << "warning: " << warning.text() << '\n';
}

int ExitCodeOf(Grade grade) {
  switch (grade) {
    case Grade::kWell:
      return kDone;
    case Grade::kImpaired:
      return kImpaired;
    case Grade::kNoService:
      return kFailed;
  }
  return kFailed;
}

int PrintHealth(Client& client, const Output& output) {
  const StatusOr<std::vector<NodeAnswer>> asked = AskAllMembers(client);
  if (!asked.ok()) return Fail(output, asked.status());
  const std::vector<NodeAnswer>& answers = *asked;
  const Health health = Judge(answers);
  output.json ? PrintAsJson(answers, health) : PrintLines(answers, health);
  return ExitCodeOf(health.grade);
}

}  // namespace decree::rpc::cli
