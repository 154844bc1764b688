#include "rpc/cli/health.h"

#include <iostream>
#include <utility>

#include "rpc/cli/json_output.h"
#include "rpc/common/status_json.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

std::string WithAge(const v1::Problem& problem) {
  return StrCat(problem.text(), " (for ", DurationText(problem.lasting_ms()), ")");
}

std::string WithReporters(const Finding& finding, const std::string& text) {
  return finding.reporters.empty() ? text : StrCat(NodeNames(finding.reporters), ": ", text);
}

// The released values of the JSON field `health`.
const char* WordFor(Verdict verdict) {
  return verdict == Verdict::kHealthy ? "well" : verdict == Verdict::kDegraded ? "impaired" : "no service";
}

std::string StateOf(const NodeAnswer& answer) {
  if (!answer.status.ok()) return "silent";
  return answer.status->is_serving() ? answer.status->role() : "no leader";
}

json NodeToJson(const NodeAnswer& answer, uint32_t id) {
  json problems = json::array();
  json codes = json::array();
  if (answer.status.ok()) {
    for (const v1::Problem& problem : answer.status->problems()) {
      problems.push_back(WithAge(problem));
      codes.push_back(v1::Problem::Code_Name(problem.code()));
    }
  } else {
    problems.push_back(WhySilent(answer));
    codes.push_back(v1::Problem::Code_Name(v1::Problem::CODE_PEER_UNREACHABLE));
  }
  json node{
      {"endpoint", answer.endpoint}, {"state", StateOf(answer)}, {"problems", problems}, {"problem_codes", codes}};
  if (id != 0) node["node"] = id;
  return node;
}

void PrintAsJson(const std::vector<NodeAnswer>& answers, const ClusterHealth& health) {
  json nodes = json::array();
  for (const NodeAnswer& answer : answers) nodes.push_back(NodeToJson(answer, NodeIdOf(answer, answers)));
  json problems = json::array();
  for (const Finding& finding : health.problems) {
    if (finding.reporters.empty()) problems.push_back(finding.problem.text());
  }
  json warnings = json::array();
  for (const Finding& finding : health.warnings) {
    warnings.push_back({{"code", v1::Problem::Code_Name(finding.problem.code())},
                        {"text", WithReporters(finding, finding.problem.text())}});
  }
  PrintJson(std::cout, {{"health", WordFor(health.verdict)},
                        {"verdict", NameOf(health.verdict)},
                        {"findings", FindingsToJson(health)},
                        {"nodes", nodes},
                        {"problems", problems},
                        {"warnings", warnings}});
}

void PrintLines(const std::vector<NodeAnswer>& answers, const ClusterHealth& health) {
  for (const NodeAnswer& answer : answers) {
    const uint32_t id = NodeIdOf(answer, answers);
    std::cout << (id != 0 ? NodeNames({id}) : "?") << ' ' << answer.endpoint << ' ' << StateOf(answer);
    if (!answer.status.ok()) std::cout << ": " << WhySilent(answer);
    std::cout << '\n';
  }
  PrintProblems(health);
  std::cout << "cluster: " << NameOf(health.verdict) << '\n';
}

}  // namespace

std::string DurationText(uint64_t milliseconds) {
  const uint64_t seconds = milliseconds / 1000;
  if (seconds < 60) return StrCat(seconds, "s");
  if (seconds < 3600) return StrCat(seconds / 60, "m", seconds % 60, "s");
  if (seconds < 86'400) return StrCat(seconds / 3600, "h", seconds / 60 % 60, "m");
  return StrCat(seconds / 86'400, "d", seconds / 3600 % 24, "h");
}

void PrintProblems(const ClusterHealth& health) {
  for (const Finding& finding : health.problems) {
    std::cout << "problem: " << WithReporters(finding, finding.problem.text());
    if (finding.problem.lasting_ms() >= 1000)
      std::cout << " (first seen " << DurationText(finding.problem.lasting_ms()) << " ago)";
    std::cout << '\n';
  }
  for (const Finding& finding : health.warnings) {
    std::cout << "warning: " << WithReporters(finding, finding.problem.text()) << '\n';
  }
}

int ExitCodeOf(Verdict verdict) {
  return verdict == Verdict::kHealthy ? kDone : verdict == Verdict::kDegraded ? kImpaired : kFailed;
}

int PrintHealth(Client& client, const Output& output) {
  const StatusOr<std::vector<NodeAnswer>> answers = AskAllMembers(client);
  if (!answers.ok()) return Fail(output, answers.status());
  const ClusterHealth health = JudgeCluster(*answers);
  output.json ? PrintAsJson(*answers, health) : PrintLines(*answers, health);
  return ExitCodeOf(health.verdict);
}

}  // namespace decree::rpc::cli
