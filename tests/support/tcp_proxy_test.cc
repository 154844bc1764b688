#include "tests/support/tcp_proxy.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <cstring>
#include <future>
#include <optional>
#include <string>

#include <glog/logging.h>
#include <gtest/gtest.h>

#include "tests/support/loopback.h"

namespace decree::check {
namespace {

// A socket on loopback that waits ten seconds at most.
class Socket {
 public:
  explicit Socket(int number) : number_(number) {
    PCHECK(number_ >= 0);
    const timeval limit{.tv_sec = 10, .tv_usec = 0};
    PCHECK(setsockopt(number_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0);
  }
  ~Socket() { close(number_); }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  int number() const { return number_; }
  void Send(const std::string& bytes) const {
    PCHECK(send(number_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size()));
  }
  // What comes next; nothing at the end, or if nothing comes in time.
  std::string Receive() const {
    char buffer[100];
    const ssize_t size = recv(number_, buffer, sizeof(buffer), 0);
    return std::string(buffer, size > 0 ? static_cast<size_t>(size) : 0);
  }

 private:
  const int number_;
};

class TcpProxyTest : public testing::Test {
 protected:
  TcpProxyTest() : target_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = Loopback(0);
    socklen_t size = sizeof(address);
    PCHECK(bind(target_.number(), reinterpret_cast<sockaddr*>(&address), size) == 0);
    PCHECK(listen(target_.number(), 10) == 0);
    PCHECK(getsockname(target_.number(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
  }

  static int Connect(const TcpProxy& proxy) {
    const int number = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_in address = Loopback(proxy.port());
    PCHECK(connect(number, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    return number;
  }
  // The next connection that the proxy makes.
  int Accept() const { return accept4(target_.number(), nullptr, nullptr, SOCK_CLOEXEC); }

  const Socket target_;
  uint16_t port_ = 0;
};

TEST_F(TcpProxyTest, AsksWhoItIsOnlyWhereALinkIsCut) {
  std::atomic<int> asked{0};
  TcpProxy proxy([&](const Ports&) {
    ++asked;
    return 1;
  });
  proxy.LeadTo(port_);
  const Socket near(Connect(proxy));
  const Socket far(Accept());
  near.Send("a");
  EXPECT_EQ(far.Receive(), "a");
  EXPECT_EQ(asked, 0);
  proxy.HoldFrom(1 << 2);
  near.Send("b");
  EXPECT_EQ(far.Receive(), "b") << "another's link is cut";
  EXPECT_EQ(asked, 1);
}

TEST_F(TcpProxyTest, IdentifiesConnectionsAheadOfACut) {
  std::atomic<int> asked{0};
  TcpProxy proxy([&](const Ports&) {
    ++asked;
    return 1;
  });
  proxy.LeadTo(port_);
  const Socket near(Connect(proxy));
  const Socket far(Accept());
  proxy.IdentifyConnections();
  EXPECT_EQ(asked, 1);
  proxy.HoldFrom(1 << 2);
  near.Send("a");
  EXPECT_EQ(far.Receive(), "a");
  EXPECT_EQ(asked, 1);
}

TEST_F(TcpProxyTest, AnAnswerThatTakesLongHoldsUpNoOtherConnection) {
  std::promise<void> asked;
  std::promise<void> release;
  std::atomic<bool> is_first{true};
  TcpProxy proxy([&](const Ports&) {
    if (is_first.exchange(false)) {
      asked.set_value();
      release.get_future().wait();
    }
    return 1;
  });
  proxy.LeadTo(port_);
  proxy.HoldFrom(1 << 2);
  {
    const Socket near(Connect(proxy));
    { const Socket far(Accept()); }
    EXPECT_EQ(near.Receive(), "") << "the target has ended it";
    asked.get_future().wait();
  }
  const Socket near(Connect(proxy));
  near.Send("a");
  const Socket far(Accept());
  EXPECT_EQ(far.Receive(), "a");
  release.set_value();
}

}  // namespace
}  // namespace decree::check
