#pragma once
// Reads ranges for clients, on a thread beside the loop and one page at a time. Clients take turns, also between the
// pages of a stream and the parts of a long count. A page is read only when there is room to send it.
//
// For the loop's thread.

#include <functional>

#include "decree/v1/kv.pb.h"
#include "kv/state_machine.h"
#include "rpc/kv/fair_line.h"
#include "rpc/kv/leadership.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/call.h"
#include "rpc/loop/event_loop.h"

namespace decree::rpc {

using RangeCall = CallPtr<v1::RangeRequest, v1::RangeResponse>;

class Ranges {
 public:
  // Sends the call's response as a page that is not the last, like `StreamedCall::SendPart`.
  using SendPart = std::function<void(std::function<void()> then)>;

  // All references must outlive this object.
  Ranges(EventLoop& loop, kv::StateMachine& machine, const Leadership& leadership)
      : loop_(loop), machine_(machine), leadership_(leadership), thread_(loop) {}

  // Answers a call for which the state may be read: with one page, or with all if there is `send_part`.
  void Answer(RangeCall call, SendPart send_part);

 private:
  class Reading;

  // While one page is read, the next is ready.
  static constexpr size_t kPagesAtOnce = 2;

  EventLoop& loop_;
  kv::StateMachine& machine_;
  const Leadership& leadership_;
  BackgroundThreads thread_;
  FairLine line_{kPagesAtOnce};
};

}  // namespace decree::rpc
