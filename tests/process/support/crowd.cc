#include "tests/process/support/crowd.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "decree/v1/kv.pb.h"
#include "tests/process/support/http2.h"
#include "tests/support/loopback.h"

namespace decree::process {

using std::chrono::steady_clock;

Crowd::Crowd(size_t clients, const std::string& endpoint, const std::string& key, std::string value)
    : port_(static_cast<uint16_t>(std::stoul(endpoint.substr(endpoint.rfind(':') + 1)))),
      value_(std::move(value)),
      members_(clients),
      sockets_(clients, {.fd = -1}) {
  v1::GetRequest get;
  get.set_key(key);
  const std::string message = std::string(4, '\0') + static_cast<char>(get.ByteSizeLong()) + get.SerializeAsString();
  request_ = http2::Beginning("/decree.v1.KV/Get") + http2::Frame(http2::kData, http2::kEndStream, 1, message);
}

Crowd::~Crowd() {
  for (const pollfd& socket : sockets_) close(socket.fd);
}

size_t Crowd::Reconnect(Duration limit) {
  for (size_t member = 0; member < members_.size(); ++member) Connect(member);
  size_t served = 0;
  for (const auto end = steady_clock::now() + limit; served < members_.size() && steady_clock::now() < end;) {
    std::this_thread::sleep_for(Milliseconds(20));
    poll(sockets_.data(), sockets_.size(), 0);
    for (size_t member = 0; member < members_.size(); ++member) served += GoOn(member) ? 1 : 0;
  }
  return served;
}

void Crowd::Connect(size_t member) {
  pollfd& own = sockets_[member];
  close(own.fd);
  own = {.fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), .events = POLLOUT, .revents = 0};
  PCHECK(own.fd >= 0);
  const sockaddr_in to = check::Loopback(port_);
  static_cast<void>(connect(own.fd, reinterpret_cast<const sockaddr*>(&to), sizeof(to)));
  members_[member] = {.since = steady_clock::now(), .received = {}};
}

bool Crowd::GoOn(size_t member) {
  pollfd& own = sockets_[member];
  if (own.events == 0) return false;
  std::string& received = members_[member].received;
  if (own.revents == POLLOUT) {
    send(own.fd, request_.data(), request_.size(), MSG_NOSIGNAL);
    own.events = POLLIN;
  }
  std::array<char, 1024> bytes{};
  const ssize_t size = (own.revents & POLLIN) != 0 ? recv(own.fd, bytes.data(), bytes.size(), 0) : -1;
  if (size > 0) received.append(bytes.data(), static_cast<size_t>(size));
  if (received.find(value_) != std::string::npos) {
    own.events = 0;
    return true;
  }
  const bool is_lost = size == 0 || (own.revents & (POLLERR | POLLHUP)) != 0;
  if ((is_lost || received.empty()) && steady_clock::now() - members_[member].since > Seconds(1)) Connect(member);
  return false;
}

}  // namespace decree::process
