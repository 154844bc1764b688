#pragma once
// The receiving end of `Forwarder`.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "decree/v1/peer.pb.h"
#include "paxos/base/ids.h"
#include "paxos/base/time.h"
#include "rpc/common/failure.h"
#include "rpc/limits/caller_address.h"

namespace decree::rpc {

// A client's write that another node has forwarded. It must be answered once.
class ForwardedCall {
 public:
  // The stream that the write came by.
  class Source {
   public:
    virtual ~Source() = default;
    virtual paxos::NodeId from() const = 0;
    // Queues the response to a write, about `bytes` long, for the caller to fill in. Null if the stream has ended.
    virtual v1::ForwardAnswer* AddAnswer(uint64_t number, size_t bytes) = 0;
  };

  // Moves the contents out of `write`.
  ForwardedCall(std::shared_ptr<Source> source, v1::ForwardedWrite& write);

  // The node that has forwarded it.
  paxos::NodeId from() const { return source_->from(); }
  // A command's bytes, as the peer claims, or those of a change of the members.
  const std::string& command() const { return command_; }
  bool is_member_change() const { return is_member_change_; }
  // The time that the client had left when the write arrived.
  Duration time_left() const { return time_left_; }
  Origin origin() const { return origin_; }
  bool may_be_shed() const { return may_be_shed_; }

  // Answers the write with a CommandResult or ChangeMembersResponse; does nothing if the stream has ended.
  void Answer(std::string result) const;
  void Fail(const Failure& failure) const;

 private:
  std::shared_ptr<Source> source_;
  uint64_t number_ = 0;
  Duration time_left_;
  Origin origin_;
  bool may_be_shed_ = false;
  bool is_member_change_ = false;
  std::string command_;
};

}  // namespace decree::rpc
