#pragma once
// One outgoing stream to a peer: opens it, greets, keeps it open, sends what gathers, and hands on what the peer
// replies.
//
//   waiting ──timer──► greeting ──peer's hello──► open ──any failure──► ending ──► waiting
//
// At most one write is under way; the messages that come meanwhile make the next frame. While the
// stream is not open, or more has gathered than the bound, messages are dropped: the core repeats
// what matters. A write or a greeting that takes too long ends the stream, so that a connection whose
// other end has silently gone is given up.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "decree/v1/peer.pb.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/replica.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/renewing_channel.h"
#include "rpc/loop/event_loop.h"
#include "rpc/peer/peer_hello.h"

namespace decree::rpc {

struct PeerLinkOptions {
  // The pause between attempts, doubled after each failure. It stays well below an election timeout.
  Duration reopen_min = Milliseconds(50);
  Duration reopen_max = Milliseconds(250);
  // The time limit for connecting and greeting, and for a write in addition to the time that its bytes need.
  Duration patience = Milliseconds(1000);
  uint64_t slow_bytes_per_second = 256 << 10;
  // The most bytes that may wait to be sent, including those being written, and the most in one write.
  size_t queue_bytes_max = 16 << 20;
  size_t frame_bytes_max = 4 << 20;
  // Log a warning if the stream is down for longer. A restart takes less.
  Duration warn_after = Seconds(10);
  Credentials credentials = nullptr;
};

// Callbacks, which run in the loop. Without them the peer may send nothing.
struct PeerLinkListener {
  std::function<void(v1::PeerReply&)> on_reply = {};
  // An open stream has broken. What was sent may or may not have arrived.
  std::function<void()> on_broken = {};
};

class PeerLink {
 public:
  // What the peer is told, and checked against. The identity must outlive the link.
  struct Ends {
    const PeerIdentity& own;
    const paxos::NodeId peer;
    const v1::StreamKind kind;
  };

  PeerLink(EventLoop& loop, Ends ends, const PeerLinkOptions& options, PeerLinkListener listener = {});

  // Where the peer is to be looked for from now on, one address after the other. An open stream stays.
  void Reach(std::vector<std::string> addresses);
  // Begins to connect. `replica` is asked for the configuration when the peer has greeted.
  void Open(const paxos::Replica& replica);
  // Sends the element. False if it was dropped, because the stream is not open or too much waits to be sent.
  bool Send(const grpc::Slice& element);
  // Closes the stream for good. Its last events come later.
  void Close();

  bool is_open() const { return state_ == State::kOpen; }
  // How often an open stream has broken.
  uint64_t breaks() const { return breaks_; }
  // It was closed, and no event comes any more.
  bool is_closed() const { return state_ == State::kClosed; }
  // Why the peer will never hear this process again; nothing if it may.
  const std::optional<paxos::Rejection>& refusal() const { return refusal_; }
  // Why the stream is not open, for the operator; empty if it is open, or was not tried yet.
  std::string Problem() const;

 private:
  enum class State { kWaiting, kGreeting, kOpen, kEnding, kClosed };
  using Channel = RenewingChannel<grpc::TemplatedGenericStub<grpc::ByteBuffer, v1::PeerReply>>;
  using Stream = grpc::ClientAsyncReaderWriter<grpc::ByteBuffer, v1::PeerReply>;

  void Start();
  void ChooseAddress();
  void MakeChannel();
  void OnStarted(bool ok);
  void OnWritten(bool ok);
  void OnRead(bool ok);
  void OnFinished(bool ok);
  void OnTooSlow();

  void OnHello();
  void OnReply();
  void Write();
  // Ends a stream after a failure: waits for its pending operations, then takes the status.
  void End();
  void LogEnd(const grpc::Status& status);
  void* Tag(Event& event);

  EventLoop& loop_;
  const Ends ends_;
  const PeerLinkOptions options_;
  const PeerLinkListener listener_;
  const std::string name_;  // for logs
  const bool is_logged_;    // false for forwarded writes, because the other streams already report an unreachable peer
  const paxos::Replica* replica_ = nullptr;

  std::vector<std::string> addresses_;
  std::string address_;             // that is being tried, or was last
  std::optional<Channel> channel_;  // to that address

  State state_ = State::kWaiting;
  bool is_closing_ = false;
  bool is_writing_ = false;
  int under_way_ = 0;  // pending operations of this stream
  Duration reopen_;
  Timer reopen_timer_;
  Timer patience_timer_;

  std::unique_ptr<grpc::ClientContext> context_;
  std::unique_ptr<Stream> stream_;
  v1::PeerReply reply_;  // the peer's latest reply
  grpc::Status status_;
  grpc::Status fault_;  // why this side ended the stream

  std::vector<grpc::Slice> gathered_;
  size_t writing_bytes_ = 0;
  size_t unsent_bytes_ = 0;                     // in both queues
  Time lost_at_;                                // since when the stream has been down
  std::map<std::string, std::string> reasons_;  // by address: why there was no stream last, as logged
  bool has_warned_ = false;
  uint64_t breaks_ = 0;
  std::optional<paxos::Rejection> refusal_;

  MemberEvent<PeerLink, &PeerLink::OnStarted> started_{this};
  MemberEvent<PeerLink, &PeerLink::OnWritten> written_{this};
  MemberEvent<PeerLink, &PeerLink::OnRead> read_{this};
  MemberEvent<PeerLink, &PeerLink::OnFinished> finished_{this};
};

}  // namespace decree::rpc
