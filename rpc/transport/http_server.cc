#include "rpc/transport/http_server.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <list>
#include <map>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>

#include "paxos/base/thread_name.h"
#include "rpc/common/x509.h"

namespace decree::rpc {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;
// The concrete executor compiles much faster than the default, which erases the type.
using Socket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

constexpr std::chrono::seconds kFirstRequestWithin(10);  // including the TLS handshake
constexpr std::chrono::seconds kNextRequestWithin(120);  // longer than usual scrape intervals
constexpr std::chrono::seconds kResponseWithin(30);
constexpr std::chrono::seconds kLingerFor(1);
// Browsers send the cookies of every application on the same host.
constexpr uint32_t kHeaderBytesMax = 32 << 10;
// The largest request, in base64.
constexpr size_t kBodyBytesMax = 3 << 20;
// For the bodies and responses of all connections together.
constexpr size_t kBufferedBytesMax = 64 << 20;
constexpr std::chrono::seconds kCheckClientEvery(1);
constexpr unsigned kHttp11 = 11;

constexpr char kContentPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; frame-ancestors "
    "'none'";

// The same rules as gRPC's on this port. Throws if OpenSSL rejects a file.
// A client is asked for a certificate only if the handshake verifies it.
std::unique_ptr<asio::ssl::context> MakeTlsContext(const std::string& cert, const std::string& key,
                                                   const std::string& authorities) {
  auto context = std::make_unique<asio::ssl::context>(asio::ssl::context::tls_server);
  SSL_CTX* const native = context->native_handle();
  SSL_CTX_set_min_proto_version(native, TLS1_2_VERSION);
  // Like gRPC's, the ciphers for TLS 1.2 have forward secrecy and authenticated encryption.
  SSL_CTX_set_cipher_list(native, "ECDHE+AESGCM:ECDHE+CHACHA20");
  // A resumed session would skip the check of the client's certificate.
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(native, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(native, 0);
  context->use_certificate_chain(asio::buffer(cert));
  context->use_private_key(asio::buffer(key), asio::ssl::context::pem);
  if (authorities.empty()) return context;
  context->add_certificate_authority(asio::buffer(authorities));
  X509_STORE_set_flags(SSL_CTX_get_cert_store(native), X509_V_FLAG_PARTIAL_CHAIN);
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert);
  return context;
}

asio::ip::tcp FamilyOf(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size);
  return address.ss_family == AF_INET6 ? asio::ip::tcp::v6() : asio::ip::tcp::v4();
}

}  // namespace

// Except for the atomics, only the server's thread uses this while it runs.
struct HttpServer::State {
  explicit State(size_t files_max)
      : arriving_max(std::min<size_t>(files_max / 3, 128)), sessions_max(files_max - arriving_max) {}

  void Open(Socket socket, std::string address, std::string client, Mode mode);
  // Closes the connections with the largest buffers until all fit.
  void LimitBuffers(const Session& spared);
  void EvictOne();

  const size_t arriving_max;
  const size_t sessions_max;
  std::atomic<size_t> arriving{0};      // adopted, but not yet seen by the thread
  std::atomic<bool> is_stalled{false};  // new connections are closed without a wait
  asio::io_context io{1};
  HttpHandler handler;
  HttpApi* api = nullptr;
  size_t buffered_bytes = 0;
  std::unique_ptr<asio::ssl::context> tls;
  std::list<std::shared_ptr<Session>> sessions;  // the least recently used first
  std::thread thread;
};

// One connection. Each pending operation holds a reference to it.
class HttpServer::Session : public std::enable_shared_from_this<Session> {
 public:
  Session(State& server, Socket socket, std::string address, std::string client, Mode mode)
      : server_(server),
        address_(std::move(address)),
        client_(std::move(client)),
        mode_(mode),
        socket_(std::move(socket)),
        deadline_(server.io) {}

  const std::string& client() const { return client_; }
  size_t buffered_bytes() const { return buffered_bytes_; }

  void Begin() {
    place_ = server_.sessions.insert(server_.sessions.end(), shared_from_this());
    CloseAfter(kFirstRequestWithin);
    if (mode_ != Mode::kTls) return Read();
    if (server_.tls == nullptr) return Close();
    tls_.emplace(socket_, *server_.tls);
    tls_->async_handshake(asio::ssl::stream_base::server, Then(&Session::OnHandshake));
  }

  void Close() {
    if (!socket_.is_open()) return;
    error_code ignored;
    static_cast<void>(socket_.close(ignored));
    deadline_.cancel();
    SetBuffered(0);
    if (exchange_ != nullptr) std::exchange(exchange_, nullptr)->Cancel();
    server_.sessions.erase(place_);
  }

 private:
  // A completion handler that calls a member function, unless the session was closed meanwhile.
  struct Continuation {
    void operator()(const error_code& error, size_t /*bytes*/ = 0) const {
      if (self->socket_.is_open()) (self.get()->*step)(error);
    }

    std::shared_ptr<Session> self;
    void (Session::*step)(const error_code&);
  };
  Continuation Then(void (Session::*step)(const error_code&)) { return {shared_from_this(), step}; }

  void CloseAfter(std::chrono::seconds limit) {
    deadline_.expires_after(limit);
    deadline_.async_wait(Then(&Session::OnDeadline));
  }
  void OnDeadline(const error_code& /*error*/) {
    if (deadline_.expiry() > std::chrono::steady_clock::now()) return;
    // A watch or a lock may stay quiet for as long as its client is connected.
    pollfd hangup{.fd = socket_.native_handle(), .events = POLLRDHUP};
    awaits_part_&& poll(&hangup, 1, 0) <= 0 ? CloseAfter(kCheckClientEvery) : Close();
  }

  void SetBuffered(size_t bytes) {
    server_.buffered_bytes += bytes - std::exchange(buffered_bytes_, bytes);
    if (bytes > 0) server_.LimitBuffers(*this);
  }

  void OnHandshake(const error_code& error) {
    if (!error) return Read();
    LOG_EVERY_T(WARNING, 10) << "an HTTPS handshake failed: from=" << client_ << " reason=\"" << error.message() << '"';
    Linger({});
  }

  void Read() {
    parser_.emplace();
    parser_->header_limit(kHeaderBytesMax);
    parser_->body_limit(kBodyBytesMax);
    if (tls_.has_value()) return http::async_read_header(*tls_, buffer_, *parser_, Then(&Session::OnRequest));
    http::async_read_header(socket_, buffer_, *parser_, Then(&Session::OnRequest));
  }

  void OnRequest(const error_code& error) {
    const bool is_malformed = error.category() == make_error_code(http::error::bad_method).category() &&
                              error != http::error::end_of_stream && error != http::error::partial_message;
    if (error && !is_malformed) return Close();
    server_.sessions.splice(server_.sessions.end(), server_.sessions, place_);
    CloseAfter(kResponseWithin);
    const auto& request = parser_->get();
    is_head_ = !error && request.method() == http::verb::head;
    // Nothing can follow a body that is not read.
    keeps_alive_ = !error && parser_->is_done() && request.version() == kHttp11 && request.keep_alive() &&
                   mode_ != Mode::kRejectClearText;
    if (error == http::error::header_limit) return Write({431, "the request's headers exceed 32 KiB\n"});
    if (error == http::error::body_limit) return Write({413, "the request's body exceeds 3 MiB\n"});
    if (error) return Write({400, "the request is not valid HTTP/1.1\n"});
    if (mode_ == Mode::kRejectClearText) return Write({400, "this port requires TLS; use https://\n"});
    const std::string target(request.target());
    const std::string path = target.substr(0, target.find('?'));
    if (server_.api != nullptr && server_.api->Serves(path)) {
      if (mode_ == Mode::kMonitoringOnly) return Write({404, "etcd's API is served at the client port only\n"});
      return parser_->is_done() ? BeginExchange(path) : AskForBody();
    }
    if (request.method() != http::verb::get && !is_head_)
      return Write({405,
                    "only GET and HEAD are allowed here; to read and write keys, POST JSON to /v3/kv/range or "
                    "/v3/kv/put at the client port\n"});
    server_.handler(path, [self = shared_from_this()](HttpResponse response) {
      asio::post(self->server_.io, [self, response = std::move(response)] {
        if (self->socket_.is_open()) self->Write(response);
      });
    });
  }

  void AskForBody() {
    if (!boost::beast::iequals(parser_->get()[http::field::expect], "100-continue")) return ReadBody({});
    Send("HTTP/1.1 100 Continue\r\n\r\n", &Session::ReadBody);
  }

  void ReadBody(const error_code& error) {
    SetBuffered(parser_->get().body().capacity());
    if (error || parser_->is_done()) return OnRequest(error);
    buffer_.reserve(std::min<size_t>(buffered_bytes_, kHeaderBytesMax));
    if (tls_.has_value()) return http::async_read_some(*tls_, buffer_, *parser_, Then(&Session::ReadBody));
    http::async_read_some(socket_, buffer_, *parser_, Then(&Session::ReadBody));
  }

  void BeginExchange(const std::string& path) {
    http::request<http::string_body> message = parser_->release();
    is_chunked_ = message.version() == kHttp11;
    is_streaming_ = false;
    const HttpRequest request{
        .path = path,
        .body = std::move(message.body()),
        .caller = address_,
        .user = tls_.has_value() ? HolderOf(SSL_get0_peer_certificate(tls_->native_handle())).user : "",
        .authorization = std::string(message[http::field::authorization]),
        .is_post = message.method() == http::verb::post,
        .is_cross_site = message.count(http::field::origin) > 0,
        .requires_leader = message["Grpc-Metadata-Hasleader"] == "true",
        .read_mode = std::string(message["Grpc-Metadata-Decree-Read"])};
    // Lets the kernel notice a client that has lost power during a quiet stream.
    error_code ignored;
    static_cast<void>(socket_.set_option(asio::socket_base::keep_alive(true), ignored));
    AwaitPart();
    exchange_ =
        server_.api->Begin(request, [&io = server_.io, weak = weak_from_this()](std::function<HttpPart()> render) {
          asio::post(io, [weak, render = std::move(render)] {
            if (const auto self = weak.lock(); self != nullptr && self->socket_.is_open()) self->OnPart(render());
          });
        });
  }

  void AwaitPart() {
    awaits_part_ = true;
    CloseAfter(kCheckClientEvery);
  }

  void OnPart(HttpPart part) {
    constexpr char kJson[] = "application/json";
    awaits_part_ = false;
    CloseAfter(kResponseWithin);
    if (part.is_last) exchange_ = nullptr;
    if (part.is_last && !is_streaming_) return Write({part.status, std::move(part.body), kJson});
    std::string bytes = std::exchange(is_streaming_, true) ? "" : RenderHeader(part.status, kJson, std::nullopt);
    if (!is_chunked_) return Send(bytes + part.body, &Session::OnWritten);
    if (!part.body.empty()) bytes += boost::beast::buffers_to_string(http::make_chunk(asio::buffer(part.body)));
    if (part.is_last) bytes += boost::beast::buffers_to_string(http::make_chunk_last());
    Send(std::move(bytes), &Session::OnWritten);
  }

  std::string RenderHeader(unsigned status, const char* content_type, std::optional<size_t> length) const {
    http::response<http::empty_body> response;
    response.result(status);
    response.keep_alive(keeps_alive_);
    response.set(http::field::content_type, content_type);
    response.set(http::field::cache_control, "no-store");
    if (status == 405) response.set(http::field::allow, "GET, HEAD");
    response.set("Content-Security-Policy", kContentPolicy);
    response.set("X-Content-Type-Options", "nosniff");
    length.has_value() ? response.content_length(*length) : response.chunked(is_chunked_);
    std::ostringstream text;
    text << response.base();
    return text.str();
  }

  void Write(const HttpResponse& response) {
    std::string bytes = RenderHeader(response.status, response.content_type, response.body.size());
    if (!is_head_) bytes += response.body;
    Send(std::move(bytes), &Session::OnWritten);
  }

  void Send(std::string bytes, void (Session::*then)(const error_code&)) {
    outgoing_ = std::move(bytes);
    SetBuffered(outgoing_.size());
    if (tls_.has_value()) return asio::async_write(*tls_, asio::buffer(outgoing_), Then(then));
    asio::async_write(socket_, asio::buffer(outgoing_), Then(then));
  }

  void OnWritten(const error_code& error) {
    std::string().swap(outgoing_);
    SetBuffered(0);
    if (error) return Close();
    if (exchange_ != nullptr) {
      AwaitPart();
      return exchange_->Continue();
    }
    if (keeps_alive_) {
      CloseAfter(kNextRequestWithin);
      return Read();
    }
    CloseAfter(kLingerFor);
    tls_.has_value() ? tls_->async_shutdown(Then(&Session::Linger)) : Linger({});
  }

  // Closing a socket with unread bytes resets it, and the client may then lose the response or the TLS alert.
  void Linger(const error_code& /*error*/) {
    CloseAfter(kLingerFor);
    error_code error;
    static_cast<void>(socket_.shutdown(Socket::shutdown_send, error));
    Discard(error);
  }
  void Discard(const error_code& error) {
    if (error) return Close();
    buffer_.clear();
    socket_.async_read_some(buffer_.prepare(kHeaderBytesMax), Then(&Session::Discard));
  }

  State& server_;
  const std::string address_;
  const std::string client_;
  const Mode mode_;
  std::list<std::shared_ptr<Session>>::iterator place_;  // valid while the socket is open
  Socket socket_;
  std::optional<asio::ssl::stream<Socket&>> tls_;
  asio::steady_timer deadline_;
  boost::beast::flat_buffer buffer_{size_t{2} * kHeaderBytesMax};
  std::optional<http::request_parser<http::string_body>> parser_;
  std::string outgoing_;
  size_t buffered_bytes_ = 0;
  std::shared_ptr<HttpExchange> exchange_;  // until its last part
  bool awaits_part_ = false;
  bool is_streaming_ = false;
  bool is_chunked_ = false;
  bool is_head_ = false;
  bool keeps_alive_ = false;
};

void HttpServer::State::LimitBuffers(const Session& spared) {
  while (buffered_bytes > std::max(kBufferedBytesMax, spared.buffered_bytes())) {
    const std::shared_ptr<Session> victim = *std::ranges::max_element(
        sessions, {}, [&](const auto& session) { return session.get() == &spared ? 0 : session->buffered_bytes(); });
    victim->Close();
  }
}

void HttpServer::State::Open(Socket socket, std::string address, std::string client, Mode mode) {
  if (sessions.size() >= sessions_max) EvictOne();
  std::make_shared<Session>(*this, std::move(socket), std::move(address), std::move(client), mode)->Begin();
}

void HttpServer::State::EvictOne() {
  std::map<std::string, size_t> counts;
  for (const auto& session : sessions) ++counts[session->client()];
  // Among equals, the first.
  const std::shared_ptr<Session> victim =
      *std::ranges::max_element(sessions, {}, [&](const auto& session) { return counts[session->client()]; });
  victim->Close();
}

HttpServer::HttpServer(size_t files_max) : state_(std::make_unique<State>(files_max)) {}

HttpServer::~HttpServer() { Stop(); }

void HttpServer::SetCertificates(std::string cert, std::string key, std::string authorities) {
  asio::post(state_->io, [this, cert = std::move(cert), key = std::move(key), authorities = std::move(authorities)] {
    try {
      state_->tls = MakeTlsContext(cert, key, authorities);
    } catch (const boost::system::system_error& error) {
      LOG(ERROR) << "HTTPS cannot use the client port's certificates: " << error.what();
    }
  });
}

void HttpServer::Start(HttpHandler handler, HttpApi* api) {
  state_->api = api;
  state_->handler = std::move(handler);
  state_->thread = std::thread([this] {
    NameThread("http");
    const auto keep_running = asio::make_work_guard(state_->io);
    state_->io.run();
  });
}

void HttpServer::Adopt(int fd, std::string address, std::string client, Mode mode) {
  Socket socket(state_->io);
  error_code error;
  static_cast<void>(socket.assign(FamilyOf(fd), fd, error));
  if (error) {
    close(fd);
    return;
  }
  // Waiting slows the listener down to this thread's pace. New connections queue in the kernel meanwhile.
  constexpr int kWaitsMax = 100;
  for (int waits = 0; state_->arriving >= state_->arriving_max; ++waits) {
    if (waits == kWaitsMax) state_->is_stalled = true;
    if (state_->is_stalled) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  ++state_->arriving;
  asio::post(state_->io, [this, socket = std::move(socket), address = std::move(address), client = std::move(client),
                          mode]() mutable {
    state_->Open(std::move(socket), std::move(address), std::move(client), mode);
    --state_->arriving;
    state_->is_stalled = false;
  });
}

void HttpServer::Stop() {
  if (!state_->thread.joinable()) return;
  state_->io.stop();
  state_->thread.join();
  while (!state_->sessions.empty()) std::shared_ptr(state_->sessions.front())->Close();
}

}  // namespace decree::rpc
