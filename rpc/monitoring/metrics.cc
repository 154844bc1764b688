#include "rpc/monitoring/metrics.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/alarm.h"
#include "rpc/common/read_modes.h"
#include "rpc/monitoring/metric_list.h"
#include "rpc/monitoring/probes.h"

namespace decree::rpc {
namespace {

using Labels = MetricList::Labels;

// REASON_DISK_FULL becomes disk_full.
std::string LabelValue(const std::string& enum_name, const char* prefix) {
  return absl::AsciiStrToLower(absl::StripPrefix(enum_name, prefix));
}

void AddRequestMetrics(const NodeSnapshot& snapshot, MetricList& list) {
  const auto for_each_series = [&snapshot](const auto& add) {
    for (const auto& [label, method] : snapshot.methods) {
      for (size_t mode = 0; mode < method.counts.durations.size(); ++mode) {
        const DurationHistogram& durations = method.counts.durations[mode];
        const char* const name = mode == MethodCounts::kNoRead ? "none" : NameOf(static_cast<v1::ReadMode>(mode));
        if (durations.Count() > 0) add(durations, Labels{{"method", label}, {"read_mode", name}});
      }
    }
  };
  list.Counter("decree_requests_total", "Completed requests, unary or pipelined, by method and read_mode.");
  for_each_series(
      [&list](const DurationHistogram& durations, const Labels& labels) { list.Add(durations.Count(), labels); });
  list.Histogram("decree_request_duration_seconds",
                 "Time from a request's arrival to its response, by method and read_mode.");
  for_each_series([&list](const DurationHistogram& durations, const Labels& labels) { list.Add(durations, labels); });
  list.Counter("decree_request_errors_total", "Failed requests by method, gRPC code and reason.");
  for (const auto& [label, method] : snapshot.methods) {
    for (const auto& [kind, count] : method.counts.errors) {
      list.Add(count, {{"method", label},
                       {"code", absl::StatusCodeToString(kind.first)},
                       {"reason", LabelValue(v1::ErrorDetail::Reason_Name(kind.second), "REASON_")}});
    }
  }
  const v1::NodeStatusResponse& status = snapshot.status;
  list.Counter("decree_reads_total", "Reads by the proof of their freshness.")
      .Add(status.reads_under_lease(), {{"proof", "lease"}})
      .Add(status.reads_by_round(), {{"proof", "quorum_round"}})
      .Add(status.reads_at_leaders_index(), {{"proof", "read_index"}})
      .Add(status.reads_stale(), {{"proof", "local"}});
}

void AddLoadMetrics(const NodeSnapshot& snapshot, MetricList& list) {
  const v1::NodeStatusResponse& status = snapshot.status;
  list.Gauge("decree_requests_in_flight", "Admitted requests without a response yet.").Add(snapshot.requests_in_flight);
  list.Gauge("decree_requests_in_flight_bytes", "Memory that those requests count for.").Add(snapshot.bytes_in_flight);
  list.Gauge("decree_write_queue_length", "Writes that wait for a slot or to be forwarded.")
      .Add(status.writes().waiting());
  list.Counter("decree_writes_dropped_total", "Writes dropped from the queue, by cause.")
      .Add(status.writes().shed(), {{"cause", "shed"}})
      .Add(status.writes().expired(), {{"cause", "expired"}})
      .Add(status.writes().abandoned(), {{"cause", "abandoned"}});
  list.Counter("decree_calls_rejected_total", "gRPC calls rejected because too many were open.")
      .Add(snapshot.rejected_calls);
  list.Gauge("decree_connections", "Open gRPC connections of clients.").Add(status.client_connections());
  list.Gauge("decree_connections_max", "The limit on those connections.").Add(status.client_connections_max());
  list.Gauge("decree_calls", "Open gRPC calls of clients.").Add(status.client_calls());
  list.Gauge("decree_streams", "Open long-lived streams of clients.").Add(status.client_streams());
  list.Gauge("decree_leases", "Clients' leases in the cluster.").Add(status.leases());
  list.Gauge("decree_watches", "Watches at this node, including one for each lock in use.").Add(status.watches());
  list.Gauge("decree_lock_waiters", "Calls that wait for a lock or an election at this node.")
      .Add(status.lock_waiters());
  list.Gauge("decree_sessions", "Open client sessions in the cluster.").Add(status.sessions());
  list.Gauge("decree_sessions_max", "The limit on sessions; 0 until the first is opened.").Add(status.sessions_max());
  list.Counter("decree_sessions_evicted_total", "Sessions closed to make space for new ones.")
      .Add(status.sessions_ended_for_others());
  list.Histogram("decree_loop_duration_seconds", "Working time of one event loop iteration.").Add(snapshot.iterations);
}

void AddConsensusMetrics(const NodeSnapshot& snapshot, MetricList& list) {
  const v1::NodeStatusResponse& status = snapshot.status;
  list.Gauge("decree_is_leader", "1 if this node is the leader.").Add(status.role() == "leader");
  list.Gauge("decree_has_leader", "1 if this node is the leader or hears from it.").Add(status.is_serving());
  list.Gauge("decree_leader_id", "The id of the leader; 0 if none is known.").Add(status.leader());
  list.Counter("decree_leader_changes_total", "New leaders that this node has seen, by cause.");
  for (const auto& [cause, count] : snapshot.leader_changes) list.Add(count, {{"cause", cause}});
  list.Gauge("decree_leader_lease_held", "1 if this node holds the leader lease.").Add(status.lease_left_ms() > 0);
  list.Gauge("decree_chosen_slot", "The last log slot that this node knows to be chosen.").Add(status.chosen_index());
  list.Gauge("decree_applied_slot", "The last log slot that this node has applied.").Add(status.applied_index());
  const auto voters = std::ranges::count_if(status.members(), [](const v1::Member& member) { return member.voter(); });
  list.Gauge("decree_members", "Members of the cluster, by role.")
      .Add(voters, {{"role", "voter"}})
      .Add(status.members_size() - voters, {{"role", "learner"}});
  list.Gauge("decree_peer_connected", "1 if this node is connected to the member, by peer.");
  for (const auto& [node, peer] : snapshot.peers) list.Add(peer.is_connected, {{"peer", StrCat("n", node)}});
  list.Counter("decree_peer_disconnects_total", "Broken connections to a member, by peer.");
  for (const auto& [node, peer] : snapshot.peers) list.Add(peer.disconnects, {{"peer", StrCat("n", node)}});
  list.Gauge("decree_peer_lag_slots",
             "Chosen slots that a member had not applied at its last report, about a second ago, by peer.");
  for (const auto& [node, peer] : snapshot.peers) list.Add(peer.lag_slots, {{"peer", StrCat("n", node)}});
}

void AddStorageMetrics(const NodeSnapshot& snapshot, MetricList& list) {
  const v1::NodeStatusResponse& status = snapshot.status;
  list.Histogram("decree_log_sync_duration_seconds", "Time to write and sync one group of log records.")
      .Add(snapshot.log_syncs);
  list.Histogram("decree_apply_duration_seconds", "Time to apply one batch of slots to the store.")
      .Add(snapshot.applies);
  list.Gauge("decree_revision", "The newest revision of the store.").Add(status.revision());
  list.Gauge("decree_oldest_revision", "The oldest revision that can be read.").Add(status.oldest_revision());
  list.Gauge("decree_log_bytes", "Size of the log on disk.").Add(status.log_bytes());
  list.Gauge("decree_store_bytes", "Size of the store on disk.").Add(status.store_bytes());
  list.Gauge("decree_disk_free_bytes", "Free space on the disk of the data directory.").Add(status.disk_free_bytes());
  list.Gauge("decree_disk_full", "1 if the disk reserve or the store quota is reached.").Add(snapshot.is_disk_full);
  list.Counter("decree_snapshots_installed_total", "Snapshots downloaded and installed.")
      .Add(snapshot.snapshots_installed);
  list.Gauge("decree_snapshot_received_bytes", "Progress of the current snapshot download.")
      .Add(status.snapshot().received_bytes());
  list.Gauge("decree_snapshot_size_bytes", "Approximate size of that snapshot; 0 if there is none.")
      .Add(status.snapshot().total_bytes());
}

void AddHealthMetrics(const NodeSnapshot& snapshot, const std::string& backup_marker, Time now, MetricList& list) {
  const v1::NodeStatusResponse& status = snapshot.status;
  list.Gauge("decree_ready", "1 if /readyz succeeds.").Add(ProbeReadiness(snapshot, now).status == 200);
  list.Gauge("decree_alarms", "Raised alarms, by kind.");
  for (int kind = 1; kind <= static_cast<int>(paxos::kLastAlarmKind); ++kind) {
    const char* const name = paxos::AlarmName(static_cast<paxos::AlarmKind>(kind));
    list.Add(std::ranges::count_if(status.alarms(), [name](const auto& alarm) { return alarm.kind() == name; }),
             {{"kind", name}});
  }
  list.Gauge("decree_problems", "Current problems and warnings, by code.");
  for (int code = 1; code <= v1::Problem::Code_MAX; ++code) {
    if (code == v1::Problem::CODE_VERSION_SKEW) continue;
    const auto has_code = [code](const v1::Problem& problem) { return problem.code() == code; };
    list.Add(std::ranges::count_if(status.problems(), has_code) + std::ranges::count_if(status.warnings(), has_code),
             {{"code", LabelValue(v1::Problem::Code_Name(code), "CODE_")}});
  }
  list.Gauge("decree_certificate_expiry_timestamp_seconds", "When a certificate in use expires, by port and file.");
  for (const auto& [port, file, validity] : snapshot.certificates)
    list.Add(validity.expiry, {{"port", port}, {"file", file}});
  list.Gauge("decree_certificate_renewal_timestamp_seconds", "When its renewal is overdue, by port and file.");
  for (const auto& [port, file, validity] : snapshot.certificates)
    list.Add(validity.renew_by, {{"port", port}, {"file", file}});
  list.Gauge("decree_last_backup_timestamp_seconds",
             "When the last verified backup was taken; 0 if never. Needs --backup-marker.");
  struct stat marker {};
  if (!backup_marker.empty()) list.Add(stat(backup_marker.c_str(), &marker) == 0 ? marker.st_mtime : 0);
  list.Gauge("decree_build_info", "Always 1, with the version.").Add(1, {{"version", status.version()}});
  list.Gauge("decree_node_info", "Always 1, with the cluster and the node.")
      .Add(1, {{"cluster", status.cluster()}, {"node", StrCat("n", status.node())}});
  list.Gauge("decree_feature_level", "The feature level that the cluster uses.").Add(status.level().number());
}

void AddProcessMetrics(const NodeSnapshot& snapshot, Time now, MetricList& list) {
  static const std::time_t started = std::time(nullptr) - (now - snapshot.taken_at) / Seconds(1) -
                                     static_cast<std::time_t>(snapshot.status.uptime_ms() / 1000);
  list.Gauge("process_start_time_seconds", "When the node began to serve.").Add(started);
  timespec cpu{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
  list.Counter("process_cpu_seconds_total", "User and system CPU time.")
      .Add(static_cast<double>(cpu.tv_sec) + static_cast<double>(cpu.tv_nsec) / 1e9);
  int64_t virtual_pages = 0;
  int64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> virtual_pages >> resident_pages;
  list.Gauge("process_virtual_memory_bytes", "Virtual memory.").Add(virtual_pages * sysconf(_SC_PAGESIZE));
  list.Gauge("process_resident_memory_bytes", "Resident memory.").Add(resident_pages * sysconf(_SC_PAGESIZE));
  size_t open_files = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; !error && file != end;
       file.increment(error))
    ++open_files;
  list.Gauge("process_open_fds", "Open file descriptors.").Add(open_files);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  list.Gauge("process_max_fds", "The limit on file descriptors.").Add(files.rlim_cur);
}

}  // namespace

std::string RenderMetrics(const NodeSnapshot& snapshot, const std::string& backup_marker, Time now) {
  MetricList list;
  AddRequestMetrics(snapshot, list);
  AddLoadMetrics(snapshot, list);
  AddConsensusMetrics(snapshot, list);
  AddStorageMetrics(snapshot, list);
  AddHealthMetrics(snapshot, backup_marker, now, list);
  AddProcessMetrics(snapshot, now, list);
  return list.Serialize();
}

}  // namespace decree::rpc
