#include "rpc/cli/interruption.h"

#include <semaphore.h>
#include <atomic>
#include <csignal>
#include <initializer_list>
#include <thread>

namespace decree::rpc::cli {
namespace {

std::atomic<int> interrupted_by = 0;
sem_t interruptions;

}  // namespace

void StopOnSignals() {
  sem_init(&interruptions, 0, 0);
  struct sigaction action = {};
  action.sa_handler = [](int signal) {
    interrupted_by = signal;
    sem_post(&interruptions);
  };
  action.sa_flags = SA_RESETHAND;
  for (const int signal : {SIGINT, SIGTERM}) sigaction(signal, &action, nullptr);
}

std::stop_token StopTokenOfSignals() {
  StopOnSignals();
  std::stop_source source;
  std::thread([source]() mutable {
    while (sem_wait(&interruptions) != 0) continue;
    source.request_stop();
  }).detach();
  return source.get_token();
}

int InterruptedBy() { return interrupted_by; }

}  // namespace decree::rpc::cli
