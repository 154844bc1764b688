#pragma once
// The receiving end of the peers' streams. It greets, checks who is calling, and passes each message to the node and
// each forwarded write to the key-value service.
//
// A peer has one stream of each kind, and a new one replaces the old. A message that no correct peer sends ends its
// stream, but nothing else.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "decree/v1/peer.pb.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/replica.h"
#include "rpc/common/failure.h"
#include "rpc/common/recent_problems.h"
#include "rpc/limits/budget.h"
#include "rpc/loop/event_loop.h"
#include "rpc/peer/peer_hello.h"
#include "rpc/service/forwarded_call.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

class PeerService {
 public:
  // The room for answers to forwarded writes. It is separate from the clients', because a client that takes no answers
  // must not keep the writes of others from the leader.
  static constexpr Budget::Limits kAnswerLimits{.bytes_max = 4 << 20, .share = 1 << 20};
  using OnMessage = std::function<void(const paxos::Envelope&)>;
  using OnForward = std::function<void(ForwardedCall)>;

  // `loop`, `own` and `answers` must outlive the service. A caller's certificate, if it has one, must name the member
  // that it claims to be.
  PeerService(EventLoop& loop, const PeerIdentity& own, Budget& answers, bool requires_certificate = false)
      : loop_(loop), own_(own), requires_certificate_(requires_certificate), streams_(answers) {}
  ~PeerService();

  // Serves the streams that arrive at the port with these methods. `replica` provides the configuration. `on_caller` is
  // called when a node has greeted.
  void Open(Methods& methods, const paxos::Replica& replica, OnMessage on_message, OnForward on_forward,
            std::function<void()> on_caller);
  // Sends the answers that have gathered. Call it when the events of a turn have been handled, before anything that
  // takes long.
  void Flush() { streams_.FlushBatches(); }
  // Reads the next frames. Call it when the last ones have been handled and answered: gRPC acknowledges each message as
  // soon as it is taken off a stream, and answers should not wait behind that. `iteration` is how long the loop has
  // worked since it woke up.
  void ReadOn(Duration iteration);
  size_t streams() const { return streams_.size(); }
  // The nodes that have streams here, and the addresses that they have named for themselves.
  std::map<paxos::NodeId, std::string> Callers() const;
  // Callers that were refused recently, and why.
  std::vector<std::string> Problems() const { return problems_.Recent(loop_.Now()); }

 private:
  class Incoming;

  // Whether the peer that greets is to be accepted.
  Status LetIn(const v1::PeerHello& hello);
  Status Authenticate(const v1::PeerHello& hello, const std::string& certificate) const;
  // It has a stream to this node.
  bool IsCalling(paxos::NodeId node) const;
  // Makes `stream` the current one of its peer and kind.
  void Register(Incoming& stream);
  void Remove(const Incoming& stream);
  // Reads the frame behind one of `bytes`: at once if that was large or the loop is behind, otherwise in `ReadOn`.
  void ReadBehind(Incoming& stream, size_t bytes);

  EventLoop& loop_;
  const PeerIdentity& own_;
  const bool requires_certificate_;
  const paxos::Replica* replica_ = nullptr;
  OnMessage on_message_;
  OnForward on_forward_;
  std::function<void()> on_caller_;
  StreamGroup streams_;
  std::vector<std::shared_ptr<Incoming>> to_read_;  // streams whose next frame is to be read
  size_t read_on_bytes_ = 0;                        // taken since the last `ReadOn`
  bool is_behind_ = false;
  std::map<std::pair<paxos::NodeId, v1::StreamKind>, Incoming*> current_;
  RecentProblems problems_;
};

}  // namespace decree::rpc
