#include "rpc/service/kv/write_line.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::rpc {
namespace {

// For so many target delays a line may be too long: a burst, or what has gathered during a hiccup, is no overload.
constexpr int kDelaysOfPatience = 10;
// In overload, writes for so many rounds are kept, so that none of them goes empty.
constexpr size_t kRoundsKept = 2;

}  // namespace

void WriteLine::Enter(std::shared_ptr<Job> job, const Claim& claim, Time now) {
  CHECK(!job->is_in_line());
  const auto entry = unsorted_.insert(unsorted_.end(), {.job = std::move(job), .claim = claim, .since = now});
  entry->job->entry_ = entry;
  ++size_;
  weight_ += claim.weight;
}

void WriteLine::Leave(Job& job) {
  if (job.is_in_line()) Take(*job.entry_);
}

void WriteLine::Serve(Room room, Time now) {
  round_ = now;
  round_weight_ = room.weight;
  if (weight_ > room.weight || size_ > room.jobs || !turns_.empty()) {
    while (!unsorted_.empty()) SortOne();
  }
  while (size_ > 0 && room.weight > 0 && room.jobs > 0) {
    const auto entry = ChooseNext(now);
    const size_t weight = entry->claim.weight;
    const bool is_crowded = weight_ - weight >= room.weight || size_ > room.jobs;
    if (!Take(entry)->OnTurn(now, is_crowded)) continue;
    room.weight -= std::min(room.weight, weight);
    --room.jobs;
  }
}

WriteLine::Flow& WriteLine::SortOne() {
  Entry& entry = unsorted_.front();
  Client& client = clients_[entry.claim.origin.client];
  if (client.flows.empty()) client.place = turns_.Join(client, entry.claim.weight);
  Flow& flow = client.flows[FlowKeyOf(entry.claim)];
  if (flow.entries.empty()) {
    flow.client = &client;
    flow.place = client.turns.Join(flow, entry.claim.weight);
  }
  if (entry.claim.may_be_shed) {
    singles_.flows += flow.entries.empty() ? 1 : 0;
    ++singles_.jobs;
    singles_.weight += entry.claim.weight;
  }
  entry.flow = &flow;
  flow.entries.splice(flow.entries.end(), unsorted_, unsorted_.begin());
  return flow;
}

std::list<WriteLine::Entry>::iterator WriteLine::ChooseNext(Time now) {
  if (turns_.empty()) return unsorted_.begin();
  Client& client = turns_.Next();
  Flow& flow = client.turns.Next();
  const bool is_newest_first = flow.entries.front().claim.may_be_shed && IsOverloaded(now);
  const auto entry = is_newest_first ? std::prev(flow.entries.end()) : flow.entries.begin();
  client.place = turns_.Charge(client.place, entry->claim.weight);
  flow.place = client.turns.Charge(flow.place, entry->claim.weight);
  return entry;
}

std::shared_ptr<WriteLine::Job> WriteLine::Take(std::list<Entry>::iterator entry) {
  Entry taken = std::move(*entry);
  (taken.flow == nullptr ? unsorted_ : taken.flow->entries).erase(entry);
  if (taken.flow != nullptr && taken.claim.may_be_shed) {
    --singles_.jobs;
    singles_.weight -= taken.claim.weight;
  }
  if (taken.flow != nullptr && taken.flow->entries.empty()) RemoveFlow(*taken.flow, taken.claim);
  --size_;
  weight_ -= taken.claim.weight;
  taken.job->entry_.reset();
  return std::move(taken.job);
}

void WriteLine::RemoveFlow(Flow& flow, const Claim& claim) {
  Client& client = *flow.client;
  if (claim.may_be_shed) --singles_.flows;
  client.turns.Leave(flow.place);
  client.flows.erase(FlowKeyOf(claim));
  if (!client.flows.empty()) return;
  turns_.Leave(client.place);
  clients_.erase(claim.origin.client);
}

// ---- Overload ----

void WriteLine::Shed(Time now) {
  if (round_.has_value()) ShedLate(*std::exchange(round_, std::nullopt));
  if (IsOverloaded(now)) ShedSurplus(now);
}

void WriteLine::ShedLate(Time now) {
  std::vector<std::shared_ptr<Job>> late;
  for (const auto& [id, client] : clients_) {
    for (const auto& [key, flow] : client.flows) {
      for (const Entry& entry : flow.entries) {
        if (!entry.claim.may_be_shed || now - entry.since < target_delay_) break;
        late.push_back(entry.job);
      }
    }
  }
  late_since_ = late.empty() ? kTimeNever : std::min(late_since_, now);
  if (late.empty() || (!IsOverloaded(now) && now - late_since_ < kDelaysOfPatience * target_delay_)) return;
  for (const std::shared_ptr<Job>& job : late) {
    if (job->is_in_line()) Shed(*job, now);
  }
}

void WriteLine::ShedSurplus(Time now) {
  while (!unsorted_.empty()) {
    const std::list<Entry>& own = SortOne().entries;
    const bool are_enough = singles_.weight / kRoundsKept > round_weight_;
    const bool has_its_share = own.size() > 1 && own.size() * singles_.flows >= singles_.jobs;
    if (own.front().claim.may_be_shed && are_enough && has_its_share) Shed(*own.front().job, now);
  }
}

void WriteLine::Shed(Job& job, Time now) {
  RARE_CASE("a write was shed");
  overloaded_until_ = now + kDelaysOfPatience * target_delay_;
  Take(*job.entry_)->OnShed();
}

}  // namespace decree::rpc
