#include "rpc/server/process/signals.h"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <utility>

#include <glog/logging.h>

#include "paxos/base/thread_name.h"

namespace decree::rpc {
namespace {

// Ends the waiting thread.
constexpr int kEnough = SIGUSR2;

sigset_t Awaited() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, kEnough}) sigaddset(&signals, signal);
  return signals;
}

}  // namespace

ProcessSignals::ProcessSignals() {
  const sigset_t awaited = Awaited();
  CHECK_EQ(pthread_sigmask(SIG_BLOCK, &awaited, nullptr), 0);
  // A client that disconnects must not end the process.
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGXFSZ, SIG_IGN);
  thread_ = std::thread([this] { Wait(); });
}

ProcessSignals::~ProcessSignals() {
  is_over_ = true;
  pthread_kill(thread_.native_handle(), kEnough);
  thread_.join();
}

void ProcessSignals::OnServe(std::function<void()> on_hang_up) {
  const std::lock_guard lock(mutex_);
  on_hang_up_ = std::move(on_hang_up);
}

void ProcessSignals::OnStop(std::function<void()> stop) {
  const std::lock_guard lock(mutex_);
  stop_ = std::move(stop);
}

void ProcessSignals::Wait() {
  NameThread("signals");
  const sigset_t awaited = Awaited();
  while (!is_over_) {
    int signal = 0;
    CHECK_EQ(sigwait(&awaited, &signal), 0);
    if (signal == SIGHUP) HangUp();
    if (signal == SIGTERM || signal == SIGINT) Stop(signal);
  }
}

void ProcessSignals::HangUp() {
  const std::lock_guard lock(mutex_);
  if (on_hang_up_) on_hang_up_();
}

void ProcessSignals::Stop(int signal) {
  const std::lock_guard lock(mutex_);
  if (stop_) return stop_();
  if (!on_hang_up_) _exit(128 + signal);  // as a shell reports it
  LOG(INFO) << "received a signal during startup; exiting";
  google::FlushLogFiles(google::INFO);
  _exit(0);
}

}  // namespace decree::rpc
