#include "rpc/transport/listener.h"

#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include <glog/logging.h>
#include <grpc/support/time.h>

#include "paxos/base/thread_name.h"
#include "rpc/common/host_port.h"
#include "rpc/limits/caller_address.h"

namespace decree::rpc {
namespace {

// How many connections may wait to be accepted, within the kernel's own limit. Clients at the end of a longer queue
// would give up.
constexpr int kBacklog = 512;
// Together these allow 1,600 connections a second.
constexpr size_t kAtOnce = 16;
constexpr auto kPause = std::chrono::milliseconds(10);
// The most connections to accept before handing over, even if nearly all of them are turned away.
constexpr int kLookedAtAtOnce = 256;
constexpr Duration kTellTooOftenEvery = Seconds(1);
// How long to wait after a failure that lasts, such as too many open files.
constexpr int kNapMs = 100;

using Addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

Status CannotListen(const std::string& address, const std::string& why) {
  return absl::UnavailableError(StrCat("cannot listen on ", address, ": ", why));
}

StatusOr<Addresses> Resolve(const std::string& address) {
  const std::optional<HostPort> parsed = ParseHostPort(address);
  if (!parsed.has_value()) return CannotListen(address, "the address is not HOST:PORT");
  const addrinfo hints{.ai_flags = AI_PASSIVE | AI_NUMERICSERV, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  const char* const host = parsed->host.empty() ? nullptr : parsed->host.c_str();
  const int error = getaddrinfo(host, StrCat(parsed->port).c_str(), &hints, &found);
  if (error != 0) return CannotListen(address, gai_strerror(error));
  return Addresses(found, &freeaddrinfo);
}

void SetOn(int fd, int level, int option) {
  const int on = 1;
  setsockopt(fd, level, option, &on, sizeof(on));
}

// A listening socket, or -1 with errno set. The IPv6 wildcard address also accepts IPv4, unless there is a socket for
// that.
int BindOne(const addrinfo& address, bool has_others) {
  const int fd = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  SetOn(fd, SOL_SOCKET, SO_REUSEADDR);
  if (address.ai_family == AF_INET6 && has_others) SetOn(fd, IPPROTO_IPV6, IPV6_V6ONLY);
  if (bind(fd, address.ai_addr, address.ai_addrlen) == 0 && listen(fd, kBacklog) == 0) return fd;
  const int error = errno;
  close(fd);
  errno = error;
  return -1;
}

uint16_t PortOf(const sockaddr_storage& address) {
  return ntohs(address.ss_family == AF_INET6 ? reinterpret_cast<const sockaddr_in6&>(address).sin6_port
                                             : reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

bool IsBoundToLoopback(int socket) {
  sockaddr_storage bound{};
  socklen_t size = sizeof(bound);
  getsockname(socket, reinterpret_cast<sockaddr*>(&bound), &size);
  if (bound.ss_family == AF_INET6) return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<sockaddr_in6&>(bound).sin6_addr);
  return ntohl(reinterpret_cast<sockaddr_in&>(bound).sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

// Whether the failure concerns only this connection, which was closed before it was accepted.
bool IsOfCaller(int error) {
  return error == ECONNABORTED || error == EPROTO || error == EPERM || error == ENETDOWN || error == EHOSTUNREACH ||
         error == ENETUNREACH || error == EHOSTDOWN || error == ENONET || error == ENOPROTOOPT || error == EINTR;
}

}  // namespace

Listener::~Listener() {
  CHECK(!thread_.joinable()) << "a listener is destroyed while it listens";
  CloseSockets();
  if (wake_ >= 0) close(wake_);
}

void Listener::CloseSockets() {
  for (const int socket : sockets_) close(socket);
  sockets_.clear();
}

Status Listener::Bind(const std::string& address) {
  ASSIGN_OR_RETURN(const Addresses addresses, Resolve(address));
  wake_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_ < 0) return CannotListen(address, std::strerror(errno));
  std::string why;
  for (const addrinfo* one = addresses.get(); one != nullptr; one = one->ai_next) {
    const int fd = BindOne(*one, addresses->ai_next != nullptr);
    if (fd >= 0) {
      sockets_.push_back(fd);
      // For port 0, a second socket would get another port.
      if (address.ends_with(":0")) break;
      continue;
    }
    why = std::strerror(errno);
    // A name may stand for IPv4 and IPv6 addresses, of which this machine may lack one kind.
    if (errno != EADDRNOTAVAIL && errno != EAFNOSUPPORT) return CannotListen(address, why);
  }
  if (sockets_.empty()) return CannotListen(address, why);
  sockaddr_storage bound{};
  socklen_t size = sizeof(bound);
  getsockname(sockets_.front(), reinterpret_cast<sockaddr*>(&bound), &size);
  port_ = PortOf(bound);
  return OkStatus();
}

bool Listener::IsLoopback() const { return std::ranges::all_of(sockets_, IsBoundToLoopback); }

void Listener::AwaitFirstBytes(Duration limit) {
  const auto seconds = static_cast<int>(limit / Seconds(1));
  for (const int socket : sockets_) setsockopt(socket, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof(seconds));
}

void Listener::Open(Actions actions) {
  actions_ = std::move(actions);
  loop_.ExpectTag();
  bell_ = Bell::kExpected;
  thread_ = std::thread([this] { Main(); });
}

void Listener::Close() {
  {
    const std::lock_guard lock(mutex_);
    is_closing_ = true;
  }
  taken_.notify_one();
  const uint64_t one = 1;
  PCHECK(wake_ < 0 || write(wake_, &one, sizeof(one)) == sizeof(one));
  if (thread_.joinable()) thread_.join();
  // Whoever connects now is refused at once, and tries another node.
  CloseSockets();
}

// ---- On the thread ----

void Listener::Main() {
  NameThread("listener");
  bool can_accept = true;
  do {
    Wait(can_accept);
    can_accept = true;
    for (const int socket : sockets_) can_accept = Accept(socket) && can_accept;
  } while (HandOver());
  if (router_.has_value()) router_->CloseWaiting();
}

void Listener::Wait(bool can_accept) {
  // `Close` ends the wait.
  std::vector<pollfd> waits{{.fd = wake_, .events = POLLIN, .revents = 0}};
  if (can_accept) {
    for (const int socket : sockets_) waits.push_back({.fd = socket, .events = POLLIN, .revents = 0});
  }
  const size_t own = waits.size();
  const bool is_routing = router_.has_value() && router_->has_waiting();
  if (is_routing) router_->AppendWaits(waits);
  poll(waits.data(), waits.size(), can_accept && !is_routing ? -1 : kNapMs);
  if (!is_routing) return;
  const std::lock_guard lock(mutex_);
  router_->OnPolled(std::span(waits).subspan(own), loop_.Now(), callers_);
}

bool Listener::Accept(int socket) {
  const std::lock_guard lock(mutex_);
  for (int looked_at = 0; callers_.size() < kAtOnce && looked_at < kLookedAtAtOnce; ++looked_at) {
    sockaddr_storage from{};
    socklen_t size = sizeof(from);
    const int fd = accept4(socket, reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      Take(socket, fd, from);
    } else if (errno == EAGAIN) {
      return true;
    } else if (!IsOfCaller(errno)) {
      trouble_ = std::strerror(errno);
      return false;
    }
  }
  return true;
}

void Listener::Take(int listener_fd, int fd, const sockaddr_storage& from) {
  std::string address = NameOf(from);
  std::string client = ClientOf(address);
  const Time now = loop_.Now();
  if (rates_.Admit(client, now)) {
    SetOn(fd, IPPROTO_TCP, TCP_NODELAY);
    Caller caller{.fd = fd, .address = std::move(address), .listener_fd = listener_fd};
    return router_.has_value() ? router_->Add(std::move(caller), now, callers_) : callers_.push_back(std::move(caller));
  }
  close(fd);
  if (now - told_too_often_ < kTellTooOftenEvery) return;
  told_too_often_ = now;
  too_often_ = std::move(client);
}

bool Listener::HandOver() {
  std::unique_lock lock(mutex_);
  if (callers_.empty() && trouble_.empty() && too_often_.empty() && !is_closing_) return true;
  bell_ = Bell::kRung;
  alarm_.Set(loop_.alarm_queue(), gpr_inf_past(GPR_CLOCK_MONOTONIC), loop_.ExpectedTag(*this));
  // When closing, the loop does not take connections before this thread has ended.
  taken_.wait(lock, [this] { return bell_ != Bell::kRung || is_closing_; });
  // Not a timed wait: a libstdc++ that was built for an old glibc measures those by the wall clock.
  lock.unlock();
  std::this_thread::sleep_for(kPause);
  lock.lock();
  return bell_ == Bell::kExpected;
}

// ---- In the loop ----

void Listener::OnEvent(bool) {
  std::vector<Caller> callers;
  std::string trouble;
  std::string too_often;
  {
    const std::lock_guard lock(mutex_);
    callers.swap(callers_);
    trouble.swap(trouble_);
    too_often.swap(too_often_);
    bell_ = is_closing_ ? Bell::kOver : Bell::kExpected;
    if (bell_ == Bell::kExpected) loop_.ExpectTag();
  }
  for (const Caller& caller : callers) actions_.on_caller(caller);
  if (!too_often.empty()) actions_.on_too_often(too_often);
  if (!trouble.empty()) actions_.on_trouble(trouble);
  taken_.notify_one();
}

}  // namespace decree::rpc
