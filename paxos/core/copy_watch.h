#pragma once
// Notices data directories that went back in time, and keeps them from voting (rule 10).
//
// Whoever puts an old copy of a node's directory in its place (last night's backup, a machine's snapshot) lets the node
// forget what it has promised and accepted. Only the others can know. So every node tells all others, about once a
// second, how far its directory has come, and what it remembers of the others' directories; all of it is kept durably.
// A process that starts asks the others first, and neither promises nor votes before each of them has answered or had
// its time. What it remembers of the members may be as old as the rest. So it also asks whoever speaks to it as if it
// were a member; if an answer shows that members were added, it waits to learn of them and asks them too; and one that
// knows of nobody waits all the same.
//
//   this node is told that its directory was further once   ──►  `OwnProblem`: it must end
//   another's directory was further once                     ──►  `IsRefused`: nothing that it says counts
//
// The first is written down, for no later process may go on with that directory either.
//
// Where nobody who is there remembers, nothing can tell.
//
// A part of the core: single-threaded, does no I/O.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/time.h"
#include "paxos/core/protocol/directory_age.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/protocol/record.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

class CopyWatch {
 public:
  CopyWatch(const Identity& self, const RecoveredState& recovered);

  // ---- At start ----

  // The others have answered, or had their time. Always true where starts are not counted.
  bool has_asked() const { return has_asked_; }
  // Whom to ask now: those of these members that have not answered. The first call sets the time limit.
  std::vector<NodeId> ToAsk(const Configuration& configuration, Duration interval, Time now);
  void SkipAsking() { has_asked_ = true; }
  Time NextDeadline() const { return has_asked_ ? kTimeNever : ask_at_; }
  // A node of this cluster has spoken that no configuration here names.
  void OnStranger(NodeId node);

  // ---- Always ----

  // This node's own directory has come so far, durably. What it fetches while it asks does not count: an old copy would
  // overtake what the others remember of it.
  void OnDurable(Ballot promised, Group group);
  // What another node knows of this one's directory, whether or not either knows the other as a member: while this node
  // was away all may have been replaced. `OwnProblem` has the result.
  void CheckOwn(NodeId from, const DirectoryAges& known);
  // Another member has refused this process, because it runs on an old copy.
  void OnRefused();
  // What another member knows, its own directory included. Returns what is wrong with that one, in words for the
  // operator; empty if nothing is.
  std::string OnReport(const Envelope& envelope, const StateReport& report, const Configuration& configuration);
  // Whether another node has reported a member that was added after this configuration.
  bool HasMissedAddition(const Configuration& configuration) const {
    return configuration.NextId() < next_id_elsewhere_;
  }
  // What to tell the others.
  DirectoryAges Ages() const;
  // What this node has to remember of the other members until its next start, and beyond.
  const DirectoryAges& others() const { return others_; }
  // Whether that has changed since the last call. Forgets who is no member any more.
  bool TakeChange(const Configuration& configuration);

  // This process of another member runs on an old copy, or was replaced by another process; `Refusal` says so to it.
  bool IsRefused(NodeId node, Life life) const;
  // Nodes before version 0.9.0 recognise the refusal by these exact words.
  static std::string Refusal(NodeId node);
  // Members that ran on an old copy when they were last heard.
  const std::set<NodeId>& found_out() const { return found_out_; }
  // Why this node must end, with what to do; empty if it need not.
  const std::string& OwnProblem() const { return own_problem_; }

 private:
  std::string CheckOther(NodeId node, Life life, const DirectoryAge& claimed);
  void Remember(NodeId node, const DirectoryAge& age);
  void NoteAnswer(const Envelope& envelope);

  const Identity self_;
  DirectoryAge own_;
  DirectoryAges others_;
  bool has_changed_ = false;  // since it was written
  std::map<NodeId, Life> refused_;
  std::set<NodeId> found_out_;
  std::string own_problem_;

  bool has_asked_;
  std::set<NodeId> strangers_;
  std::set<NodeId> answered_;
  NodeId next_id_elsewhere_;  // the highest that was reported
  Time ask_at_;               // again
  Time ask_until_ = kTimeNever;
};

}  // namespace decree::paxos
