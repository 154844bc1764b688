#pragma once
// The writes that a command has under way at a time, and the first of them that has failed.
//
// Writes wait behind each other, so on a slow disk or link too many of them would miss their deadlines. As in TCP, the
// window of bytes begins small, doubles with each round of prompt answers, and halves with each round of late ones.
//
// Thread-safe. Writes are numbered in the order in which the command starts them.

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <unordered_set>

#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::rpc::cli {

class Flight {
 public:
  struct Write {
    uint64_t number = 0;
    std::string key;
    size_t bytes = 0;
  };

  // `timeout` is the time limit of each write.
  explicit Flight(Duration timeout);

  // Waits for room. One write at a time concerns a key, so that the last one wins. False once a write has failed.
  bool Enter(const Write& write);
  void Leave(const Write& write, const Status& status, Duration took);
  void WaitForAll();

  // ---- After that ----

  uint64_t done() const { return done_; }
  // Of the failed write with the lowest number, and that number; 0 if none has failed.
  const Status& error() const { return error_; }
  uint64_t failed() const { return failed_; }

 private:
  bool HasRoomFor(const Write& write) const;

  const Duration late_after_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::unordered_set<std::string> keys_;  // of the writes under way
  size_t bytes_ = 0;
  size_t window_;
  uint64_t done_ = 0;
  uint64_t failed_ = 0;
  Status error_;
};

}  // namespace decree::rpc::cli
