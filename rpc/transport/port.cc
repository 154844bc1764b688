#include "rpc/transport/port.h"

#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <limits>
#include <utility>

#include <glog/logging.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/server_credentials.h>

#include "paxos/base/rare_case.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/limits/caller_address.h"
#include "rpc/transport/shared_queue.h"

namespace decree::rpc {
namespace {

// How long a new connection may take for the handshakes of TLS and HTTP/2.
constexpr int kHandshakeMs = 10'000;
// The first byte of a ClientHello (RFC 8446, section 5.1).
constexpr char kTlsHandshakeRecord = 22;

// How much of a message a client may send before the node reads it. A thousand messages may be waiting, but pipelines
// are slower with a smaller window. This is HTTP/2's default, so clients that ignore the settings keep to it too.
constexpr int kWindowBytes = 65'535;

// The limit on a call's headers that clients are told, in HTTP/2's measure, which adds 32 bytes to each field. gRPC's
// own clients send less than 1 KiB, and there may be a token. gRPC tells a call that has more, and ends the connection.
constexpr int kHeadersBytes = 4 << 10;

// Room for requests that are being read or wait to be admitted; what they take is part of gRPC's quota. A connection
// may have a few large unary ones, which arrive one after the other anyway.
constexpr Budget::Limits kRequestLimits{.bytes_max = 72 << 20,
                                        .share = 4 << 20,
                                        .least = 64 << 10,
                                        .turn_bytes = std::numeric_limits<size_t>::max(),
                                        .turn_time = Duration::max(),
                                        .fault = "not sent the rest of its requests"};

// A flood of calls counts as this many connections.
constexpr double kFloodCost = 64;

}  // namespace

Port::Port(EventLoop& loop, Budget& answers, Options options)
    : loop_(loop),
      options_(std::move(options)),
      rates_(options_.rates),
      listener_(loop, rates_),
      connections_(options_.connections),
      requests_(loop, kRequestLimits),
      callers_(
          {.answers = answers, .requests = requests_}, options_.calls,
          {.disconnect = [this](const std::string& caller) { connections_.Reset(caller); },
           .use_of = [this](const std::string& caller) { return connections_.UseOf(caller); },
           .on_flood = [this](const std::string& client) { rates_.Charge(client, kFloodCost, loop_.RoughlyNow()); },
           .drop_unread = [this] { connections_.Reset(Connections::Which::kUnread, loop_.RoughlyNow()); },
           .note = [this](const std::string& problem) { Note(StrCat(options_.address, ": ", problem)); }}),
      calls_(loop, callers_, options_.queue, options_.purpose, options_.unavailable) {}

Port::~Port() {
  if (own_queue_ == nullptr) return;
  own_queue_->Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (own_queue_->Next(&tag, &ok)) continue;
}

Status Port::Bind() {
  RETURN_IF_ERROR(listener_.Bind(options_.address));
  if (options_.tls != nullptr) listener_.AwaitFirstBytes(Milliseconds(kHandshakeMs));
  return OkStatus();
}

Status Port::Serve() {
  grpc::ServerBuilder builder;
  SetServerArguments(builder);
  builder.SetMaxReceiveMessageSize(static_cast<int>(options_.message_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, options_.calls_told);
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, kHeadersBytes);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  grpc::ResourceQuota quota;
  // gRPC decompresses a message before anybody can check the resulting size.
  for (const grpc_compression_algorithm packing : {GRPC_COMPRESS_DEFLATE, GRPC_COMPRESS_GZIP}) {
    builder.SetCompressionAlgorithmSupportStatus(packing, false);
  }
  if (options_.memory_max != 0) {
    quota.Resize(options_.memory_max);
    // The window covers what one message needs, and does not grow on a fast link. That much of a message arrives before
    // it is read, and may take twice the memory, because gRPC frees what it reads in units of 64 KiB.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kWindowBytes);
  }
  builder.SetResourceQuota(quota);
  constexpr auto kFromFd = grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD;
  if (options_.accepts_clear_text) {
    clear_text_acceptor_ =
        builder.experimental().AddExternalConnectionAcceptor(kFromFd, grpc::InsecureServerCredentials());
  }
  if (options_.tls != nullptr)
    tls_acceptor_ = builder.experimental().AddExternalConnectionAcceptor(kFromFd, options_.tls);
  builder.RegisterAsyncGenericService(&calls_.service());
  if (options_.front_threads == 0) {
    calls_.AddFront(std::make_unique<Front>(loop_));
    // gRPC insists on a queue of the server's own, which receives no events.
    own_queue_ = builder.AddCompletionQueue();
    server_ = BuildOn(loop_, builder);
  } else {
    for (size_t i = 1; i <= options_.front_threads; ++i) {
      calls_.AddFront(std::make_unique<Front>(loop_, builder.AddCompletionQueue(), StrCat("front-", i)));
    }
    server_ = builder.BuildAndStart();
  }
  if (server_ == nullptr) return absl::UnavailableError(StrCat("gRPC cannot serve at ", options_.address));
  return OkStatus();
}

std::shared_ptr<grpc::Channel> Port::InProcessChannel() {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  return server_->InProcessChannel(arguments);
}

void Port::Open() {
  calls_.Open();
  is_open_ = true;
  listener_.Open({.on_caller = [this](const Listener::Caller& caller) { OnCaller(caller); },
                  .on_too_often =
                      [this](const std::string& client) {
                        RARE_CASE("a client was turned away because it came too often");
                        Note(StrCat(client, " connects to ", options_.address, " more than ", options_.rates.per_second,
                                    " times a second, or floods it with calls, and is rejected"));
                      },
                  .on_trouble =
                      [this](const std::string& text) {
                        Note(StrCat("cannot accept connections at ", options_.address, ": ", text));
                      }});
}

void Port::StopAccepting() {
  if (std::exchange(is_open_, false)) listener_.Close();
}

void Port::StopListening() {
  is_open_ = false;
  listener_.Close();
  requests_.Close();
}

void Port::ResetBusiest() {
  const Time now = loop_.Now();
  for (const std::string& client : connections_.ResetBusiest(now)) rates_.Charge(client, kFloodCost, now);
}

void Port::OnCaller(const Listener::Caller& caller) {
  if (!is_open_) {
    close(caller.fd);
    return;
  }
  using Verdict = Connections::Verdict;
  const std::string client = ClientOf(caller.address);
  Acceptor* const acceptor = ChooseAcceptor(caller.fd);
  if (acceptor == nullptr) {
    // Not a problem in the status, because any stranger could then make the node look degraded.
    LOG_EVERY_T(WARNING, 10) << "rejected a clear-text connection at a TLS port: from=" << client
                             << " port=" << options_.address;
    close(caller.fd);
    return;
  }
  const Verdict verdict = connections_.Admit(caller.fd, caller.address, client, loop_.Now());
  if (verdict != Verdict::kAdmitted) NoteFull(verdict == Verdict::kRefused);
  if (verdict == Verdict::kRefused) {
    close(caller.fd);
    return;
  }
  Acceptor::NewConnectionParameters connection;
  connection.listener_fd = caller.listener_fd;
  connection.fd = caller.fd;
  acceptor->HandleNewConnection(&connection);
}

Port::Acceptor* Port::ChooseAcceptor(int fd) const {
  if (tls_acceptor_ == nullptr) return clear_text_acceptor_.get();
  // A caller that is still silent goes to TLS, whose handshake has a deadline.
  char first = kTlsHandshakeRecord;
  recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT);
  return (first == kTlsHandshakeRecord ? tls_acceptor_ : clear_text_acceptor_).get();
}

void Port::NoteFull(bool is_refused) {
  Note(StrCat("the connection limit at ", options_.address, " is reached, ", options_.connections.all, " in total or ",
              options_.connections.of_a_client, " from one address: ",
              is_refused ? "all are in use, so new ones are rejected" : "closing idle connections to admit new ones"));
}

Port::Usage Port::CountUsage() {
  return {.connections = connections_.Count(loop_.Now()),
          .connections_max = options_.connections.all,
          .calls = callers_.calls(),
          .calls_max = callers_.calls_max(),
          .streams = callers_.streams(),
          .streams_max = options_.calls.streams,
          .calls_waiting = calls_.waiting()};
}

void Port::Note(const std::string& problem) { LOG_IF(WARNING, problems_.Note(problem, loop_.Now())) << problem; }

}  // namespace decree::rpc
