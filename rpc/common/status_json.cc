#include "rpc/common/status_json.h"

#include <algorithm>
#include <string>

#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

using nlohmann::json;

std::string HexText(uint64_t number) { return StrCat(absl::Hex(number, absl::kZeroPad16)); }

json WritesToJson(const v1::WriteCounts& writes) {
  return {{"waiting", writes.waiting()}, {"proposed", writes.proposed()}, {"late", writes.late()},
          {"shed", writes.shed()},       {"expired", writes.expired()},   {"abandoned", writes.abandoned()}};
}

json SnapshotToJson(const v1::NodeStatusResponse& status) {
  if (!status.has_snapshot()) return nullptr;
  const v1::SnapshotProgress& snapshot = status.snapshot();
  return {{"source", snapshot.source()},
          {"slot", snapshot.slot()},
          {"received_bytes", snapshot.received_bytes()},
          {"total_bytes", snapshot.total_bytes()}};
}

}  // namespace

json ProblemsToJson(const google::protobuf::RepeatedPtrField<v1::Problem>& problems) {
  json list = json::array();
  for (const v1::Problem& problem : problems) {
    list.push_back({{"text", problem.text()},
                    {"lasting_ms", problem.lasting_ms()},
                    {"code", v1::Problem::Code_Name(problem.code())}});
  }
  return list;
}

json FindingsToJson(const ClusterHealth& health) {
  json list = json::array();
  for (const auto* findings : {&health.problems, &health.warnings}) {
    for (const auto& [problem, reporters] : *findings) {
      list.push_back({{"severity", findings == &health.problems ? "problem" : "warning"},
                      {"code", v1::Problem::Code_Name(problem.code())},
                      {"text", problem.text()},
                      {"lasting_ms", problem.lasting_ms()},
                      {"peer", problem.peer()},
                      {"reported_by", reporters}});
    }
  }
  return list;
}

json StatusToJson(const v1::NodeStatusResponse& status, uint64_t newest_chosen) {
  json members = json::array();
  for (const v1::Member& member : status.members()) {
    members.push_back({{"node", member.id()},
                       {"peer_address", member.peer_address()},
                       {"client_address", member.client_address()},
                       {"voter", member.voter()}});
  }
  json slow_work = json::array();
  for (const v1::SlowWork& slow : status.slow_work()) {
    slow_work.push_back({{"what", slow.what()},
                         {"count", slow.count()},
                         {"longest_ms", slow.longest_ms()},
                         {"last_ms_ago", slow.last_ms_ago()}});
  }
  return {{"cluster", status.cluster()},
          {"cluster_id", HexText(status.cluster_id())},
          {"node", status.node()},
          {"version", status.version()},
          {"feature_level", status.level().number()},
          {"feature_level_spoken", status.speaks()},
          {"role", status.role()},
          {"leader", status.leader()},
          {"serving", status.is_serving()},
          {"ballot", StrCat(status.ballot_round(), ".", status.ballot_node())},
          {"chosen_index", status.chosen_index()},
          {"applied_index", status.applied_index()},
          {"lag", newest_chosen - std::min(newest_chosen, status.applied_index())},
          {"revision", status.revision()},
          {"oldest_revision", status.oldest_revision()},
          {"store_epoch", status.store_epoch()},
          {"digest", HexText(status.digest())},
          {"log_bytes", status.log_bytes()},
          {"store_bytes", status.store_bytes()},
          {"disk_free_bytes", status.disk_free_bytes()},
          {"leases", status.leases()},
          {"watches", status.watches()},
          {"lock_waiters", status.lock_waiters()},
          {"sessions",
           {{"open", status.sessions()},
            {"max", status.sessions_max()},
            {"ended_for_others", status.sessions_ended_for_others()}}},
          {"clients",
           {{"connections", status.client_connections()},
            {"connections_max", status.client_connections_max()},
            {"calls", status.client_calls()},
            {"calls_max", status.client_calls_max()},
            {"streams", status.client_streams()},
            {"streams_max", status.client_streams_max()}}},
          {"writes", WritesToJson(status.writes())},
          {"snapshot", SnapshotToJson(status)},
          {"members", members},
          {"quorums", {{"q1", status.q1()}, {"q2", status.q2()}}},
          {"peers_connected", status.peers_connected()},
          {"lease", status.lease_state()},
          {"lease_left_ms", status.lease_left_ms()},
          {"lease_ms", status.lease_ms()},
          {"reads",
           {{"under_lease", status.reads_under_lease()},
            {"by_round", status.reads_by_round()},
            {"at_leaders_index", status.reads_at_leaders_index()},
            {"stale", status.reads_stale()}}},
          {"uptime_ms", status.uptime_ms()},
          {"slow_work", slow_work},
          {"problems", ProblemsToJson(status.problems())},
          {"warnings", ProblemsToJson(status.warnings())}};
}

}  // namespace decree::rpc
