#pragma once
// The listening sockets of a port, and the thread that waits at them.
//
// New connections are handed to the loop a few at a time, with a pause in between, and the others wait in the kernel: a
// connection costs gRPC a fifth of a millisecond, and a flood of them must not keep the loop from its other work. A
// client that connects too often is turned away at once, so that nobody has to wait behind it in the kernel.

#include <sys/socket.h>

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <grpcpp/alarm.h>

#include "paxos/base/status.h"
#include "rpc/limits/rate_limiter.h"
#include "rpc/loop/event_loop.h"
#include "rpc/transport/protocol_router.h"

namespace decree::rpc {

class Listener final : private Event {
 public:
  using Caller = NewConnection;
  struct Actions {
    std::function<void(const Caller&)> on_caller;
    // This client connects too often, and its connections are closed. Called about once a second while that lasts.
    std::function<void(const std::string& client)> on_too_often;
    // No connection can be accepted at the moment, as `text` explains. The listener keeps trying.
    std::function<void(const std::string& text)> on_trouble;
  };

  // `rates` decides who connects too often, and must outlive this object.
  Listener(EventLoop& loop, RateLimiter& rates) : loop_(loop), rates_(rates) {}
  // The listener must be closed, or never have been opened.
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Binds all addresses that HOST:PORT stands for. From now on connections wait in the kernel.
  Status Bind(const std::string& address);
  // The port that was bound, chosen by the system if `Bind` was asked for port 0.
  uint16_t port() const { return port_; }
  // Whether only this machine can connect.
  bool IsLoopback() const;
  // Makes the kernel hold each new connection back until its first bytes arrive, or for about this long.
  void AwaitFirstBytes(Duration limit);
  // From `Open` on, only gRPC connections reach the loop; the listener's thread passes the others to an HTTP server.
  void RouteByProtocol(ProtocolRouter::Options options) { router_.emplace(std::move(options)); }
  // Begins to accept connections.
  void Open(Actions actions);
  // Stops accepting, and lets the address go. The loop must still see the listener's last event.
  void Close();

 private:
  void CloseSockets();
  void Main();
  // Waits for new connections, if they can be accepted, and for the first bytes of those that the router holds.
  void Wait(bool can_accept);
  // Accepts the connections that wait at the socket. False if none can be accepted at the moment.
  bool Accept(int socket);
  // Keeps a new connection for the loop, or turns it away.
  void Take(int listener_fd, int fd, const sockaddr_storage& from);
  // Waits until the loop has taken the connections. False if that was the last time.
  bool HandOver();
  void OnEvent(bool ok) override;

  EventLoop& loop_;
  RateLimiter& rates_;
  std::vector<int> sockets_;
  int wake_ = -1;
  uint16_t port_ = 0;
  Actions actions_;
  std::optional<ProtocolRouter> router_;

  std::mutex mutex_;
  std::condition_variable taken_;
  std::vector<Caller> callers_;  // to be handed over
  std::string trouble_;
  std::string too_often_;  // a client that connected too often, for the loop to be told
  Time told_too_often_;    // when the loop was last told
  bool is_closing_ = false;
  // The state of the event that hands connections over: the loop expects it, it was triggered, or it will not come
  // again.
  enum class Bell { kExpected, kRung, kOver };
  Bell bell_ = Bell::kOver;
  grpc::Alarm alarm_;
  std::thread thread_;
};

}  // namespace decree::rpc
