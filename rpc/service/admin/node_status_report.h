#pragma once
// The status of a node: its role, its state, its disk, and its problems.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "decree/v1/admin.pb.h"
#include "kv/state_machine.h"
#include "paxos/base/time.h"
#include "paxos/node/node.h"
#include "rpc/service/admin/problem_ages.h"

namespace decree::rpc {

class NodeStatusReport {
 public:
  // What the report reads. All of it must outlive the report. The functions are called on the loop's thread.
  struct Sources {
    const Clock& clock;
    const paxos::Node& node;
    std::string cluster;
    const kv::StateMachine& machine;
    bool is_lease_used = true;
    // Sets the fields that neither the node nor the state machine knows.
    std::function<void(v1::NodeStatusResponse&)> fill_others;
    // Problems other than the replica's own.
    std::function<NodeProblems()> problems;
  };

  explicit NodeStatusReport(Sources sources);

  // The ages of problems count from the first call that saw them, so call it every second or more often.
  void Fill(v1::NodeStatusResponse& status);
  // All that are raised as far as this node knows.
  static void AddAlarms(const paxos::Replica& replica, google::protobuf::RepeatedPtrField<v1::RaisedAlarm>& alarms);

 private:
  void FillConfiguration(v1::NodeStatusResponse& status) const;
  void FillReads(v1::NodeStatusResponse& status) const;
  void FillSessions(v1::NodeStatusResponse& status) const;
  void FillProblems(v1::NodeStatusResponse& status);
  // What is wrong, one line each with what to do about it.
  NodeProblems Problems() const;
  void AddCrowdOfSessions(NodeProblems& problems) const;

  const Sources sources_;
  const Time started_;
  ProblemAges ages_;
};

}  // namespace decree::rpc
