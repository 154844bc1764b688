#include "rpc/service/admin/node_status_report.h"

#include <utility>

#include "paxos/core/copy_watch.h"
#include "rpc/service/admin/member_codec.h"

namespace decree::rpc {
namespace {

uint64_t Milliseconds64(Duration duration) { return static_cast<uint64_t>(ToMilliseconds(duration)); }

}  // namespace

NodeStatusReport::NodeStatusReport(Sources sources) : sources_(std::move(sources)), started_(sources_.clock.Now()) {}

void NodeStatusReport::Fill(v1::NodeStatusResponse& status) {
  const paxos::Replica& replica = sources_.node.replica();
  const kv::State& state = sources_.machine.state();
  const Time now = sources_.clock.Now();
  status.set_cluster(sources_.cluster);
  status.set_cluster_id(replica.meeting().ClusterId());
  status.set_node(replica.self().node.value());
  status.set_version(replica.speaks().version);
  status.set_speaks(replica.speaks().number);
  *status.mutable_level() = ToWire(replica.configuration().level);
  status.set_role(RoleName(replica.role()));
  status.set_leader(replica.leader().value());
  status.set_is_serving(replica.may_serve() && replica.leader() != paxos::kNoNode && !replica.IsLeaderSilent(now));
  const bool has_no_room = replica.FindFullDisk(paxos::Room::kForAll).has_value();
  status.set_refuses_writes(status.role() == "leader" && (has_no_room || replica.alarms().StopsWrites()));
  status.set_ballot_round(replica.ballot().round);
  status.set_ballot_node(replica.ballot().node.value());
  status.set_chosen_index(replica.chosen_index().value());
  status.set_applied_index(state.applied.value());
  status.set_lease_left_ms(Milliseconds64(replica.LeaseLeft(now)));
  status.set_revision(state.revision);
  status.set_oldest_revision(state.oldest);
  status.set_store_epoch(state.epoch);
  status.set_log_bytes(sources_.node.log_bytes());
  status.set_store_bytes(sources_.machine.SizeBytes());
  status.set_digest(state.digest);
  status.set_uptime_ms(Milliseconds64(now - started_));
  if (const auto progress = replica.learner().snapshot().progress()) {
    v1::SnapshotProgress& snapshot = *status.mutable_snapshot();
    snapshot.set_source(progress->source.value());
    snapshot.set_slot(progress->slot.value());
    snapshot.set_received_bytes(progress->received_bytes);
    snapshot.set_total_bytes(progress->total_bytes);
  }
  for (const auto& [what, kind] : sources_.node.slow_work().kinds()) {
    v1::SlowWork& slow = *status.add_slow_work();
    slow.set_what(what);
    slow.set_count(kind.count);
    slow.set_longest_ms(Milliseconds64(kind.longest));
    slow.set_last_ms_ago(Milliseconds64(now - kind.last));
  }
  AddAlarms(replica, *status.mutable_alarms());
  FillConfiguration(status);
  FillReads(status);
  FillSessions(status);
  sources_.fill_others(status);
  FillProblems(status);
}

void NodeStatusReport::AddAlarms(const paxos::Replica& replica,
                                 google::protobuf::RepeatedPtrField<v1::RaisedAlarm>& alarms) {
  for (const auto& [id, alarm] : replica.alarms().alarms()) {
    if (!alarm.IsRaised()) continue;
    v1::RaisedAlarm& raised = *alarms.Add();
    raised.set_node(id.node.value());
    raised.set_kind(paxos::AlarmName(id.kind));
    raised.set_text(paxos::Describe(id, alarm));
  }
}

void NodeStatusReport::FillConfiguration(v1::NodeStatusResponse& status) const {
  const paxos::Configuration& configuration = sources_.node.replica().configuration();
  for (const paxos::Member& member : configuration.members) *status.add_members() = ToWire(member);
  status.set_q1(configuration.q1);
  status.set_q2(configuration.q2);
  status.set_lease_ms(Milliseconds64(configuration.lease));
}

void NodeStatusReport::FillReads(v1::NodeStatusResponse& status) const {
  const bool is_off = status.lease_ms() == 0 || !sources_.is_lease_used;
  status.set_lease_state(is_off ? "off" : status.lease_left_ms() > 0 ? "held" : "none");
  const paxos::ReadCounts reads = sources_.node.read_counts();
  status.set_reads_under_lease(reads.under_lease);
  status.set_reads_by_round(reads.by_round);
  status.set_reads_at_leaders_index(reads.at_leaders_index);
}

void NodeStatusReport::FillSessions(v1::NodeStatusResponse& status) const {
  const kv::Sessions::Usage usage = sources_.machine.session_usage();
  status.set_sessions(usage.sessions);
  status.set_sessions_max(usage.sessions_max);
  status.set_sessions_ended_for_others(usage.ended_for_others);
}

void NodeStatusReport::AddCrowdOfSessions(NodeProblems& problems) const {
  const kv::Sessions::Usage usage = sources_.machine.session_usage();
  if (usage.sessions_max == 0 || usage.sessions < usage.sessions_max / 10 * 9) return;
  problems.push_back({v1::Problem::CODE_SESSION_LIMIT,
                      StrCat(usage.sessions, " of at most ", usage.sessions_max, " sessions are open, ",
                             usage.of_greatest, " of them by clients at ", usage.greatest,
                             ", which should reuse their sessions; at the limit, idle sessions and those of the client "
                             "with the most are evicted")});
}

void NodeStatusReport::FillProblems(v1::NodeStatusResponse& status) {
  const Time now = sources_.clock.Now();
  const NodeProblems problems = Problems();
  ages_.Update(problems, now);
  for (const NodeProblem& found : problems) {
    v1::Problem& problem = *status.add_problems();
    problem.set_code(found.code);
    problem.set_text(found.text);
    problem.set_peer(found.peer);
    problem.set_lasting_ms(Milliseconds64(ages_.AgeOf(found, now)));
  }
}

NodeProblems NodeStatusReport::Problems() const {
  const paxos::Replica& replica = sources_.node.replica();
  NodeProblems problems;
  AddProblems(v1::Problem::CODE_ALARM, replica.alarms().Texts(), problems);
  AddCrowdOfSessions(problems);
  // This comes before the peers that cannot be reached, because it explains them.
  if (replica.IsCutOff(sources_.clock.Now())) {
    problems.push_back({v1::Problem::CODE_NO_QUORUM,
                        "this node cannot reach a quorum, and serves stale reads only; check that the other members "
                        "are running and reachable"});
  }
  // It has ended by itself, and that it cannot be reached would not say why.
  for (const paxos::NodeId node : replica.OldCopies()) {
    problems.push_back({v1::Problem::CODE_OLD_DIRECTORY, paxos::CopyWatch::Refusal(node), node.value()});
  }
  AddProblems(v1::Problem::CODE_NOT_SERVING, replica.Obstacles(), problems);
  for (NodeProblem& problem : sources_.problems()) problems.push_back(std::move(problem));
  return problems;
}

}  // namespace decree::rpc
