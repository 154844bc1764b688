#include "rpc/monitoring/trends.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

constexpr Duration kWarningWindow = std::chrono::minutes(10);
constexpr Duration kWindowStep = Seconds(10);
constexpr Duration kSlowSync = Milliseconds(100);
constexpr uint64_t kSlowSyncsMin = 5;
// A restart disconnects a peer once, and a rolling restart of five nodes may change the leader five times.
constexpr uint64_t kDisconnectsMin = 3;
constexpr uint64_t kLeaderChangesMin = 6;

uint32_t QuantileUs(const DurationHistogram& durations, double fraction) {
  return static_cast<uint32_t>(durations.Quantile(fraction) / std::chrono::microseconds(1));
}

}  // namespace

void Trends::Observe(const NodeSnapshot& snapshot) {
  SampleActivity(snapshot);
  FindWarnings(snapshot);
}

void Trends::SampleActivity(const NodeSnapshot& snapshot) {
  const auto seconds = static_cast<uint64_t>((snapshot.taken_at - sampled_at_) / Seconds(1));
  if (seconds == 0) return;
  sampled_at_ += Seconds(static_cast<int64_t>(seconds));
  Requests total;
  for (const auto& [label, method] : snapshot.methods) {
    const uint64_t reads_before = total.reads.Count();
    for (size_t mode = 0; mode < MethodCounts::kNoRead; ++mode) total.reads += method.counts.durations[mode];
    if (method.writes) total.writes += method.counts.durations[MethodCounts::kNoRead];
    // Administrative methods are left out.
    if (!method.writes && total.reads.Count() == reads_before) continue;
    for (const auto& [kind, count] : method.counts.errors) {
      // Clients cancel the slower copy of a hedged request, and take a bounded read to a fresher node.
      if (kind.first != absl::StatusCode::kCancelled && kind.second != v1::ErrorDetail::REASON_TOO_STALE)
        total.errors += count;
    }
  }
  const DurationHistogram reads = total.reads.Since(requests_.reads);
  const DurationHistogram writes = total.writes.Since(requests_.writes);
  DurationHistogram all = reads;
  all += writes;
  v1::ActivitySample sample;
  sample.set_reads(static_cast<uint32_t>(reads.Count() / seconds));
  sample.set_writes(static_cast<uint32_t>(writes.Count() / seconds));
  sample.set_errors(static_cast<uint32_t>((total.errors - requests_.errors) / seconds));
  sample.set_p50_us(QuantileUs(all, 0.5));
  sample.set_p99_us(QuantileUs(all, 0.99));
  requests_ = total;
  auto activity = std::make_shared<std::deque<v1::ActivitySample>>(*activity_);
  activity->insert(activity->end(), std::min<size_t>(seconds, kActivitySeconds), sample);
  while (activity->size() > kActivitySeconds) activity->pop_front();
  activity_ = std::move(activity);
}

void Trends::FindWarnings(const NodeSnapshot& snapshot) {
  Incidents now{.at = snapshot.taken_at,
                .syncs = snapshot.log_syncs.Count(),
                .slow_syncs = snapshot.log_syncs.CountAbove(kSlowSync)};
  for (const auto& [cause, count] : snapshot.leader_changes) now.leader_changes += count;
  for (const auto& [node, peer] : snapshot.peers) now.disconnects[node] = peer.disconnects;
  if (incidents_.empty() || now.at - incidents_.back().at >= kWindowStep) incidents_.push_back(now);
  while (now.at - incidents_.front().at > kWarningWindow) incidents_.pop_front();
  Incidents& then = incidents_.front();

  warnings_.clear();
  const auto warn = [this](v1::Problem::Code code, const std::string& text) {
    warnings_.emplace_back().set_code(code);
    warnings_.back().set_text(text);
  };
  const uint64_t slow_syncs = now.slow_syncs - then.slow_syncs;
  const uint64_t syncs = now.syncs - then.syncs;
  if (slow_syncs >= kSlowSyncsMin && slow_syncs * 100 >= syncs) {
    warn(v1::Problem::CODE_SLOW_DISK,
         StrCat("the disk is slow: ", slow_syncs, " of ", syncs,
                " log syncs in the last ten minutes took over 100 ms; give the data a faster disk, or one of its own"));
  }
  for (const auto& [node, total] : now.disconnects) {
    const uint64_t disconnects = total - std::min(total, then.disconnects[node]);
    if (disconnects < kDisconnectsMin) continue;
    warn(v1::Problem::CODE_PEER_FLAPPING,
         StrCat("n", node, " is flapping: the connection to it broke ", disconnects,
                " times in the last ten minutes; check its log for restarts, and the network"));
  }
  if (const uint64_t changes = now.leader_changes - then.leader_changes; changes >= kLeaderChangesMin) {
    warn(v1::Problem::CODE_FREQUENT_ELECTIONS, StrCat("the leader changed ", changes,
                                                      " times in the last ten minutes; look for a slow disk, a busy "
                                                      "CPU or packet loss, or raise the election timeouts"));
  }
}

}  // namespace decree::rpc
