#pragma once
// What happens to a cluster over the years, one thing after the other, chosen at random: restarts, crashes, pauses,
// long absences, lost disks, damaged stores, backups, compactions.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/random.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {

class Trouble {
 public:
  // `decree`: the program. `on_move` is told where the nodes are when that has changed.
  Trouble(ProcessCluster& cluster, std::string decree, uint64_t seed,
          std::function<void(const std::vector<std::string>&)> on_move);

  // Makes some, and waits until the cluster is well again. Returns what has gone wrong; empty if nothing has.
  std::string Make();
  std::vector<std::string> Endpoints() const;
  // How often each has happened.
  const std::map<std::string, int>& counts() const { return counts_; }

 private:
  struct Kind {
    const char* name;
    void (Trouble::*make)();
  };
  static const std::vector<Kind>& Kinds();

  void Kill();
  void Restart();
  void Pause();
  void StayAway();
  void KillAll();
  void Replace();
  void Rebuild();
  void BackUp();
  void Compact();
  void Transfer();

  uint32_t AnyMember() { return members_[random_.Below(members_.size())]; }
  void End(uint32_t node);
  bool IsWell() const;

  ProcessCluster& cluster_;
  const std::string decree_;
  Random random_;
  const std::function<void(const std::vector<std::string>&)> on_move_;
  std::vector<uint32_t> members_;  // the fixture's numbers, which are the cluster's ids
  std::map<std::string, int> counts_;
  std::string problem_;
};

}  // namespace decree::process
