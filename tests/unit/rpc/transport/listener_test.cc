#include "rpc/transport/listener.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/base/posix_clock.h"
#include "rpc/limits/caller_address.h"

namespace decree::rpc {
namespace {

int ConnectTo(uint16_t port, const char* from) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
  EXPECT_EQ(inet_pton(AF_INET, from, &address.sin_addr), 1);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  EXPECT_EQ(bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  return fd;
}

TEST(ListenerTest, WhoComesTooOftenIsTurnedAwayAtOnce) {
  const PosixClock clock;
  EventLoop loop(clock);
  RateLimiter rates({.per_second = 0.001, .burst = 5});
  Listener listener(loop, rates);
  ASSERT_TRUE(listener.Bind("127.0.0.1:0").ok());
  std::map<std::string, size_t> came;
  std::vector<std::string> too_often;
  listener.Open({.on_caller =
                     [&came](const Listener::Caller& caller) {
                       ++came[ClientOf(caller.address)];
                       close(caller.fd);
                     },
                 .on_too_often = [&too_often](const std::string& client) { too_often.push_back(client); },
                 .on_trouble = [](const std::string& text) { ADD_FAILURE() << text; }});
  std::vector<int> fds;
  for (int i = 0; i < 400; ++i) fds.push_back(ConnectTo(listener.port(), "127.0.0.2"));
  fds.push_back(ConnectTo(listener.port(), "127.0.0.3"));
  const Time limit = clock.Now() + Seconds(5);
  while ((came["127.0.0.3"] == 0 || too_often.empty()) && clock.Now() < limit)
    loop.Poll(clock.Now() + Milliseconds(10));
  EXPECT_EQ(came["127.0.0.2"], 5u);
  EXPECT_EQ(came["127.0.0.3"], 1u);
  EXPECT_THAT(too_often, testing::Each("127.0.0.2"));
  EXPECT_FALSE(too_often.empty());
  char byte = 0;
  for (const int fd : fds) {
    EXPECT_LE(recv(fd, &byte, 1, 0), 0);
    close(fd);
  }
  listener.Close();
  while (loop.pending() > 0 && clock.Now() < limit) loop.Poll(clock.Now() + Milliseconds(10));
}

// The loop has seen its end whatever came last, and when.
TEST(ListenerTest, EndsWhileCallersCome) {
  const PosixClock clock;
  EventLoop loop(clock);
  for (int i = 0; i < 100; ++i) {
    RateLimiter rates({});
    Listener listener(loop, rates);
    ASSERT_TRUE(listener.Bind("127.0.0.1:0").ok());
    size_t came = 0;
    listener.Open({.on_caller =
                       [&came](const Listener::Caller& caller) {
                         ++came;
                         close(caller.fd);
                       },
                   .on_trouble = [](const std::string& text) { ADD_FAILURE() << text; }});
    const int fd = ConnectTo(listener.port(), "127.0.0.1");
    // Before it was handed over, and after.
    while (i % 2 == 0 && came == 0) loop.Poll(clock.Now() + Milliseconds(10));
    listener.Close();
    const Time limit = clock.Now() + Seconds(5);
    while (loop.pending() > 0 && clock.Now() < limit) loop.Poll(clock.Now() + Milliseconds(10));
    ASSERT_EQ(loop.pending(), 0u) << i;
    close(fd);
  }
}

TEST(ListenerTest, AnAddressThatCannotBeTakenIsNamed) {
  const PosixClock clock;
  EventLoop loop(clock);
  RateLimiter rates({});
  Listener first(loop, rates);
  ASSERT_TRUE(first.Bind("127.0.0.1:0").ok());
  for (const std::string& address :
       {StrCat("127.0.0.1:", first.port()), std::string("192.0.2.1:1234"), std::string("no.such.host.invalid:1"),
        std::string("127.0.0.1"), std::string("[::1:2")}) {
    Listener second(loop, rates);
    const Status status = second.Bind(address);
    ASSERT_FALSE(status.ok()) << address;
    EXPECT_NE(status.message().find(address), std::string::npos) << status;
  }
}

}  // namespace
}  // namespace decree::rpc
