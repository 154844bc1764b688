#include "rpc/monitoring/cluster_status.h"

#include <algorithm>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "rpc/common/status_json.h"
#include "rpc/common/version_skew.h"
#include "rpc/monitoring/trends.h"

namespace decree::rpc {
namespace {

using nlohmann::json;

// Rates are summed over the nodes, and latencies are those of the slowest node.
json ActivityToJson(const PeerReports::Reports& reports) {
  std::map<std::string, std::vector<uint64_t>> series;
  for (const char* name : {"reads", "writes", "errors", "p50_us", "p99_us"})
    series[name].resize(Trends::kActivitySeconds);
  for (const auto& [node, report] : reports) {
    if (!report.ok()) continue;
    size_t second = Trends::kActivitySeconds;
    for (auto sample = report->activity().rbegin(); sample != report->activity().rend() && second > 0; ++sample) {
      --second;
      series["reads"][second] += sample->reads();
      series["writes"][second] += sample->writes();
      series["errors"][second] += sample->errors();
      series["p50_us"][second] = std::max<uint64_t>(series["p50_us"][second], sample->p50_us());
      series["p99_us"][second] = std::max<uint64_t>(series["p99_us"][second], sample->p99_us());
    }
  }
  return series;
}

json EventsToJson(const NodeSnapshot& own, Time now) {
  json events = json::array();
  for (auto event = own.events.rbegin(); event != own.events.rend(); ++event) {
    events.push_back({{"kind", event->kind},
                      {"cause", event->cause},
                      {"text", event->text},
                      {"ms_ago", ToMilliseconds(now - event->at)}});
  }
  return events;
}

}  // namespace

std::string RenderClusterStatus(const NodeSnapshot& own, PeerReports::Reports reports, Time now) {
  FillReport(own, now, *reports.insert_or_assign(own.status.node(), v1::PeerReport()).first->second);
  std::vector<const v1::NodeStatusResponse*> statuses;
  std::list<v1::NodeStatusResponse> older;
  uint64_t newest_chosen = 0;
  for (const auto& [node, report] : reports) {
    if (absl::IsUnimplemented(report.status())) {
      older.emplace_back().set_node(node);
      older.back().set_version("before 0.9.0");
      statuses.push_back(&older.back());
    }
    if (!report.ok()) continue;
    statuses.push_back(&report->status());
    newest_chosen = std::max(newest_chosen, report->status().chosen_index());
  }
  json members = json::array();
  std::vector<NodeAnswer> answers;
  for (const v1::Member& member : own.status.members()) {
    const auto found = reports.find(member.id());
    if (found == reports.end()) continue;  // It has joined since the others were asked.
    json entry{{"node", member.id()},
               {"voter", member.voter()},
               {"client_address", member.client_address()},
               {"peer_address", member.peer_address()}};
    const StatusOr<v1::PeerReport>& report = found->second;
    if (report.ok()) {
      entry["state"] = report->readiness();
      entry["refuses_writes"] = report->status().refuses_writes();
      // The reports are of different moments, so comparing them would show a lag where there is none.
      const bool is_current = report->readiness() == "ready";
      answers.push_back({.endpoint = member.client_address(), .status = report->status(), .is_caught_up = is_current});
      entry["status"] = StatusToJson(report->status(), is_current ? report->status().chosen_index() : newest_chosen);
    } else {
      entry["state"] = absl::IsUnimplemented(report.status()) ? "unknown" : "unreachable";
      entry["error"] = std::string(report.status().message());
      if (!absl::IsUnimplemented(report.status()))
        answers.push_back({.endpoint = member.client_address(), .status = report.status()});
    }
    members.push_back(std::move(entry));
  }
  google::protobuf::RepeatedPtrField<v1::Problem> warnings;
  if (const auto skew = FindVersionSkew(statuses)) *warnings.Add() = *skew;
  const ClusterHealth health = JudgeCluster(answers);
  const json all{{"cluster", own.status.cluster()},
                 {"verdict", NameOf(health.verdict)},
                 {"findings", FindingsToJson(health)},
                 {"node", own.status.node()},
                 {"members", members},
                 {"warnings", ProblemsToJson(warnings)},
                 {"activity", ActivityToJson(reports)},
                 {"events", EventsToJson(own, now)}};
  return all.dump(-1, ' ', false, json::error_handler_t::replace) + '\n';
}

}  // namespace decree::rpc
