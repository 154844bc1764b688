#pragma once
// The signals that concern the process as a whole. They are blocked, and one thread waits for them: a handler would run
// on whichever thread the system picks, in the middle of anything.
//
// SIGTERM and SIGINT end the process, SIGHUP has a server open its log file anew. A file that may not grow any more is
// an error of the write, and not the end (SIGXFSZ).

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

namespace decree::rpc {

class ProcessSignals {
 public:
  // To be called first: threads that were begun before would get the signals.
  ProcessSignals();
  ~ProcessSignals();
  ProcessSignals(const ProcessSignals&) = delete;
  ProcessSignals& operator=(const ProcessSignals&) = delete;

  // The process is a server from now on, which a signal to end ends well. What was only begun before has failed.
  void OnServe(std::function<void()> on_hang_up);
  // What a signal to end calls from now on. While there is nothing, as during a long start, it ends the process at
  // once: all that matters is on disk at any moment.
  void OnStop(std::function<void()> stop);

 private:
  void Wait();
  void HangUp();
  void Stop(int signal);

  std::mutex mutex_;
  std::function<void()> on_hang_up_;  // null: it is no server
  std::function<void()> stop_;
  std::atomic<bool> is_over_{false};
  std::thread thread_;
};

}  // namespace decree::rpc
