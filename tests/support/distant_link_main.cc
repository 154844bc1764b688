// Stands between processes on loopback as distance does: takes connections at one port and passes on to another what
// they carry, so much later, both ways. Any rate passes.
//
//   distant_link DELAY_MICROSECONDS PORT:TARGET_PORT...

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <glog/logging.h>

#include "tests/support/loopback.h"

namespace {

using decree::check::Loopback;
using Clock = std::chrono::steady_clock;

constexpr size_t kReadBytes = 256 << 10;
// Past it the sender waits.
constexpr size_t kOnTheWayMax = 64 << 20;

class Socket {
 public:
  explicit Socket(int number) : number_(number) { PCHECK(number >= 0); }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  ~Socket() { close(number_); }
  int number() const { return number_; }

 private:
  const int number_;
};

void SetOption(const Socket& socket, int level, int name) {
  const int on = 1;
  PCHECK(setsockopt(socket.number(), level, name, &on, sizeof(on)) == 0);
}

bool SendAll(const Socket& to, const std::string& bytes) {
  for (size_t sent = 0; sent < bytes.size();) {
    const ssize_t size = send(to.number(), bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
    if (size <= 0) return false;
    sent += static_cast<size_t>(size);
  }
  return true;
}

// One way of a connection, until either end closes it.
void PassOn(const Socket& from, const Socket& to, std::chrono::nanoseconds delay) {
  struct Chunk {
    Clock::time_point due;
    std::string bytes;
  };
  std::deque<Chunk> on_the_way;
  size_t bytes = 0;
  std::string buffer(kReadBytes, '\0');
  for (bool has_ended = false; !has_ended || !on_the_way.empty();) {
    timespec wait{};
    if (!on_the_way.empty()) {
      const std::chrono::nanoseconds left = std::max(on_the_way.front().due - Clock::now(), Clock::duration::zero());
      wait = {.tv_sec = left.count() / 1'000'000'000, .tv_nsec = left.count() % 1'000'000'000};
    }
    pollfd readable{.fd = has_ended || bytes > kOnTheWayMax ? -1 : from.number(), .events = POLLIN, .revents = 0};
    PCHECK(ppoll(&readable, 1, on_the_way.empty() ? nullptr : &wait, nullptr) >= 0);
    if (readable.revents != 0) {
      const ssize_t size = recv(from.number(), buffer.data(), buffer.size(), 0);
      has_ended = size <= 0;
      if (size > 0) {
        bytes += static_cast<size_t>(size);
        on_the_way.push_back({.due = Clock::now() + delay, .bytes = buffer.substr(0, static_cast<size_t>(size))});
      }
    }
    while (!on_the_way.empty() && on_the_way.front().due <= Clock::now()) {
      if (!SendAll(to, on_the_way.front().bytes)) return;
      bytes -= on_the_way.front().bytes.size();
      on_the_way.pop_front();
    }
  }
}

void Connect(std::shared_ptr<Socket> near, uint16_t target, std::chrono::nanoseconds delay) {
  const auto far = std::make_shared<Socket>(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = Loopback(target);
  if (connect(far->number(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) return;
  for (const auto& socket : {near, far}) SetOption(*socket, IPPROTO_TCP, TCP_NODELAY);
  for (const auto& [from, to] : {std::pair(near, far), std::pair(far, near)}) {
    std::thread([from = from, to = to, delay] {
      PassOn(*from, *to, delay);
      // The other way ends with this one.
      shutdown(from->number(), SHUT_RDWR);
      shutdown(to->number(), SHUT_RDWR);
    }).detach();
  }
}

[[noreturn]] void Serve(uint16_t port, uint16_t target, std::chrono::nanoseconds delay) {
  const Socket listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  SetOption(listener, SOL_SOCKET, SO_REUSEADDR);
  const sockaddr_in address = Loopback(port);
  PCHECK(bind(listener.number(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) << "port " << port;
  PCHECK(listen(listener.number(), 64) == 0);
  for (;;) {
    const int number = accept4(listener.number(), nullptr, nullptr, SOCK_CLOEXEC);
    if (number >= 0) Connect(std::make_shared<Socket>(number), target, delay);
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) {
    std::fputs("usage: distant_link DELAY_MICROSECONDS PORT:TARGET_PORT...\n", stderr);
    return 2;
  }
  const std::chrono::microseconds delay(std::strtoul(argv[1], nullptr, 10));
  std::vector<std::thread> threads;
  for (int i = 2; i < argc; ++i) {
    char* end = nullptr;
    const auto port = static_cast<uint16_t>(std::strtoul(argv[i], &end, 10));
    const auto target = static_cast<uint16_t>(*end == ':' ? std::strtoul(end + 1, nullptr, 10) : 0);
    if (port == 0 || target == 0) {
      std::fprintf(stderr, "distant_link: %s is no PORT:TARGET_PORT\n", argv[i]);
      return 2;
    }
    threads.emplace_back([port, target, delay] { Serve(port, target, delay); });
  }
  for (std::thread& thread : threads) thread.join();
}
