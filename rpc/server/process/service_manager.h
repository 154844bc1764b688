#pragma once
// Tells the service manager that started this process about its state, in the protocol of systemd's Type=notify: one
// datagram to the socket that NOTIFY_SOCKET names (sd_notify(3)).

#include <string_view>

#include "paxos/base/time.h"

namespace decree::rpc {

// Sends a state such as "READY=1" or "STOPPING=1". Does nothing if no manager asked for it; a manager that does not
// listen is logged, and is no error.
void NotifyServiceManager(std::string_view state);

// Sends the keep-alive messages that systemd asks for with WatchdogSec=, if it does. Not thread-safe.
class Watchdog {
 public:
  Watchdog();

  // Call it much more often than the watchdog's timeout. Never blocks.
  void Feed(Time now);

 private:
  Duration interval_ = Duration::zero();
  Time next_ = kTimeNever;
};

}  // namespace decree::rpc
