#include "rpc/cli/interruption.h"

#include <semaphore.h>
#include <array>
#include <atomic>
#include <bit>
#include <csignal>
#include <initializer_list>
#include <thread>

namespace decree::rpc::cli {
namespace {

constexpr std::array kCaughtSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};

std::atomic<int> interrupted_by = 0;
std::atomic<unsigned> untaken_signals = 0;  // a bit for each
std::array<struct sigaction, kCaughtSignals.size()> usual_actions;
sem_t interruptions;

void Catch(int signal, int flags) {
  struct sigaction action = {};
  action.sa_handler = [](int caught) {
    interrupted_by = caught;
    untaken_signals |= 1U << caught;
    sem_post(&interruptions);
  };
  action.sa_flags = flags;
  sigaction(signal, &action, nullptr);
}

}  // namespace

void StopOnSignals() {
  sem_init(&interruptions, 0, 0);
  for (const int signal : {SIGINT, SIGTERM}) Catch(signal, SA_RESETHAND);
}

void CatchSignals() {
  sem_init(&interruptions, 0, 0);
  for (size_t i = 0; i < kCaughtSignals.size(); ++i) {
    sigaction(kCaughtSignals[i], nullptr, &usual_actions[i]);
    if (usual_actions[i].sa_handler != SIG_IGN) Catch(kCaughtSignals[i], 0);
  }
}

void RestoreSignals() {
  for (size_t i = 0; i < kCaughtSignals.size(); ++i) sigaction(kCaughtSignals[i], &usual_actions[i], nullptr);
}

int TakeSignal() {
  if (untaken_signals == 0) return 0;
  const int signal = std::countr_zero(untaken_signals.load());
  untaken_signals &= ~(1U << signal);
  return signal;
}

void ExitBySignal(int signal) {
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

std::stop_token StopTokenOfSignals() {
  CatchSignals();
  // A script's background jobs start with SIGINT ignored.
  for (const int signal : {SIGINT, SIGTERM}) Catch(signal, 0);
  std::stop_source source;
  std::thread([source]() mutable {
    while (sem_wait(&interruptions) != 0) continue;
    source.request_stop();
  }).detach();
  return source.get_token();
}

int InterruptedBy() { return interrupted_by; }

}  // namespace decree::rpc::cli
