#include "rpc/peer/peer_link.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include <glog/logging.h>
#include <grpcpp/channel.h>

#include "rpc/common/channel_arguments.h"
#include "rpc/common/grpc_status.h"
#include "rpc/common/printable.h"
#include "rpc/peer/peer_frame.h"

namespace decree::rpc {
namespace {

const char* NameOf(v1::StreamKind kind) {
  switch (kind) {
    case v1::STREAM_KIND_CONTROL:
      return "control";
    case v1::STREAM_KIND_BULK:
      return "bulk";
    default:
      return "forward";
  }
}

std::string NameOf(const PeerLink::Ends& ends) {
  return StrCat("n", ends.own.self.node.value(), " > n", ends.peer.value(), " ", NameOf(ends.kind));
}

// Whether the failure may pass by itself, like those of a peer that starts or stops. Others need the operator.
bool MayPass(const grpc::Status& status) {
  switch (status.error_code()) {
    case grpc::StatusCode::OK:
    case grpc::StatusCode::CANCELLED:
    case grpc::StatusCode::DEADLINE_EXCEEDED:
    case grpc::StatusCode::INTERNAL:
    case grpc::StatusCode::UNAVAILABLE:
    case grpc::StatusCode::UNKNOWN:
      return true;
    default:
      return false;
  }
}

std::string LinkAdvice(const grpc::Status& status, bool uses_tls) {
  std::string advice = HandshakeAdvice(status, uses_tls, /*has_certificate=*/true);
  if (uses_tls || advice.empty()) return advice;
  return "; if that node requires TLS, this one needs --peer-cert, and --peer-tls prefer or require";
}

}  // namespace

PeerLink::PeerLink(EventLoop& loop, Ends ends, const PeerLinkOptions& options, PeerLinkListener listener)
    : loop_(loop),
      ends_(ends),
      options_(options),
      listener_(std::move(listener)),
      name_(NameOf(ends_)),
      is_logged_(ends_.kind != v1::STREAM_KIND_FORWARD || VLOG_IS_ON(1)),
      reopen_(options.reopen_min),
      reopen_timer_(loop.timers(), [this] { Start(); }),
      patience_timer_(loop.timers(), [this] { OnTooSlow(); }) {}

void PeerLink::Reach(std::vector<std::string> addresses) {
  CHECK(!addresses.empty());
  addresses_ = std::move(addresses);
  std::erase_if(reasons_, [this](const auto& item) {
    return std::find(addresses_.begin(), addresses_.end(), item.first) == addresses_.end();
  });
}

void PeerLink::Open(const paxos::Replica& replica) {
  CHECK(replica_ == nullptr);
  replica_ = &replica;
  lost_at_ = loop_.Now();
  Start();
}

bool PeerLink::Send(const grpc::Slice& element) {
  if (state_ != State::kOpen || unsent_bytes_ + element.size() > options_.queue_bytes_max) return false;
  unsent_bytes_ += element.size();
  gathered_.push_back(element);
  if (!is_writing_) Write();
  return true;
}

void PeerLink::Close() {
  is_closing_ = true;
  reopen_timer_.Cancel();
  if (context_ != nullptr) return context_->TryCancel();
  state_ = State::kClosed;
}

// ---- Opening ----

void PeerLink::ChooseAddress() {
  // The one behind the last, or the first if that has gone.
  const auto last = std::find(addresses_.begin(), addresses_.end(), address_);
  const bool is_first = last == addresses_.end() || std::next(last) == addresses_.end();
  const std::string& next = is_first ? addresses_.front() : *std::next(last);
  if (next == address_) return;
  address_ = next;
  MakeChannel();
}

void PeerLink::MakeChannel() {
  channel_.emplace(
      address_, [this] { return MakeNodeChannel(address_, ConnectTimeout(options_.patience), options_.credentials); });
}

void PeerLink::Start() {
  ChooseAddress();
  state_ = State::kGreeting;
  context_ = std::make_unique<grpc::ClientContext>();
  stream_ = channel_->Get()->PrepareCall(context_.get(), kExchangeMethod, loop_.queue());
  patience_timer_.Set(loop_.Now() + options_.patience);
  stream_->StartCall(Tag(started_));
}

void PeerLink::OnStarted(bool ok) {
  --under_way_;
  if (!ok || state_ != State::kGreeting) return End();
  is_writing_ = true;
  stream_->Write(MakeFrame({{EncodeElement(MakeHello(ends_.own, ends_.peer, ends_.kind))}}), Tag(written_));
  stream_->Read(&reply_, Tag(read_));
}

void PeerLink::OnRead(bool ok) {
  --under_way_;
  if (ok && state_ == State::kGreeting) return OnHello();
  if (ok && state_ == State::kOpen && listener_.on_reply != nullptr) return OnReply();
  // The peer has no reason to send anything more on this stream, so it has ended or violates the protocol.
  if (ok) context_->TryCancel();
  End();
}

void PeerLink::OnHello() {
  const v1::PeerHello& hello = reply_.hello();
  const Status fits = hello.from() == ends_.peer.value()
                          ? CheckHello(hello, ends_.own, replica_->configuration())
                          : absl::FailedPreconditionError(StrCat("n", hello.from(), " responds at the address of n",
                                                                 ends_.peer.value(), ", ", address_));
  if (!fits.ok()) {
    fault_ = grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, std::string(fits.message()));
    context_->TryCancel();
    return End();
  }
  state_ = State::kOpen;
  reopen_ = options_.reopen_min;
  reasons_.clear();
  has_warned_ = false;
  if (!is_writing_) patience_timer_.Cancel();
  stream_->Read(&reply_, Tag(read_));
  LOG_IF(INFO, is_logged_) << name_ << ": connected to " << address_;
}

void PeerLink::OnReply() {
  listener_.on_reply(reply_);
  stream_->Read(&reply_, Tag(read_));
}

// ---- Sending ----

void PeerLink::Write() {
  size_t count = 0;
  size_t bytes = 0;
  while (count < gathered_.size() && (count == 0 || bytes + gathered_[count].size() <= options_.frame_bytes_max)) {
    bytes += gathered_[count++].size();
  }
  is_writing_ = true;
  const auto transfer_ms = static_cast<int64_t>(1000 * bytes / options_.slow_bytes_per_second);
  patience_timer_.Set(loop_.Now() + options_.patience + Milliseconds(transfer_ms));
  stream_->Write(MakeFrame(std::span(gathered_).first(count)), Tag(written_));
  gathered_.erase(gathered_.begin(), gathered_.begin() + static_cast<ptrdiff_t>(count));
  writing_bytes_ = bytes;
}

void PeerLink::OnWritten(bool ok) {
  --under_way_;
  is_writing_ = false;
  unsent_bytes_ -= std::exchange(writing_bytes_, 0);
  if (!ok) return End();
  if (state_ == State::kEnding) return End();
  if (state_ != State::kOpen) return;  // The greeting was sent; the timer now waits for the reply.
  patience_timer_.Cancel();
  if (!gathered_.empty()) Write();
}

void PeerLink::OnTooSlow() {
  fault_ = grpc::Status(grpc::StatusCode::DEADLINE_EXCEEDED,
                        state_ == State::kOpen ? "a write timed out" : "the handshake timed out");
  context_->TryCancel();
}

// ---- Ending ----

void PeerLink::End() {
  if (state_ != State::kEnding) {
    const bool was_open = std::exchange(state_, State::kEnding) == State::kOpen;
    if (was_open) {
      lost_at_ = loop_.Now();
      ++breaks_;
    }
    patience_timer_.Cancel();
    gathered_.clear();
    unsent_bytes_ = writing_bytes_;
    // After a failed write the read fails too, and provides the server's reason. Only a call that could not even start
    // has no read pending.
    if (was_open && listener_.on_broken != nullptr) listener_.on_broken();
  }
  if (under_way_ == 0) stream_->Finish(&status_, Tag(finished_));
}

void PeerLink::OnFinished(bool) {
  --under_way_;
  stream_.reset();
  context_.reset();
  if (is_closing_) {
    state_ = State::kClosed;
    return;
  }
  if (auto rejection = ReadRefusal(status_, ends_.peer, ends_.own, replica_->configuration())) {
    refusal_ = std::move(rejection);
  }
  LogEnd(fault_.ok() ? status_ : std::exchange(fault_, grpc::Status()));
  // A connection keeps the certificate that it began with, so only a new channel can present a corrected one.
  if (status_.error_code() == grpc::StatusCode::UNAUTHENTICATED) MakeChannel();
  state_ = State::kWaiting;
  reopen_timer_.Set(loop_.Now() + reopen_);
  reopen_ = std::min(2 * reopen_, options_.reopen_max);
}

void PeerLink::LogEnd(const grpc::Status& status) {
  const std::string why = status.error_message().empty() ? "the peer closed the connection"
                                                         : Printable(ReasonOf(status), kTextBytesMax) +
                                                               LinkAdvice(status, options_.credentials != nullptr);
  const bool warns = !MayPass(status) || loop_.Now() - lost_at_ >= options_.warn_after;
  // Log repeated failures of the same kind once, and once more if they persist.
  std::string& last = reasons_[address_];
  if (why == last && (has_warned_ || !warns)) return;
  last = why;
  has_warned_ = has_warned_ || warns;
  if (!is_logged_) return;
  LOG_AT_LEVEL(warns ? google::GLOG_WARNING : google::GLOG_INFO)
      << name_ << ": no connection to " << address_ << ": " << why;
}

std::string PeerLink::Problem() const {
  if (is_open() || reasons_.empty()) return {};
  const auto& [address, why] = *reasons_.begin();
  return StrCat("no connection to n", ends_.peer.value(), " at ", address, ": ", why);
}

void* PeerLink::Tag(Event& event) {
  ++under_way_;
  return loop_.Tag(event);
}

}  // namespace decree::rpc
