#include "rpc/peer/address_probe.h"

#include <list>
#include <memory>
#include <string>
#include <utility>

#include <grpc/support/time.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "rpc/common/channel_arguments.h"
#include "rpc/common/deadline.h"
#include "rpc/common/host_port.h"

namespace decree::rpc {
namespace {

// After the first reply the others get this long, so that a member that hangs does not delay the start.
constexpr Duration kOtherRepliesWithin = Milliseconds(100);

// One call that sends a greeting and reads the reply. The tag of each of its operations is the object itself.
class Greeting {
 public:
  Greeting(const PeerIdentity& own, const paxos::Member& peer, Duration timeout, const Credentials& credentials,
           grpc::CompletionQueue& queue)
      : peer_(peer.id) {
    *frame_.mutable_hello() = MakeHello(own, peer.id, v1::STREAM_KIND_FORWARD);
    // Otherwise the peer would connect to an address that may be outdated.
    frame_.mutable_hello()->clear_address();
    context_.set_deadline(DeadlineIn(timeout));
    grpc::TemplatedGenericStub<v1::PeerFrame, v1::PeerReply> stub(
        MakeNodeChannel(peer.peer_address, timeout, credentials));
    stream_ = stub.PrepareCall(&context_, kExchangeMethod, &queue);
    stream_->StartCall(this);
  }

  // Starts the next operation. Returns false if there is none.
  bool OnCompleted(bool ok) {
    if (step_ == Step::kFinish) return false;
    if (ok && step_ == Step::kStart) {
      step_ = Step::kWrite;
      stream_->Write(frame_, this);
    } else if (ok && step_ == Step::kWrite) {
      step_ = Step::kRead;
      stream_->Read(&reply_, this);
    } else {
      step_ = Step::kFinish;
      context_.TryCancel();
      stream_->Finish(&status_, this);
    }
    return true;
  }

  void Cancel() { context_.TryCancel(); }

  paxos::NodeId peer() const { return peer_; }
  // Empty if the call failed.
  const v1::PeerHello& reply() const { return reply_.hello(); }

 private:
  enum class Step { kStart, kWrite, kRead, kFinish };

  const paxos::NodeId peer_;
  Step step_ = Step::kStart;
  v1::PeerFrame frame_;
  v1::PeerReply reply_;
  grpc::Status status_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::PeerFrame, v1::PeerReply>> stream_;
};

void AwaitReplies(std::list<Greeting>& greetings, grpc::CompletionQueue& queue) {
  gpr_timespec cancel_at = gpr_inf_future(GPR_CLOCK_MONOTONIC);
  bool has_reply = false;
  for (size_t pending = greetings.size(); pending > 0;) {
    void* tag = nullptr;
    bool ok = false;
    if (queue.AsyncNext(&tag, &ok, cancel_at) != grpc::CompletionQueue::GOT_EVENT) {
      for (Greeting& greeting : greetings) greeting.Cancel();
      cancel_at = gpr_inf_future(GPR_CLOCK_MONOTONIC);
      continue;
    }
    Greeting& greeting = *static_cast<Greeting*>(tag);
    if (greeting.OnCompleted(ok)) continue;
    --pending;
    if (greeting.reply().from() != 0 && !std::exchange(has_reply, true)) cancel_at = DeadlineIn(kOtherRepliesWithin);
  }
}

}  // namespace

void AddCallerAddresses(const paxos::Replica& replica, v1::PeerHello& reply) {
  const paxos::Member* const caller = replica.configuration().Find(paxos::NodeId(reply.to()));
  // The configuration of a node without a state can be older than its chosen index.
  if (caller == nullptr || !replica.learner().has_state()) return;
  reply.set_caller_peer_address(caller->peer_address);
  reply.set_caller_client_address(caller->client_address);
  reply.set_chosen_index(replica.chosen_index().value());
}

paxos::Member ProbeOwnAddresses(const PeerIdentity& own, paxos::Member self, const paxos::Configuration& members,
                                paxos::Slot known_at, Duration timeout, const Credentials& credentials) {
  grpc::CompletionQueue queue;
  std::list<Greeting> greetings;
  for (const paxos::Member& member : members.members) {
    if (member.id != self.id) greetings.emplace_back(own, member, timeout, credentials, queue);
  }
  AwaitReplies(greetings, queue);
  for (const Greeting& greeting : greetings) {
    const v1::PeerHello& reply = greeting.reply();
    if (reply.from() != greeting.peer().value() || !CheckHello(reply, own, members).ok()) continue;
    if (!AddressProblem(reply.caller_peer_address()).empty()) continue;
    if (!AddressProblem(reply.caller_client_address()).empty() || reply.chosen_index() <= known_at.value()) continue;
    known_at = paxos::Slot(reply.chosen_index());
    self.peer_address = reply.caller_peer_address();
    self.client_address = reply.caller_client_address();
  }
  greetings.clear();
  queue.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue.Next(&tag, &ok)) {
  }
  return self;
}

}  // namespace decree::rpc
