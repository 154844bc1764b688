#include "rpc/transport/protocol.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include "rpc/transport/protocol_router.h"

namespace decree::rpc {
namespace {

// A real one. A small `record_bytes` splits it over several TLS records.
std::string ClientHelloWith(const std::vector<std::string>& protocols, int record_bytes = SSL3_RT_MAX_PLAIN_LENGTH) {
  std::string list;
  for (const std::string& name : protocols) list += static_cast<char>(name.size()) + name;
  SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  SSL* const ssl = SSL_new(context);
  SSL_set_alpn_protos(ssl, reinterpret_cast<const unsigned char*>(list.data()), static_cast<unsigned>(list.size()));
  SSL_set_max_send_fragment(ssl, record_bytes);
  BIO* const output = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), output);
  SSL_connect(ssl);
  std::string bytes(BIO_ctrl_pending(output), '\0');
  BIO_read(output, bytes.data(), static_cast<int>(bytes.size()));
  SSL_free(ssl);
  SSL_CTX_free(context);
  return bytes;
}

TEST(ProtocolTest, TellsGrpcFromHttpInClearText) {
  EXPECT_EQ(DetectProtocol("PRI * HTTP/2.0"), Protocol::kGrpc);
  for (const char* start : {"", "P", "PRI"}) EXPECT_EQ(DetectProtocol(start), Protocol::kUnknown);
  for (const char* other : {"G", "PO", "PRIVATE", "\xff"}) EXPECT_EQ(DetectProtocol(other), Protocol::kHttp);
}

TEST(ProtocolTest, ReadsTheAlpnList) {
  EXPECT_EQ(DetectProtocol(ClientHelloWith({"grpc-exp", "h2"})), Protocol::kTlsOnlyH2);
  EXPECT_EQ(DetectProtocol(ClientHelloWith({"h2", "http/1.1"})), Protocol::kTlsBoth);
  EXPECT_EQ(DetectProtocol(ClientHelloWith({"http/1.1"})), Protocol::kTlsOther);
  EXPECT_EQ(DetectProtocol(ClientHelloWith({"h2c", "xh2"})), Protocol::kTlsOther);
  EXPECT_EQ(DetectProtocol(ClientHelloWith({})), Protocol::kTlsOther);
}

TEST(ProtocolTest, WaitsForTheWholeClientHello) {
  const std::string hello = ClientHelloWith({std::string(250, 'a'), std::string(250, 'b'), "h2"}, 512);
  for (size_t size = 0; size < hello.size(); ++size)
    ASSERT_EQ(DetectProtocol(hello.substr(0, size)), Protocol::kUnknown) << size;
  EXPECT_EQ(DetectProtocol(hello), Protocol::kTlsOnlyH2);
}

TEST(ProtocolTest, ADamagedClientHelloIsNeverTakenForClearText) {
  const std::string hello = ClientHelloWith({"h2", "http/1.1"});
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string damaged = hello;
    damaged[1 + random() % (hello.size() - 1)] = static_cast<char>(random());
    EXPECT_THAT(DetectProtocol(damaged), testing::Not(testing::AnyOf(Protocol::kGrpc, Protocol::kHttp)));
  }
}

class ProtocolRouterTest : public testing::Test {
 protected:
  void TearDown() override {
    for (const int fd : open_) close(fd);
    for (const NewConnection& connection : grpc_) close(connection.fd);
  }

  ProtocolRouter MakeRouter(bool has_tls, bool prefers_grpc) {
    return ProtocolRouter({.has_tls = has_tls,
                           .prefers_grpc = prefers_grpc,
                           .waiting_max = 2,
                           .to_http = [this](const NewConnection& connection, bool is_tls) {
                             http_.push_back((is_tls ? "https " : "http ") + connection.address);
                             open_.push_back(connection.fd);
                           }});
  }
  // Returns the client's end.
  int Connect(ProtocolRouter& router, const std::string& name, const std::string& bytes) {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    Send(ends[0], bytes);
    open_.push_back(ends[0]);
    router.Add({.fd = ends[1], .address = name, .listener_fd = -1}, Time(), grpc_);
    return ends[0];
  }
  static void Send(int fd, const std::string& bytes) {
    EXPECT_EQ(write(fd, bytes.data(), bytes.size()), std::ssize(bytes));
  }
  void Poll(ProtocolRouter& router, Duration elapsed = Duration::zero()) {
    std::vector<pollfd> waits;
    router.AppendWaits(waits);
    poll(waits.data(), waits.size(), 0);
    router.OnPolled(waits, Time() + elapsed, grpc_);
  }
  std::vector<std::string> GrpcNames() const {
    std::vector<std::string> names(grpc_.size());
    std::ranges::transform(grpc_, names.begin(), &NewConnection::address);
    return names;
  }

  std::vector<int> open_;
  std::vector<NewConnection> grpc_;
  std::vector<std::string> http_;
};

TEST_F(ProtocolRouterTest, RoutesByTheFirstBytes) {
  ProtocolRouter router = MakeRouter(true, false);
  Connect(router, "grpc", "PRI * HTTP/2.0");
  Connect(router, "grpcs", ClientHelloWith({"h2"}));
  Connect(router, "curl", "GET / HTTP/1.1");
  Connect(router, "browser", ClientHelloWith({"h2", "http/1.1"}));
  EXPECT_THAT(GrpcNames(), testing::ElementsAre("grpc", "grpcs"));
  EXPECT_THAT(http_, testing::ElementsAre("http curl", "https browser"));
}

TEST_F(ProtocolRouterTest, MayPreferGrpc) {
  ProtocolRouter router = MakeRouter(true, true);
  Connect(router, "proxy", ClientHelloWith({"h2", "http/1.1"}));
  Connect(router, "prometheus", ClientHelloWith({"http/1.1"}));
  EXPECT_THAT(GrpcNames(), testing::ElementsAre("proxy"));
  EXPECT_THAT(http_, testing::ElementsAre("https prometheus"));
}

TEST_F(ProtocolRouterTest, WaitsForAClientHelloInPiecesAndLeavesItUnread) {
  ProtocolRouter router = MakeRouter(true, false);
  const std::string hello = ClientHelloWith({"h2"});
  const int client = Connect(router, "slow", hello.substr(0, 40));
  Poll(router);
  EXPECT_TRUE(router.has_waiting());
  Send(client, hello.substr(40));
  Poll(router);
  ASSERT_THAT(GrpcNames(), testing::ElementsAre("slow"));
  std::string received(hello.size(), '\0');
  EXPECT_EQ(read(grpc_[0].fd, received.data(), received.size()), std::ssize(hello));
  EXPECT_EQ(received, hello);
}

TEST_F(ProtocolRouterTest, BoundsTheSilentConnections) {
  ProtocolRouter router = MakeRouter(false, false);
  Connect(router, "oldest", "");
  const int silent = Connect(router, "silent", "");
  shutdown(Connect(router, "gone", "P"), SHUT_RDWR);
  EXPECT_THAT(GrpcNames(), testing::ElementsAre("oldest"));
  Poll(router, Seconds(9));
  std::vector<pollfd> waits;
  router.AppendWaits(waits);
  EXPECT_EQ(waits.size(), 1U);
  Poll(router, Seconds(10));
  char byte = 0;
  EXPECT_EQ(recv(silent, &byte, 1, MSG_DONTWAIT), 0);
}

}  // namespace
}  // namespace decree::rpc
