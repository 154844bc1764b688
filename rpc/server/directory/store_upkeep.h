#pragma once
// Has the store remove what compactions have let go of, beside the loop, and slowly enough that nobody waits for it.
// Also loads the rest of the key index after a start or a snapshot.
//
// For the loop's thread.

#include <cstdint>
#include <functional>

#include "kv/state_machine.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/event_loop.h"

namespace decree::rpc {

// How long to rest after so much work: three times as long, but less the longer removal has been behind. For the store
// grows meanwhile, and with many deletions faster than a rested removal makes up for.
Duration RestAfter(Duration worked, Duration behind);

// How many bytes a merge must give back, when nothing was removed for so long. While more keeps coming LevelDB merges
// much of it by itself, and a merge of ours would have it do the same work twice.
uint64_t MergeGainWanted(Duration quiet);

class StoreUpkeep {
 public:
  // All references must outlive this object.
  StoreUpkeep(EventLoop& loop, kv::StateMachine& machine);
  // Begins nothing more; the next start goes on with it.
  void Close() { is_closing_ = true; }

 private:
  void Go();
  void LoadIndex();

  EventLoop& loop_;
  kv::StateMachine& machine_;
  BackgroundThreads thread_;
  Timer timer_;
  Timer index_timer_;
  Time behind_since_;  // when there was last nothing to remove
  Time removed_at_;    // when there was last something
  bool is_closing_ = false;
};

}  // namespace decree::rpc
