// The part of SimClient that deals with reads, in all modes.

#include <algorithm>

#include "rpc/common/read_modes.h"
#include "tests/sim/sim_client.h"
#include "tests/support/random_requests.h"

namespace decree::sim {

using check::OperationKind;
using Step = rpc::ReadVerdict::Step;

void SimClient::DrawDemand(Call& call) {
  check::Operation& operation = EntryOf(call);
  rpc::ReadDemand& demand = call.demand;
  if (operation.kind == OperationKind::kGet) {
    const bool is_quorum = world_.has_only_quorum_reads || (!world_.is_basic && random_.Chance(0.3));
    if (is_quorum) demand.mode = v1::READ_MODE_QUORUM;
    return;
  }
  demand.mode = v1::READ_MODE_STALE;
  if (world_.is_basic) return;
  if (random_.Chance(0.5)) {
    demand.mode = v1::READ_MODE_AT_LEAST;
    // Clients pass tokens on to each other.
    operation.at_least = demand.revision = world_.newest_told;
  }
  if (random_.Chance(0.5)) {
    demand.mode = v1::READ_MODE_BOUNDED;
    demand.staleness_max =
        random_.Between(Milliseconds(1), random_.Chance(0.8) ? 3 * world_.swarm.options.heartbeat : Seconds(5));
    demand.or_linearizable = random_.Chance(0.3);
    operation.staleness_max = demand.staleness_max.count();
  }
}

void SimClient::SendRead(const CallPtr& call, SimNode& node) {
  const auto refuse = [this, call, attempt = call->attempt, &node] {
    Return(node, [this, call, attempt] { Retry(call, attempt); });
  };
  node.Do([this, call, refuse, &node](paxos::Node& process) {
    const rpc::ReadVerdict verdict = rpc::JudgeRead(call->demand, process, node.revision());
    if (verdict.step == Step::kRead) return AnswerRead(call, node, verdict.staleness);
    if (verdict.step == Step::kCatchUp) world_.trace.Count("read waited for its token");
    if (verdict.step == Step::kTooStale) {
      world_.trace.Count("bounded read refused");
      return refuse();
    }
    // A node without a state refuses here too.
    const auto done = [this, call, refuse, &node](paxos::ReadEnd end) {
      end.granted ? AnswerRead(call, node, Duration::zero()) : refuse();
    };
    process.Read(done, call->demand.proof());
  });
}

void SimClient::AnswerRead(const CallPtr& call, SimNode& node, std::optional<Duration> staleness) {
  const KeyReading reading = node.ReadKey(EntryOf(*call).key);
  // Any other read of the same state is as fresh as the get, which the history judges.
  if (DrawsModelled()) {
    world_.trace.Count("range read");
    check::ExpectRandomRead(random_, world_.oracle.model(), *node.view());
  }
  Return(node,
         [this, call, reading, staleness, process = node.life()] { OnReading(call, reading, staleness, process); });
}

void SimClient::OnReading(const CallPtr& call, const KeyReading& reading, std::optional<Duration> staleness,
                          uint64_t process) {
  if (call->finished) return;
  check::Operation& operation = EntryOf(*call);
  operation.ending = check::Ending::kAnswered;
  operation.returned = Now();
  operation.revision = reading.revision;
  operation.tells_cell = true;
  operation.cell = reading.cell;
  operation.served_by = process;
  if (staleness.has_value() && !world_.is_basic) operation.staleness = staleness->count();
  if (reading.cell.has_value()) seen_[operation.key] = *reading.cell;
  world_.trace.Count(StrCat("read answered: ", rpc::NameOf(call->demand.mode)));
  Finish(call, true);
}

}  // namespace decree::sim
