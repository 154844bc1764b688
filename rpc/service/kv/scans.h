#pragma once
// Serves the reads that may take long: ranges, histories and transactions. They are read from a view, on a thread
// beside the loop and one page at a time. Clients take turns, also between the pages of a stream and the parts of a
// long count. A page is read only when there is room to send it.
//
// Most ranges are short, and changing threads would cost more than reading them. So a range is first tried as a short
// page, which takes a fraction of a turn and of the room, and those that are begun together go to the thread together.
//
// For the loop's thread.

#include <functional>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/range_query.h"
#include "kv/state_machine.h"
#include "rpc/limits/fair_line.h"
#include "rpc/loop/executor.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/auth/access_control.h"
#include "rpc/service/call.h"
#include "rpc/service/kv/leadership.h"
#include "rpc/service/kv/reader.h"

namespace decree::rpc {

using RangeCall = CallPtr<v1::RangeRequest, v1::RangeResponse>;
using HistoryCall = CallPtr<v1::HistoryRequest, v1::HistoryResponse>;
using TxnCall = CallPtr<v1::TxnRequest, v1::TxnResponse>;

class Scans {
 public:
  // Sends the call's response as a page that is not the last, like `StreamedCall::SendPart`.
  using SendPart = std::function<void(std::function<void()> then)>;

  // All references must outlive this object.
  Scans(Scheduler& loop, kv::StateMachine& machine, const Leadership& leadership, AccessControl& access,
        Executor& thread)
      : loop_(loop),
        machine_(machine),
        leadership_(leadership),
        access_(access),
        thread_(thread),
        batch_timer_(loop.timers(), [this] { RunBatch(); }) {}

  // These answer a call for which the state may be read. A range gets one page, or all if there is `send_part`.
  void Answer(RangeCall call, const Assurance& assurance, SendPart send_part);
  void Answer(HistoryCall call, const Assurance& assurance);
  // `command` was made of the request, and only reads.
  void Answer(TxnCall call, const Assurance& assurance, v1::Command command);

 private:
  template <typename Request, typename Response>
  class Scan;
  class RangeScan;
  class HistoryScan;
  class TxnScan;

  struct Job {
    std::function<void()> read;  // beside the loop
    std::function<void()> done;
  };

  // Weights count short pages. While one batch is read, the next is ready.
  static constexpr size_t kPageWeight = kv::kShortPagesPerPage;
  static constexpr size_t kBatchesAtOnce = 2;

  // Reads it with the others of this turn of the loop, as many as weigh a page.
  void AddToBatch(size_t weight, Job job);
  void RunBatch();

  Scheduler& loop_;
  kv::StateMachine& machine_;
  const Leadership& leadership_;
  AccessControl& access_;
  Executor& thread_;
  FairLine line_{kBatchesAtOnce * kPageWeight};
  std::vector<Job> batch_;
  size_t batch_weight_ = 0;
  Timer batch_timer_;
};

}  // namespace decree::rpc
