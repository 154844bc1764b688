#include "rpc/peer/peer_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "rpc/failure.h"
#include "rpc/loop/answer_batches.h"
#include "rpc/peer/address_probe.h"
#include "rpc/peer/codec.h"
#include "rpc/printable.h"
#include "rpc/tls/x509.h"

namespace decree::rpc {
namespace {

// How long a caller may take to greet.
constexpr Duration kHelloPatience = Seconds(5);
constexpr size_t kHelloBytesMax = 64 << 10;
// A frame from this size on is read together with the next one. It fills much of the stream's window, so the peer could
// otherwise send little more than one in each turn of the loop.
constexpr size_t kLargeFrameBytes = 16 << 10;
// The most to read in this way in one turn.
constexpr size_t kReadOnBytesMax = 4 << 20;
// The most nodes that are known here, members or not.
constexpr size_t kNodesMax = 32;
// The longest time that a forwarded write may take.
constexpr uint64_t kTimeLeftMaxUs = uint64_t{3600} * 1'000'000;

}  // namespace

// A stream from a peer, or from somebody who claims to be one.
class PeerService::Stream final : public ServerCall::Handler, public std::enable_shared_from_this<Stream> {
 public:
  Stream(PeerService& owner, std::unique_ptr<ServerCall> call)
      : owner_(owner),
        call_(std::move(call)),
        hello_timer_(owner.loop_.timers(), [this] { call_->Cancel(); }),
        taker_(owner.answers_, call_->connection()->client(), [this] { return CutOff(); }) {}

  void Begin() {
    call_->Begin(shared_from_this());
    hello_timer_.Set(owner_.loop_.Now() + kHelloPatience);
    call_->Read();
  }
  void Cancel() { call_->Cancel(); }
  void ReadOn() {
    must_read_ = true;
    ReadIfRoom();
  }
  void Flush() {
    needs_flush_ = false;
    if (!call_->is_ending() && !call_->is_writing() && !unsent_.empty()) WriteAnswers();
  }

  // Adds the answer to a forwarded write, `bytes` long on the wire, for the caller to fill in. Null if the stream has
  // ended.
  v1::ForwardAnswer* AddAnswer(uint64_t number, size_t bytes) {
    if (call_->is_ending()) return nullptr;
    if (!std::exchange(needs_flush_, true)) owner_.to_flush_.push_back(shared_from_this());
    v1::ForwardAnswer* const answer = unsent_.ForNext(taker_.Charge(bytes)).mutable_answers()->add_answers();
    answer->set_number(number);
    return answer;
  }

  paxos::NodeId from() const { return from_; }
  v1::StreamKind kind() const { return kind_; }
  const std::string& address() const { return address_; }

 private:
  void OnMessage() override {
    const size_t bytes = call_->received_bytes();
    const Status status = TakeFrame();
    if (status.ok()) return owner_.ReadBehind(*this, bytes);
    const std::string problem = Printable(std::string(status.message()), kTextBytesMax);
    LOG_IF(WARNING, owner_.problems_.Note(problem, owner_.loop_.Now()))
        << 'n' << owner_.own_.self.node << " ends a stream of " << call_->connection()->address() << ": " << problem;
    if (!absl::IsPermissionDenied(status)) return End(ToGrpc(status));
    const paxos::NodeId caller = from_ != paxos::kNoNode ? from_ : paxos::NodeId(frame_.hello().from());
    End(MakeRefusal(owner_.own_, caller, paxos::Life(life_), std::string(status.message())));
  }
  void OnHalfClosed() override { End(grpc::Status::OK); }
  void OnWritten() override {
    unsent_.OnLeft();
    if (!unsent_.empty()) WriteAnswers();
    ReadIfRoom();
  }
  void OnGone() override {
    unsent_.OnLeft();
    unsent_.Clear();
    taker_.Close();
    owner_.Remove(shared_from_this());
  }

  Status TakeFrame() {
    if (from_ == paxos::kNoNode && call_->received_bytes() > kHelloBytesMax) {
      return absl::InvalidArgumentError("the first frame is too large for a greeting");
    }
    if (!call_->TakeMessage(frame_)) return absl::InvalidArgumentError("what was sent is no decree.v1.PeerFrame");
    if (from_ == paxos::kNoNode) return TakeHello();
    return kind_ == v1::STREAM_KIND_FORWARD ? TakeForwards() : TakeBatch();
  }

  Status TakeHello() {
    hello_timer_.Cancel();
    if (!frame_.has_hello()) return absl::InvalidArgumentError("the first frame is no greeting");
    const v1::PeerHello& hello = frame_.hello();
    life_ = hello.life();
    RETURN_IF_ERROR(owner_.Authenticate(hello, call_->CallerCertificate()));
    RETURN_IF_ERROR(owner_.LetIn(hello));
    from_ = paxos::NodeId(hello.from());
    incarnation_ = paxos::Incarnation(hello.incarnation());
    kind_ = hello.kind();
    address_ = hello.address();
    owner_.Register(*this);
    // Marks the connection as in use, so that it need not make room for others.
    call_->SetBusy(true);
    v1::PeerReply reply;
    *reply.mutable_hello() = MakeHello(owner_.own_, from_, kind_);
    AddCallerAddresses(*owner_.replica_, *reply.mutable_hello());
    call_->Write(reply);
    owner_.on_caller_();
    return OkStatus();
  }

  Status TakeBatch() {
    if (!frame_.has_batch()) return absl::InvalidArgumentError("a frame holds no batch");
    for (v1::PeerMessage& wire : *frame_.mutable_batch()->mutable_messages()) {
      if (wire.from_life() != life_) {
        return absl::InvalidArgumentError("a message is from another life than the greeting");
      }
      ASSIGN_OR_RETURN(paxos::Envelope envelope, FromWire(wire));
      envelope.from = from_;
      envelope.to = owner_.own_.self.node;
      envelope.from_incarnation = incarnation_;
      owner_.on_message_(envelope);
    }
    // It may not hear it from this node's own streams: those lead to where the members say that it is.
    const std::string refusal = owner_.replica_->WhyRefused(from_, paxos::Life(life_));
    return refusal.empty() ? OkStatus() : absl::PermissionDeniedError(refusal);
  }

  Status TakeForwards() {
    if (!frame_.has_forwards()) return absl::InvalidArgumentError("a frame holds no forwarded writes");
    for (v1::ForwardedWrite& write : *frame_.mutable_forwards()->mutable_writes()) {
      owner_.on_forward_(ForwardedCall(shared_from_this(), write));
    }
    return OkStatus();
  }

  void ReadIfRoom() {
    if (!must_read_ || call_->is_ending() || waits_for_room_) return;
    if (!taker_.HasRoom(Budget::Size::kSmall)) return WaitForRoom();
    must_read_ = false;
    call_->Read();
  }

  void WaitForRoom() {
    waits_for_room_ = true;
    taker_.Await(Budget::Size::kSmall, kTimeNever, [self = shared_from_this()](bool has_room) {
      self->waits_for_room_ = !has_room;
      if (has_room) self->ReadIfRoom();
    });
  }

  void WriteAnswers() {
    call_->Write(unsent_.front());
    unsent_.PopFront();
  }

  std::string CutOff() { return StrCat("n", from_.value(), " (", call_->connection()->CutOff(), ")"); }

  void End(const grpc::Status& status) {
    hello_timer_.Cancel();
    unsent_.Clear();
    call_->End(status);
    taker_.Close();
  }

  PeerService& owner_;
  const std::unique_ptr<ServerCall> call_;
  Timer hello_timer_;
  v1::PeerFrame frame_;
  paxos::NodeId from_;  // kNoNode until it has greeted
  paxos::Incarnation incarnation_;
  uint64_t life_ = 0;
  v1::StreamKind kind_ = v1::STREAM_KIND_UNSPECIFIED;
  std::string address_;  // that the peer has named for itself, or none

  Budget::Holder taker_;
  AnswerBatches<v1::PeerReply> unsent_;
  bool must_read_ = false;  // as soon as there is room for answers
  bool waits_for_room_ = false;
  bool needs_flush_ = false;
};

// ---- Forwarded writes ----

PeerService::ForwardedCall::ForwardedCall(std::shared_ptr<Stream> stream, v1::ForwardedWrite& write)
    : stream_(std::move(stream)),
      number_(write.number()),
      time_left_(std::chrono::microseconds(std::min(write.time_left_us(), kTimeLeftMaxUs))),
      origin_{.client = write.client(), .connection = write.connection()},
      may_be_shed_(write.may_be_shed()),
      is_member_change_(write.has_member_change()),
      command_(std::move(is_member_change_ ? *write.mutable_member_change() : *write.mutable_command())) {}

paxos::NodeId PeerService::ForwardedCall::from() const { return stream_->from(); }

void PeerService::ForwardedCall::Answer(std::string result) const {
  v1::ForwardAnswer* const answer = stream_->AddAnswer(number_, result.size());
  if (answer != nullptr) answer->set_result(std::move(result));
}

void PeerService::ForwardedCall::Fail(const Failure& failure) const {
  v1::ForwardAnswer* const answer = stream_->AddAnswer(number_, failure.text.size());
  if (answer != nullptr) *answer->mutable_error() = failure.ToRequestError();
}

// ---- All streams ----

PeerService::~PeerService() = default;

void PeerService::Open(Methods& methods, const paxos::Replica& replica, OnMessage on_message, OnForward on_forward,
                       std::function<void()> on_caller) {
  replica_ = &replica;
  on_message_ = std::move(on_message);
  on_forward_ = std::move(on_forward);
  on_caller_ = std::move(on_caller);
  methods.Add(kExchangeMethod, [this](std::unique_ptr<ServerCall> call) { Receive(std::move(call)); });
}

void PeerService::Flush() {
  for (const std::shared_ptr<Stream>& stream : std::exchange(to_flush_, {})) stream->Flush();
}

void PeerService::ReadBehind(Stream& stream, size_t bytes) {
  read_on_bytes_ += bytes;
  if (bytes >= kLargeFrameBytes && read_on_bytes_ < kReadOnBytesMax) return stream.ReadOn();
  to_read_.push_back(stream.shared_from_this());
}

void PeerService::ReadOn() {
  read_on_bytes_ = 0;
  for (const std::shared_ptr<Stream>& stream : std::exchange(to_read_, {})) stream->ReadOn();
}

void PeerService::Receive(std::unique_ptr<ServerCall> call) {
  (*streams_.insert(std::make_shared<Stream>(*this, std::move(call))).first)->Begin();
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
  return absl::ResourceExhaustedError(
      StrCat("n", hello.from(), " is no member that n", own_.self.node.value(), " knows, and too many others call"));
}

bool PeerService::IsCalling(paxos::NodeId node) const {
  const auto stream = current_.lower_bound({node, v1::STREAM_KIND_UNSPECIFIED});
  return stream != current_.end() && stream->first.first == node;
}

void PeerService::Register(Stream& stream) {
  Stream*& current = current_[{stream.from(), stream.kind()}];
  if (current != nullptr) current->Cancel();
  current = &stream;
}

void PeerService::Remove(const std::shared_ptr<Stream>& stream) {
  const auto current = current_.find({stream->from(), stream->kind()});
  if (current != current_.end() && current->second == stream.get()) current_.erase(current);
  streams_.erase(stream);
}

std::map<paxos::NodeId, std::string> PeerService::Callers() const {
  std::map<paxos::NodeId, std::string> callers;
  for (const auto& [key, stream] : current_) {
    if (!stream->address().empty()) callers[key.first] = stream->address();
  }
  return callers;
}

}  // namespace decree::rpc
