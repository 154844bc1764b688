#include "paxos/core/copy_watch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

// So long the others have to answer a process that starts.
constexpr Duration kAskedFor = Seconds(1);

std::string Remedy(NodeId node) {
  return StrCat(
      "The node has lost its later promises and votes, so it must not rejoin. Replace it: `decreed join --replace n",
      node.value(), "` on an empty directory. Never restore the directory of a single node");
}

}  // namespace

CopyWatch::CopyWatch(const Identity& self, const RecoveredState& recovered)
    : self_(self),
      own_{
          .starts = recovered.starts, .life = self.life, .promised = recovered.promised, .group = recovered.last_group},
      others_(recovered.notes.ages),
      has_asked_(recovered.starts == 0 || IsPlanted(PlantedBug::kOldCopyVotes)) {
  if (!recovered.notes.is_old_copy || IsPlanted(PlantedBug::kOldCopyVotes)) return;
  // By now it may have come further than what the others remember.
  RARE_CASE("another process was started on an old copy that had been found out");
  own_problem_ = StrCat("an earlier run found this node's data directory to be an old copy. ", Remedy(self.node));
}

std::vector<NodeId> CopyWatch::ToAsk(const Configuration& configuration, Duration interval, Time now) {
  std::vector<NodeId> left;
  if (has_asked_ || now < ask_at_) return left;
  if (ask_until_ == kTimeNever) ask_until_ = now + kAskedFor;
  std::set<NodeId> others = strangers_;
  for (const Member& member : configuration.members) others.insert(member.id);
  others.erase(self_.node);
  std::set_difference(others.begin(), others.end(), answered_.begin(), answered_.end(), std::back_inserter(left));
  const bool knows_all = !others.empty() && !HasMissedAddition(configuration);
  has_asked_ = (knows_all && left.empty()) || now >= ask_until_;
  ask_at_ = std::min(now + interval, ask_until_);
  return left;
}

void CopyWatch::OnStranger(NodeId node) {
  if (has_asked_ || !strangers_.insert(node).second) return;
  RARE_CASE("a node that starts heard of members that it did not know");
  ask_at_ = Time();
}

void CopyWatch::OnDurable(Ballot promised, Group group) {
  if (!has_asked_) return;
  own_.promised = std::max(own_.promised, promised);
  own_.group = std::max(own_.group, group);
}

DirectoryAges CopyWatch::Ages() const {
  DirectoryAges ages = others_;
  if (own_.starts != 0) ages[self_.node] = own_;
  return ages;
}

bool CopyWatch::TakeChange(const Configuration& configuration) {
  std::erase_if(found_out_, [&](NodeId node) { return configuration.Find(node) == nullptr; });
  has_changed_ |=
      std::erase_if(others_, [&](const auto& item) { return configuration.Find(item.first) == nullptr; }) > 0;
  return std::exchange(has_changed_, false) && own_.starts != 0;
}

std::string CopyWatch::OnReport(const Envelope& envelope, const StateReport& report,
                                const Configuration& configuration) {
  const NodeId from = envelope.from;
  next_id_elsewhere_ = std::max(next_id_elsewhere_, report.next_id);
  if (configuration.Find(from) == nullptr) {
    NoteAnswer(envelope);
    return {};
  }
  std::string problem;
  if (const auto claimed = report.ages.find(from); claimed != report.ages.end()) {
    problem = CheckOther(from, envelope.from_life, claimed->second);
  }
  // What it remembers may be as old as the rest of its directory.
  if (IsRefused(from, envelope.from_life)) return problem;
  for (const auto& [node, age] : report.ages) {
    if (node != self_.node && node != from && configuration.Find(node) != nullptr) Remember(node, age);
  }
  NoteAnswer(envelope);
  return problem;
}

void CopyWatch::NoteAnswer(const Envelope& envelope) {
  if (envelope.to_life != self_.life) return;
  answered_.insert(envelope.from);
  ask_at_ = Time();  // It may have been the last one.
}

void CopyWatch::CheckOwn(NodeId from, const DirectoryAges& known) {
  const auto own = known.find(self_.node);
  if (own == known.end() || !own_problem_.empty()) return;
  if (own_.starts == 0 || IsPlanted(PlantedBug::kOldCopyVotes)) return;
  const DirectoryAge& remembered = own->second;
  const bool is_further = remembered.promised > own_.promised || remembered.group > own_.group;
  const bool is_replaced =
      remembered.starts > own_.starts || (remembered.starts == own_.starts && remembered.life != own_.life);
  if (!is_further && !is_replaced) return;
  RARE_CASE("a node was told that its directory is an old copy");
  const std::string memory =
      remembered.starts == own_.starts && !is_further
          ? StrCat("has seen another process with start count ", own_.starts, ". ")
          : StrCat("has seen start count ", remembered.starts, ", ballot ", remembered.promised.round,
                   " and log group ", remembered.group.value(), ", but this directory has ", own_.starts, ", ",
                   own_.promised.round, " and ", own_.group.value(), ". ");
  own_problem_ = StrCat(
      "this node runs on an old copy of its data directory, or was reformatted, or another process runs on a copy of "
      "it: n",
      from.value(), " ", memory, Remedy(self_.node));
}

void CopyWatch::OnRefused() {
  if (own_problem_.empty()) own_problem_ = Refusal(self_.node);
}

std::string CopyWatch::CheckOther(NodeId node, Life life, const DirectoryAge& claimed) {
  const DirectoryAge& known = others_[node];
  if (claimed.starts < known.starts) {
    // It may as well be a late word of a process that has ended.
    refused_[node] = life;
    return {};
  }
  const bool is_other_life = claimed.starts == known.starts && life != known.life;
  const bool went_back =
      claimed.starts > known.starts && (claimed.promised < known.promised || claimed.group < known.group);
  if (!is_other_life && !went_back) {
    found_out_.erase(node);
    Remember(node, claimed);
    return {};
  }
  RARE_CASE("another node was found to run on an old copy of its directory");
  refused_[node] = life;
  found_out_.insert(node);
  return Refusal(node);
}

std::string CopyWatch::Refusal(NodeId node) {
  return StrCat("n", node.value(),
                " is refused, for it runs on an old copy of its data directory. It has forgotten what it promised and "
                "accepted since, and may not go on. Replace it: `decreed join --replace n",
                node.value(), "` on an empty directory. Never restore the directory of a single node");
}

void CopyWatch::Remember(NodeId node, const DirectoryAge& age) {
  DirectoryAge& known = others_[node];
  const DirectoryAge before = known;
  if (age.starts > known.starts) {
    known.starts = age.starts;
    known.life = age.life;
  }
  known.promised = std::max(known.promised, age.promised);
  known.group = std::max(known.group, age.group);
  has_changed_ |= known != before;
}

bool CopyWatch::IsRefused(NodeId node, Life life) const {
  const auto refused = refused_.find(node);
  return refused != refused_.end() && refused->second == life;
}

}  // namespace decree::paxos
