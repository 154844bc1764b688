#include "paxos/core/alarm_board.h"

#include <algorithm>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"
#include "paxos/base/status.h"

namespace decree::paxos {

void AlarmBoard::Raise(AlarmKind kind, Slot slot) {
  const AlarmId id{.node = self_, .kind = kind};
  const Alarm before = alarms_.contains(id) ? alarms_.at(id) : Alarm();
  if (!before.IsRaised()) Set(id, {.changes = before.changes + 1, .slot = slot});
}

void AlarmBoard::Clear() {
  for (const auto& [id, alarm] : Alarms(alarms_)) {
    if (alarm.IsRaised()) Set(id, {.changes = alarm.changes + 1, .slot = alarm.slot});
  }
}

void AlarmBoard::Merge(const Alarms& told) {
  for (const auto& [id, alarm] : told) {
    const auto known = alarms_.find(id);
    if (known == alarms_.end() || known->second.changes < alarm.changes) Set(id, alarm);
  }
}

void AlarmBoard::Set(const AlarmId& id, const Alarm& alarm) {
  if (!alarms_.contains(id) && alarms_.size() >= kAlarmsMax) {
    std::erase_if(alarms_, [](const auto& item) { return !item.second.IsRaised(); });
    if (alarms_.size() >= kAlarmsMax) return;
  }
  const bool was_raised = alarms_[id].IsRaised();
  alarms_[id] = alarm;
  has_changed_ = true;
  if (alarm.IsRaised()) {
    RARE_CASE("an alarm was raised");
    LOG(ERROR) << "n" << self_ << ": ALARM: " << Describe(id, alarm);
  } else if (was_raised) {
    LOG(WARNING) << "n" << self_ << ": an alarm was cleared: " << Describe(id, alarm);
  }
}

bool AlarmBoard::IsRaisedHere(AlarmKind kind) const {
  const auto found = alarms_.find({.node = self_, .kind = kind});
  return found != alarms_.end() && found->second.IsRaised();
}

bool AlarmBoard::StopsWrites() const {
  return std::any_of(alarms_.begin(), alarms_.end(), [](const auto& item) {
    return item.second.IsRaised() && item.first.kind != AlarmKind::kWrongState;
  });
}

std::vector<std::string> AlarmBoard::Texts() const {
  std::vector<std::string> texts;
  for (const auto& [id, alarm] : alarms_) {
    if (alarm.IsRaised()) texts.push_back(Describe(id, alarm));
  }
  return texts;
}

std::string Describe(const AlarmId& id, const Alarm& alarm) {
  const std::string node = StrCat("n", id.node.value());
  const std::string replace = StrCat("replace ", node, " (`decreed join --replace ", node, "`)");
  switch (id.kind) {
    case AlarmKind::kTwoValues:
      return StrCat(node, " and other members disagree on the value chosen in slot ", alarm.slot.value(),
                    ": an acknowledged write may be lost, and all writes are stopped. Save the data directories of all "
                    "members, find the one that was rolled back, ",
                    replace, " or that member, and then run `decree alarm clear`");
    case AlarmKind::kWrongState:
      return StrCat("the state of ", node, " differs from the majority's at slot ", alarm.slot.value(),
                    ", although their logs match, so it serves no requests. Stop it, save its data directory for "
                    "diagnosis, run `decreed rebuild` there, restart it, and then run `decree alarm clear`");
    case AlarmKind::kDisputedState:
      return StrCat("the state of ", node, " differs from other members' at slot ", alarm.slot.value(),
                    ", and neither state has a majority: writes and snapshots are stopped. Start the missing members; "
                    "one that catches up from the log breaks the tie. If none does, run `decreed rebuild` on the node "
                    "whose state is wrong. Then run `decree alarm clear`");
  }
  return "";
}

}  // namespace decree::paxos
