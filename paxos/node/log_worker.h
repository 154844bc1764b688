#pragma once
// Who uses the log: the node's own thread, or another one, so that nobody waits for a slow disk.
//
// Where syncs are fast the node waits for them, which saves an event loop iteration per group. With a `BriefWait` it
// stops waiting when the disk stalls. Once slow work takes more than a third of the time, all of it is handed out,
// until some seconds after the disk is fast again. There is one piece of work at a time; what comes meanwhile gathers
// in the node, and makes the next group larger.
//
// For the node's thread, but for the work that is handed out.

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "paxos/base/slow_work.h"
#include "paxos/base/time.h"
#include "paxos/log/segment_log.h"
#include "paxos/node/background_work.h"

namespace decree::paxos {

class LogWorker {
 public:
  // Longer than two switches of threads take by far.
  static constexpr Duration kSlow = Milliseconds(2);
  // After slow work it counts as slow for three times as long, up to this; what is below the lower bound is let pass.
  static constexpr Duration kSlowForMax = Seconds(5);
  static constexpr Duration kLetPass = Milliseconds(100);

  // All must outlive this object; the clock is read by other threads, too.
  LogWorker(SegmentLog& log, const Clock& clock, SlowWork& slow_work)
      : log_(log), clock_(clock), slow_work_(slow_work) {}

  // Null while another thread has it.
  SegmentLog* log() const { return is_out_ ? nullptr : &log_; }
  bool is_out() const { return is_out_; }
  // Whether another thread has had it for longer than this.
  bool IsOutFor(Duration duration) const { return is_out_ && clock_.Now() - out_since_ > duration; }
  // What it takes on disk, or took before another thread had it.
  uint64_t bytes() const { return is_out_ ? bytes_ : log_.SizeBytes(); }

  // How long the latest finished piece of work took.
  Duration last_duration() const { return last_duration_; }

  // Starts the work on another thread. Returns true if it ends soon, and then does not call its `done`.
  using BriefWait = std::function<bool(const BackgroundWork&)>;
  // Without one, the node's own thread uses a disk that has been fast.
  void SetBriefWait(BriefWait wait) { brief_wait_ = std::move(wait); }
  // Treats the disk as slow from now on.
  void AlwaysHandOut() { is_always_slow_ = true; }
  // While so, nothing is handed out.
  void KeepHere(bool is_needed_here) { is_needed_here_ = is_needed_here; }
  // The log must be here. `done` is called by the node's thread, if only later. `what`: see SlowWork.
  void Do(const char* what, std::function<void(SegmentLog&)> work, std::function<void()> done);
  // What is to be run on another thread, if anything is.
  std::optional<BackgroundWork> TakeWork() { return std::exchange(work_, std::nullopt); }

 private:
  bool IsSlow(Time now) const { return is_always_slow_ || now + kLetPass < slow_until_; }
  void NoteDuration(const char* what, Time began, Time ended);

  SegmentLog& log_;
  const Clock& clock_;
  SlowWork& slow_work_;
  BriefWait brief_wait_;
  Time slow_until_ = Time::min();
  Duration last_duration_ = Duration::zero();
  bool is_needed_here_ = false;
  bool is_always_slow_ = false;
  bool is_out_ = false;
  Time out_since_;
  uint64_t bytes_ = 0;  // before it went out
  std::optional<BackgroundWork> work_;
};

}  // namespace decree::paxos
