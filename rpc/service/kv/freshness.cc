#include "rpc/service/kv/freshness.h"

#include "paxos/base/planted_bug.h"
#include "rpc/common/read_modes.h"

namespace decree::rpc {

ReadVerdict JudgeRead(const ReadDemand& demand, paxos::Node& node, uint64_t revision) {
  using Step = ReadVerdict::Step;
  const bool has_revision = revision >= demand.revision || IsPlanted(PlantedBug::kTokenIgnored);
  if (!IsLocal(demand.mode)) {
    const bool is_leased = demand.proof() == paxos::ReadProof::kLeaseOrRound && has_revision && node.ReadUnderLease();
    return is_leased ? ReadVerdict{Step::kRead, Duration::zero()} : ReadVerdict{Step::kConfirm};
  }
  if (!node.replica().may_serve()) return {Step::kNoState};
  if (!has_revision) return {Step::kCatchUp};
  const std::optional<Duration> staleness = node.Staleness();
  const bool is_within_bound = staleness.has_value() && *staleness <= demand.staleness_max;
  if (demand.mode != v1::READ_MODE_BOUNDED || is_within_bound) return {Step::kRead, staleness};
  return demand.or_linearizable ? ReadVerdict{Step::kConfirm} : ReadVerdict{Step::kTooStale, staleness};
}

}  // namespace decree::rpc
