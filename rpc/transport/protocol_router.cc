#include "rpc/transport/protocol_router.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include <glog/logging.h>

#include "rpc/transport/protocol.h"

namespace decree::rpc {
namespace {

constexpr Duration kFirstBytesWithin = Seconds(10);
// A full TLS record with its header. Real ClientHellos have about 2 KiB.
constexpr size_t kPeekBytesMax = 17 << 10;

// Peeked bytes stay in the socket, so `poll` would otherwise report them again and again.
void SetReadableFrom(int fd, size_t bytes) {
  const int mark = static_cast<int>(bytes);
  setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &mark, sizeof(mark));
}

}  // namespace

bool ProtocolRouter::Route(NewConnection& connection, std::vector<NewConnection>& for_grpc) const {
  std::array<char, kPeekBytesMax> bytes;
  const auto size = static_cast<size_t>(
      std::max<ssize_t>(0, recv(connection.fd, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT)));
  const Protocol protocol = DetectProtocol({bytes.data(), size});
  if (protocol == Protocol::kUnknown && size < bytes.size()) {
    SetReadableFrom(connection.fd, size + 1);
    return false;
  }
  SetReadableFrom(connection.fd, 1);
  const bool is_https = protocol == Protocol::kTlsOther || (protocol == Protocol::kTlsBoth && !options_.prefers_grpc);
  if (protocol == Protocol::kHttp || (is_https && options_.has_tls)) {
    options_.to_http(connection, is_https);
  } else {
    for_grpc.push_back(std::move(connection));
  }
  return true;
}

void ProtocolRouter::Add(NewConnection connection, Time now, std::vector<NewConnection>& for_grpc) {
  if (!options_.serves_grpc) return options_.to_http(connection, false);
  if (Route(connection, for_grpc)) return;
  waiting_.push_back({std::move(connection), now + kFirstBytesWithin});
  if (waiting_.size() <= options_.waiting_max) return;
  NewConnection& oldest = waiting_.front().connection;
  if (!Route(oldest, for_grpc)) {
    SetReadableFrom(oldest.fd, 1);
    for_grpc.push_back(std::move(oldest));
  }
  waiting_.pop_front();
}

void ProtocolRouter::AppendWaits(std::vector<pollfd>& waits) const {
  for (const Waiting& waiting : waiting_) {
    waits.push_back({.fd = waiting.connection.fd, .events = POLLIN | POLLRDHUP, .revents = 0});
  }
}

void ProtocolRouter::OnPolled(std::span<const pollfd> waits, Time now, std::vector<NewConnection>& for_grpc) {
  CHECK_EQ(waits.size(), waiting_.size());
  for (const pollfd& wait : waits) {
    Waiting waiting = std::move(waiting_.front());
    waiting_.pop_front();
    if (wait.revents != 0 && Route(waiting.connection, for_grpc)) continue;
    if ((wait.revents & ~POLLIN) != 0 || now >= waiting.deadline) {
      close(waiting.connection.fd);
    } else {
      waiting_.push_back(std::move(waiting));
    }
  }
}

void ProtocolRouter::CloseWaiting() {
  for (const Waiting& waiting : waiting_) close(waiting.connection.fd);
  waiting_.clear();
}

}  // namespace decree::rpc
