#pragma once
// Where commands wait for a leader's next slot, if whoever drives the node wants to choose among them at the last
// moment: which go first, and which are no longer worth it.

#include <cstddef>

namespace decree::paxos {

class CommandSource {
 public:
  virtual ~CommandSource() = default;

  virtual bool HasCommands() const = 0;
  // Called during a turn of the node when a slot is free, or when commands would be refused. It must propose or drop at
  // least one command, and should stop once they have taken `bytes`.
  virtual void Supply(size_t bytes) = 0;
};

}  // namespace decree::paxos
