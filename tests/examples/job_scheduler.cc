// Schedules one job for each tick, however many copies of this program run and however they fail.
//
//   job_scheduler HOST:PORT...
//
// The copies elect a leader. Its writes are fenced: one that was paused beyond its lease cannot schedule another job.
// The counter scheduler/tick and the job scheduler/jobs/TICK change in one transaction, so a new leader continues
// exactly where the old one stopped.

#include <chrono>
#include <iostream>
#include <string>
#include <thread>
#include <utility>

#include <decree/client.h>
#include <decree/lock.h>

using namespace std::chrono_literals;

namespace {

// Schedules the next job, unless the leadership is lost.
absl::Status ScheduleNext(decree::Client& client, const decree::Lock& leadership) {
  const auto last = client.Get("scheduler/tick");
  if (!last.ok()) return last.status();
  const std::string tick = std::to_string(last->found() ? std::stoll(last->kv().value()) + 1 : 1);
  decree::v1::TxnRequest request =
      decree::MakeTxn({decree::Subject::Key("scheduler/tick").mod_revision() == last->kv().mod_revision()},
                      decree::Operations()
                          .Put("scheduler/tick", tick)
                          .Put("scheduler/jobs/" + tick, std::to_string(leadership.token())));
  *request.mutable_header()->mutable_guard() = leadership.guard();
  const auto scheduled = client.Txn(std::move(request));
  if (scheduled.ok() && scheduled->succeeded()) std::cout << "scheduled job " << tick << std::endl;
  return scheduled.status();
}

// Stands for election, and leads until something fails.
absl::Status Lead(decree::Client& client) {
  const auto lease = decree::Lease::Grant(client, 3s);
  if (!lease.ok()) return lease.status();
  const auto leadership = decree::Lock::Acquire(**lease, "scheduler/leader");
  if (!leadership.ok()) return leadership.status();
  std::cout << "leading with token " << (*leadership)->token() << std::endl;
  for (; !(*lease)->lost().stop_requested(); std::this_thread::sleep_for(100ms)) {
    if (absl::Status status = ScheduleNext(client, **leadership); !status.ok()) return status;
  }
  return (*lease)->status();
}

}  // namespace

int main(int argc, char** argv) {
  const auto client =
      decree::Client::Create({.endpoints = {argv + 1, argv + argc}, .tls = decree::TlsOptions::FromEnvironment()});
  if (!client.ok()) {
    std::cerr << client.status() << '\n';
    return 2;
  }
  for (;; std::this_thread::sleep_for(1s)) {
    const absl::Status status = Lead(**client);
    std::cout << "not leading: " << status.message() << std::endl;
  }
}
