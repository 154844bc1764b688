#pragma once
// Reads all files of a node again, once in a while: what a disk has lost is noticed while the other nodes still have
// it.
//
// It goes slowly, one file at a time, beside the loop. For the loop's thread.

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/base/time.h"
#include "paxos/fs/file_check.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/event_loop.h"

namespace decree::rpc {

class Scrub {
 public:
  using List = std::function<std::optional<std::vector<paxos::FileCheck>>()>;

  // Begins after a random part of `every`, so that the nodes of a cluster do not read at the same time, and then again
  // `every` after the end. `list` tells which files there are; nothing if it cannot, just now.
  Scrub(EventLoop& loop, BackgroundThreads& thread, Duration every, List list, Random random);

  // The damage that was found and not seen to be gone.
  std::vector<std::string> Problems() const;

 private:
  void Go();
  void OnChecked(uint64_t bytes, const Status& found);
  void End();

  EventLoop& loop_;
  BackgroundThreads& thread_;
  const Duration every_;
  const List list_;
  Timer timer_;

  std::deque<paxos::FileCheck> left_;
  uint64_t bytes_ = 0;              // read since the beginning
  std::vector<std::string> found_;  // since the beginning
  std::vector<std::string> before_;
};

}  // namespace decree::rpc
