#pragma once
// An operator who keeps changing one user's rights, and that user, who reads, writes and watches through any node.
//
// The oracle checks each write's verdict. This class checks that a linearizable read obeys every acknowledged change.

#include "tests/sim/sim_node.h"
#include "tests/sim/sim_watcher.h"

namespace decree::sim {

class SimTenant {
 public:
  SimTenant(World& world, const Nodes& nodes, Random random)
      : world_(world), nodes_(nodes), random_(random), watcher_(world, nodes, kTenantPrefix, random_.Fork(), kTenant) {}

  // Acts now and then, until `Stop`.
  void Begin();
  void Stop();

 private:
  void Step();
  v1::ChangeAuthRequest DrawChange();
  void ChangeRights();
  void Read();
  void Write();

  World& world_;
  const Nodes& nodes_;
  Random random_;
  SimWatcher watcher_;
  size_t setup_steps_ = 0;   // that are acknowledged
  size_t acknowledged_ = 0;  // changes
  bool is_stopped_ = false;
};

}  // namespace decree::sim
