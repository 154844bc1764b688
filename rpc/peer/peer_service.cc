#include "rpc/peer/peer_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "rpc/common/channel_arguments.h"
#include "rpc/common/grpc_status.h"
#include "rpc/common/printable.h"
#include "rpc/common/x509.h"
#include "rpc/peer/address_probe.h"
#include "rpc/peer/codec.h"

namespace decree::rpc {
namespace {

// How long a caller may take to greet.
constexpr Duration kHelloPatience = Seconds(5);
constexpr size_t kHelloBytesMax = 64 << 10;
// A frame from this size on is read together with the next one. It fills much of the stream's window, so the peer could
// otherwise send little more than one in each turn of the loop.
constexpr size_t kLargeFrameBytes = 16 << 10;
// After an iteration this long, small frames are read together too. A peer may send several during each such iteration,
// and with one read in each the node would hear it later and later, and finally take it for silent.
constexpr Duration kLongIteration = Milliseconds(2);
// The most to read in this way in one turn.
constexpr size_t kReadOnBytesMax = 4 << 20;
// A frame that waited for long may hold many small messages, but no node sends more fields.
constexpr int kFrameFieldsMax = 1'000'000;
// The most nodes that are known here, members or not.
constexpr size_t kNodesMax = 32;

}  // namespace

// A stream from a peer, or from somebody who claims to be one.
class PeerService::Incoming final : public Stream<v1::PeerFrame, v1::PeerReply>, public ForwardedCall::Source {
 public:
  Incoming(PeerService& owner, std::unique_ptr<ServerCall> call)
      : Stream(owner.streams_, std::move(call)),
        owner_(owner),
        hello_timer_(owner.loop_.timers(), [this] { Cancel(); }) {
    hello_timer_.Set(owner_.loop_.Now() + kHelloPatience);
  }

  std::shared_ptr<Incoming> Share() { return std::static_pointer_cast<Incoming>(shared_from_this()); }
  void Cancel() { wire().Cancel(); }
  // Reads the next frame as soon as there is room for answers.
  void ReadOn() {
    if (HasCapacity()) return Read();
    AwaitCapacity([this] { Read(); });
  }

  v1::ForwardAnswer* AddAnswer(uint64_t number, size_t bytes) override {
    if (has_ended()) return nullptr;
    v1::ForwardAnswer* const answer = Append(taker().Charge(bytes)).mutable_answers()->add_answers();
    answer->set_number(number);
    return answer;
  }

  paxos::NodeId from() const override { return from_; }
  v1::StreamKind kind() const { return kind_; }
  const std::string& address() const { return address_; }

 private:
  void OnMessage() override {
    const size_t bytes = wire().received_bytes();
    const Status status = TakeFrame();
    if (status.ok()) return owner_.ReadBehind(*this, bytes);
    const std::string problem = Printable(std::string(status.message()), kTextBytesMax);
    LOG_IF(WARNING, owner_.problems_.Note(problem, owner_.loop_.Now()))
        << 'n' << owner_.own_.self.node << " closed a peer stream from " << wire().connection()->address() << ": "
        << problem;
    if (!absl::IsPermissionDenied(status)) return End(ToGrpc(status));
    const paxos::NodeId caller = from_ != paxos::kNoNode ? from_ : paxos::NodeId(frame_.hello().from());
    End(MakeRefusal(owner_.own_, caller, paxos::Life(life_), {rejected_for_, std::string(status.message())}));
  }
  void OnHalfClosed() override { End(grpc::Status::OK); }
  void OnClosed() override {
    hello_timer_.Cancel();
    owner_.Remove(*this);
  }

  Status TakeFrame() {
    if (from_ == paxos::kNoNode && wire().received_bytes() > kHelloBytesMax) {
      return absl::InvalidArgumentError("the first frame is too large for a handshake");
    }
    if (!wire().TakeMessage(frame_))
      return absl::InvalidArgumentError("the message is not a valid decree.v1.PeerFrame");
    if (from_ == paxos::kNoNode) return TakeHello();
    return kind_ == v1::STREAM_KIND_FORWARD ? TakeForwards() : TakeBatch();
  }

  Status TakeHello() {
    hello_timer_.Cancel();
    if (!frame_.has_hello()) return absl::InvalidArgumentError("the first frame is not a handshake");
    const v1::PeerHello& hello = frame_.hello();
    life_ = hello.life();
    RETURN_IF_ERROR(owner_.Authenticate(hello, wire().CallerCertificate()));
    RETURN_IF_ERROR(owner_.LetIn(hello));
    from_ = paxos::NodeId(hello.from());
    incarnation_ = paxos::Incarnation(hello.incarnation());
    kind_ = hello.kind();
    address_ = hello.address();
    owner_.Register(*this);
    // Marks the connection as in use, so that it need not make room for others.
    wire().SetBusy(true);
    v1::PeerReply reply;
    *reply.mutable_hello() = MakeHello(owner_.own_, from_, kind_);
    AddCallerAddresses(*owner_.replica_, *reply.mutable_hello());
    Send(reply);
    owner_.on_caller_();
    return OkStatus();
  }

  Status TakeBatch() {
    if (!frame_.has_batch()) return absl::InvalidArgumentError("a frame holds no batch");
    for (v1::PeerMessage& wire : *frame_.mutable_batch()->mutable_messages()) {
      if (wire.from_life() != life_) {
        return absl::InvalidArgumentError("a message has another process id than the handshake");
      }
      ASSIGN_OR_RETURN(paxos::Envelope envelope, FromWire(wire));
      envelope.from = from_;
      envelope.to = owner_.own_.self.node;
      envelope.from_incarnation = incarnation_;
      owner_.on_message_(envelope);
    }
    // It may not hear it from this node's own streams: those lead to where the members say that it is.
    const std::optional<paxos::Rejection> rejection = owner_.replica_->WhyRefused(from_, paxos::Life(life_));
    if (!rejection.has_value()) return OkStatus();
    rejected_for_ = rejection->reason;
    return absl::PermissionDeniedError(rejection->text);
  }

  Status TakeForwards() {
    if (!frame_.has_forwards()) return absl::InvalidArgumentError("a frame holds no forwarded writes");
    for (v1::ForwardedWrite& write : *frame_.mutable_forwards()->mutable_writes()) {
      owner_.on_forward_(ForwardedCall(Share(), write));
    }
    return OkStatus();
  }

  PeerService& owner_;
  Timer hello_timer_;
  v1::PeerFrame frame_;
  paxos::NodeId from_;  // kNoNode until it has greeted
  paxos::Incarnation incarnation_;
  uint64_t life_ = 0;
  v1::StreamKind kind_ = v1::STREAM_KIND_UNSPECIFIED;
  std::string address_;  // that the peer has named for itself, or none
  // Of a PermissionDenied error. A greeting gets one only for its version.
  paxos::Rejection::Reason rejected_for_ = paxos::Rejection::Reason::kOutdatedVersion;
};

// ---- All streams ----

PeerService::~PeerService() = default;

void PeerService::Open(Methods& methods, const paxos::Replica& replica, OnMessage on_message, OnForward on_forward,
                       std::function<void()> on_caller) {
  replica_ = &replica;
  on_message_ = std::move(on_message);
  on_forward_ = std::move(on_forward);
  on_caller_ = std::move(on_caller);
  methods.Add<v1::PeerFrame, v1::PeerReply>(
      {.path = kExchangeMethod,
       .access = Access::kPeer,
       .request_bytes_max = kMessageBytesMax,
       .request_fields_max = kFrameFieldsMax},
      [this](std::unique_ptr<ServerCall> call) { std::make_shared<Incoming>(*this, std::move(call))->Begin(); });
}

void PeerService::ReadBehind(Incoming& stream, size_t bytes) {
  read_on_bytes_ += bytes;
  if ((bytes >= kLargeFrameBytes || is_behind_) && read_on_bytes_ < kReadOnBytesMax) return stream.ReadOn();
  to_read_.push_back(stream.Share());
}

void PeerService::ReadOn(Duration iteration) {
  read_on_bytes_ = 0;
  is_behind_ = iteration >= kLongIteration;
  for (const std::shared_ptr<Incoming>& stream : std::exchange(to_read_, {})) stream->ReadOn();
}

Status PeerService::Authenticate(const v1::PeerHello& hello, const std::string& certificate) const {
  if (certificate.empty() && !requires_certificate_) return OkStatus();
  // A node that this one has not heard of may have joined since, and only its own word says where it is.
  const paxos::Member* const member = replica_->configuration().Find(paxos::NodeId(hello.from()));
  const std::string& address = member != nullptr ? member->peer_address : hello.address();
  if (IdentifiesServerAt(certificate, address)) return OkStatus();
  return absl::UnauthenticatedError(StrCat("a caller claims to be n", hello.from(),
                                           ", but its certificate is not a node's certificate for the host of ",
                                           Printable(address, kNameBytesMax), "; check its --peer-cert"));
}

Status PeerService::LetIn(const v1::PeerHello& hello) {
  RETURN_IF_ERROR(CheckHello(hello, own_, replica_->configuration()));
  const paxos::NodeId from(hello.from());
  if (replica_->configuration().Find(from) != nullptr || IsCalling(from) || Callers().size() < kNodesMax) {
    return OkStatus();
  }
  return absl::ResourceExhaustedError(StrCat("n", hello.from(), " is not a member known to n", own_.self.node.value(),
                                             ", and too many unknown nodes are already connected"));
}

bool PeerService::IsCalling(paxos::NodeId node) const {
  const auto stream = current_.lower_bound({node, v1::STREAM_KIND_UNSPECIFIED});
  return stream != current_.end() && stream->first.first == node;
}

void PeerService::Register(Incoming& stream) {
  Incoming*& current = current_[{stream.from(), stream.kind()}];
  if (current != nullptr) current->Cancel();
  current = &stream;
}

void PeerService::Remove(const Incoming& stream) {
  const auto current = current_.find({stream.from(), stream.kind()});
  if (current != current_.end() && current->second == &stream) current_.erase(current);
}

std::map<paxos::NodeId, std::string> PeerService::Callers() const {
  std::map<paxos::NodeId, std::string> callers;
  for (const auto& [key, stream] : current_) {
    if (!stream->address().empty()) callers[key.first] = stream->address();
  }
  return callers;
}

}  // namespace decree::rpc
