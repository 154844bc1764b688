#pragma once
// Chooses the node to ask. Remembers which one leads, which have broken connections, and which could not help.
//
//   writes, linearizable reads   the leader's endpoint, if it is known and works
//   otherwise, and stale reads   the endpoints in turn, avoiding for a while those that did not help
//
// While the leader is unknown, a node is asked to name it rather than to forward. That costs one round trip once, and
// saves one for every request from then on. If the leader cannot be reached from here, nodes may forward.
//
// Passive, for one thread.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/time.h"

namespace decree::rpc {

class Endpoints {
 public:
  struct Choice {
    size_t endpoint = 0;
    // The node should name the leader instead of forwarding the request.
    bool no_forwarding = false;
  };

  // `addresses` must not be empty. `first` is the first endpoint to ask. An endpoint that broke, or could not help, is
  // avoided for `broken_time`.
  Endpoints(std::vector<std::string> addresses, size_t first, Duration broken_time);

  size_t size() const { return addresses_.size(); }
  const std::string& address(size_t endpoint) const { return addresses_[endpoint]; }
  std::optional<size_t> leader() const { return leader_; }
  // Whether it has answered since its connection last broke.
  bool IsProven(size_t endpoint) const { return nodes_[endpoint].is_proven; }
  // Whether it is avoided, because it broke or could not help.
  bool IsLeftOut(size_t endpoint, Time now) const { return now < nodes_[endpoint].left_out_until; }
  // How many endpoints have a connection, as far as is known.
  size_t CountReachable(Time now) const;
  // Whether there is another endpoint to ask.
  bool HasAnother(size_t endpoint, Time now) const;

  // The choice for a request that only the leader can carry out.
  Choice ChooseForLeader(Time now);
  // The choice for a request that any node can answer.
  Choice ChooseAny(Time now);

  // The node has carried out a request without forwarding it, so it leads.
  void OnLed(size_t endpoint);
  // The node has answered, whatever it said.
  void OnAnswered(size_t endpoint);
  // The connection was refused or lost.
  void OnBroken(size_t endpoint, Time now);
  // The node does not answer although there is a connection. Each request that tries it may wait long, so it is avoided
  // for longer each time, up to eight times `broken_time`.
  void OnSilent(size_t endpoint, Time now);
  // The node has said that it cannot help at the moment. Others may still name it as the leader.
  void OnOfNoUse(size_t endpoint, Time now);
  // Another node has answered a read first. This one is passed over in turns, but still asked if it leads.
  void OnOvertaken(size_t endpoint, Time now);
  // The node does not lead, and does not know who does.
  void OnNotLeading(size_t endpoint);
  // A node has named the leader. True if that is one of our endpoints and works; it will be asked next.
  bool OnLeaderHint(std::string_view address, Time now);

 private:
  struct Node {
    Time broken_until = Time::min();
    Time left_out_until = Time::min();
    bool is_proven = false;
    int silences = 0;  // in a row
  };

  void BreakUntil(size_t endpoint, Time until);
  size_t NextInTurn(Time now);

  const std::vector<std::string> addresses_;
  const Duration broken_time_;
  std::vector<Node> nodes_;
  size_t turn_;
  std::optional<size_t> leader_;
  // Until then nodes may forward, because the leader is no endpoint of ours or its connection is broken.
  Time forward_until_ = Time::min();
};

}  // namespace decree::rpc
