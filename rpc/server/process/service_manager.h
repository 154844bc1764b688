#pragma once
// Tells the service manager that started this process about its state, in the protocol of systemd's Type=notify: one
// datagram to the socket that NOTIFY_SOCKET names (sd_notify(3)).

#include <string_view>

namespace decree::rpc {

// Sends a state such as "READY=1" or "STOPPING=1". Does nothing if no manager asked for it; a manager that does not
// listen is logged, and is no error.
void NotifyServiceManager(std::string_view state);

}  // namespace decree::rpc
