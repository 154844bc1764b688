#include "paxos/node/log_worker.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::paxos {

void LogWorker::Do(const char* what, std::function<void(SegmentLog&)> work, std::function<void()> done) {
  CHECK(!is_out_) << "another thread has the log";
  const Time now = clock_.Now();
  if (is_needed_here_ || (!IsSlow(now) && brief_wait_ == nullptr)) {
    work(log_);
    NoteDuration(what, now, clock_.Now());
    return done();
  }
  RARE_CASE("the log was written beside the node");
  bytes_ = log_.SizeBytes();
  is_out_ = true;
  out_since_ = now;
  const auto times = std::make_shared<std::pair<Time, Time>>();
  work_ = {.run =
               [&log = log_, &clock = clock_, work = std::move(work), times] {
                 times->first = clock.Now();
                 work(log);
                 times->second = clock.Now();
               },
           .done =
               [this, what, done = std::move(done), times] {
                 is_out_ = false;
                 NoteDuration(what, times->first, times->second);
                 done();
               }};
  if (IsSlow(now)) return;
  const BackgroundWork brief = *TakeWork();
  if (brief_wait_(brief)) brief.done();
}

void LogWorker::NoteDuration(const char* what, Time began, Time ended) {
  const Duration taken = ended - began;
  last_duration_ = taken;
  slow_work_.Note(what, taken);
  if (taken >= kSlow) slow_until_ = std::min(std::max(slow_until_, ended) + 3 * taken, ended + kSlowForMax);
}

}  // namespace decree::paxos
