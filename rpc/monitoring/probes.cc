#include "rpc/monitoring/probes.h"

#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

using v1::Problem;

constexpr Duration kLoopStalledAfter = Seconds(10);
// The same limit as that of `decree health`.
constexpr uint64_t kReadyLagSlotsMax = 1000;

struct Cause {
  const char* code;
  std::string text;
};

std::optional<Cause> FindProblem(const NodeSnapshot& snapshot, Problem::Code wanted, const char* code) {
  for (const Problem& problem : snapshot.status.problems()) {
    if (problem.code() == wanted) return Cause{code, problem.text()};
  }
  return std::nullopt;
}

std::optional<Cause> WhyNotLive(const NodeSnapshot& snapshot, Time now) {
  const Duration age = now - snapshot.taken_at;
  if (age < kLoopStalledAfter) return std::nullopt;
  return Cause{"stalled",
               StrCat("the event loop has not run for ", age / Seconds(1), " s; check the disk, and restart the node")};
}

std::optional<Cause> WhyNotReady(const NodeSnapshot& snapshot, Time now) {
  const v1::NodeStatusResponse& status = snapshot.status;
  if (auto cause = WhyNotLive(snapshot, now)) return cause;
  if (snapshot.is_stopping) return Cause{"stopping", "the node is shutting down"};
  if (status.has_snapshot()) {
    return Cause{"catching_up",
                 StrCat("the node is downloading a snapshot from n", status.snapshot().source(), ": ",
                        status.snapshot().received_bytes(), " of about ", status.snapshot().total_bytes(), " bytes")};
  }
  if (auto cause = FindProblem(snapshot, Problem::CODE_NOT_SERVING, "not_serving")) return cause;
  if (auto cause = FindProblem(snapshot, Problem::CODE_NO_QUORUM, "no_quorum")) return cause;
  if (auto cause = FindProblem(snapshot, Problem::CODE_DISK_STALLED, "disk_stalled")) return cause;
  if (snapshot.lag_slots > kReadyLagSlotsMax)
    return Cause{"catching_up", StrCat("the node is ", snapshot.lag_slots, " slots behind")};
  if (auto cause = FindProblem(snapshot, Problem::CODE_NOT_VOTING, "joining")) return cause;
  if (snapshot.is_ready) return std::nullopt;
  if (auto cause = FindProblem(snapshot, Problem::CODE_ALARM, "alarm")) return cause;
  if (snapshot.is_disk_full)
    return Cause{"disk_full", "the node cannot catch up because its disk is full; free some space"};
  if (snapshot.is_stalled) return Cause{"catching_up", "the node is several seconds behind the log"};
  return Cause{"no_leader", "the node is waiting for a leader"};
}

std::optional<Cause> WhyNotHealthy(const NodeSnapshot& snapshot, Time now) {
  if (auto cause = WhyNotReady(snapshot, now)) return cause;
  if (auto cause = FindProblem(snapshot, Problem::CODE_ALARM, "alarm")) return cause;
  if (auto cause = FindProblem(snapshot, Problem::CODE_CORRUPTION, "corruption")) return cause;
  if (snapshot.is_disk_full) {
    return FindProblem(snapshot, Problem::CODE_DISK_SPACE, "disk_full")
        .value_or(Cause{"disk_full", "the disk is full"});
  }
  if (snapshot.status.refuses_writes())
    return Cause{"disk_full", "writes are rejected because the disks of other nodes are full"};
  return std::nullopt;
}

HttpResponse AsText(const std::optional<Cause>& cause) {
  if (!cause.has_value()) return {.body = "ok\n"};
  return {.status = 503, .body = StrCat(cause->code, ": ", cause->text, "\n")};
}

}  // namespace

HttpResponse ProbeLiveness(const NodeSnapshot& snapshot, Time now) { return AsText(WhyNotLive(snapshot, now)); }

HttpResponse ProbeReadiness(const NodeSnapshot& snapshot, Time now) { return AsText(WhyNotReady(snapshot, now)); }

HttpResponse ProbeHealth(const NodeSnapshot& snapshot, Time now) {
  const std::optional<Cause> cause = WhyNotHealthy(snapshot, now);
  const nlohmann::json body{{"health", cause.has_value() ? "false" : "true"},
                            {"code", cause.has_value() ? cause->code : "ok"},
                            {"reason", cause.has_value() ? cause->text : ""}};
  return {.status = cause.has_value() ? 503U : 200U,
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n',
          .content_type = "application/json"};
}

const char* ReadinessCode(const NodeSnapshot& snapshot, Time now) {
  const std::optional<Cause> cause = WhyNotReady(snapshot, now);
  return cause.has_value() ? cause->code : "ready";
}

}  // namespace decree::rpc
