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
      return StrCat(
          node, " knows another value to be chosen in slot ", alarm.slot.value(),
          " than others do: an acknowledged write may be lost, and nothing is written any more. Save the data "
          "directories of all members, find out which of them went back in time, ",
          replace, " or whoever is wrong, and then clear the alarm (`decree alarm clear`)");
    case AlarmKind::kWrongState:
      return StrCat("the state of ", node, " differs from that of most others at slot ", alarm.slot.value(),
                    ", though their logs are the same: it serves nothing. Stop it, save its data directory for whoever "
                    "looks for the cause, run `decreed rebuild` there, start it again, and then clear the alarm "
                    "(`decree alarm clear`)");
    case AlarmKind::kDisputedState:
      return StrCat("the state of ", node, " differs from that of others at slot ", alarm.slot.value(),
                    ", and no majority says whose is right: writes and snapshots are stopped. Start the missing "
                    "members; only one that catches up from the log can decide. If none does, run `decreed rebuild` on "
                    "the node whose state is wrong. Then clear the alarm (`decree alarm clear`)");
  }
  return "";
}

}  // namespace decree::paxos
