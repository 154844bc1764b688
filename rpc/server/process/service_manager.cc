#include "rpc/server/process/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include <glog/logging.h>

#include "absl/strings/numbers.h"

namespace decree::rpc {
namespace {

void SendToManager(std::string_view state, int flags) {
  const char* const path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || *path == '\0') return;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const size_t path_bytes = std::strlen(path);
  if (path_bytes >= sizeof(address.sun_path)) {
    LOG(WARNING) << "NOTIFY_SOCKET is too long for a socket's name: " << path;
    return;
  }
  std::memcpy(address.sun_path, path, path_bytes);
  // An abstract socket name begins with a zero byte.
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';
  const int descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path_bytes);
  if (sendto(descriptor, state.data(), state.size(), MSG_NOSIGNAL | flags, reinterpret_cast<const sockaddr*>(&address),
             size) < 0) {
    PLOG(WARNING) << path << ": cannot notify the service manager of " << state;
  }
  if (descriptor >= 0) close(descriptor);
}

// 0 if the variable is not set to a number.
uint64_t NumberInEnvironment(const char* name) {
  const char* const text = std::getenv(name);
  uint64_t number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number : 0;
}

}  // namespace

void NotifyServiceManager(std::string_view state) { SendToManager(state, 0); }

Watchdog::Watchdog() {
  constexpr uint64_t kTimeoutUsMax = 3'600'000'000;
  const uint64_t timeout_us = std::min(NumberInEnvironment("WATCHDOG_USEC"), kTimeoutUsMax);
  const uint64_t pid = NumberInEnvironment("WATCHDOG_PID");
  if (timeout_us == 0 || (pid != 0 && pid != static_cast<uint64_t>(getpid()))) return;
  interval_ = std::chrono::microseconds(timeout_us / 4);
  next_ = Time::min();
}

void Watchdog::Feed(Time now) {
  if (now < next_) return;
  next_ = now + interval_;
  SendToManager("WATCHDOG=1", MSG_DONTWAIT);
}

}  // namespace decree::rpc
