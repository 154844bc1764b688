#pragma once
// Tracks the connections to a port and the calls that each has open (rule 12).
//
// A call costs this node 17 to 28 KiB from its first byte on, whether it goes on or not. So the number of calls is
// limited, and shared among clients (SharedPool). A call is idle while no request has come, and again once it was
// answered, whether or not the answer is taken. A client that has its share makes room for its new calls with idle
// ones, or is refused. When calls come faster than gRPC can clear away those that were cut off, all connections with
// unread data are reset.
//
// Long-lived streams, such as watches, are neither busy nor idle. They have a pool of their own, shared in the same
// way.
//
// All unary calls of a connection share one holder of room for answers, and one for requests.
//
// For the loop's thread.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "paxos/base/status.h"
#include "rpc/common/x509.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/ages.h"
#include "rpc/limits/budget.h"
#include "rpc/limits/caller_address.h"
#include "rpc/limits/shared_pool.h"

namespace decree::rpc {

// Whether a connection is in use, for `Connections`, which decides which ones may stay. The memory guard's thread reads
// it too.
struct ConnectionUse {
  // Only for the event loop.
  struct Certificate {
    std::string pem;
    CertificateHolder holder = HolderOf(nullptr);
    bool was_valid = false;  // at the connection's first call
  } certificate;

  std::atomic<bool> is_busy = false;      // a request of it is being served
  std::atomic<bool> has_streams = false;  // long-lived ones
  std::atomic<Time> busy_until{};         // when the last request was answered
};

class Callers {
 public:
  // What each call remembers for the counts of its connection.
  struct CallState {
    bool is_busy = false;
    bool is_long_lived = false;
    int64_t idle_since = 0;
  };

  struct Limits {
    size_t calls = 2560;
    // The same, including calls of connections that were cut off and are still being cleared away.
    size_t calls_held = 3200;
    // Per connection. A client that observes gRPC's own limit of streams never has so many.
    size_t calls_of_one = 2048;
    // Per connection, the most calls that may end in a row without one request served. While a node is paused for a few
    // seconds, an honest client gives up some thousands.
    size_t unserved_of_one = 16'384;
    // Long-lived streams, which do not count as `calls`.
    size_t streams = 2560;
  };

  class Connection;
  struct Client {
    SharedPool::Part calls;  // without those of connections that were cut off
    SharedPool::Part streams;
    size_t busy = 0;  // calls whose request is being served
    Time saturated_until = Time::min();
    std::unordered_set<Connection*> connections;
  };
  using Clients = std::map<std::string, Client>;

  class Connection {
   public:
    Connection(Callers& callers, std::string address);
    ~Connection();

    // The client's address and port, as gRPC names them.
    const std::string& address() const { return address_; }
    Origin origin() const { return origin_; }
    ConnectionUse::Certificate& certificate() { return use_->certificate; }
    // The room for answers to unary calls, and for their requests while these are read.
    Budget::Holder& answers() { return answers_; }
    Budget::Holder& requests() { return requests_; }
    // An estimate of the next request's size, from the latest requests. A new connection counts as one with large
    // requests, so that few are read at a time, but does not wait behind the large requests of others.
    size_t expected_bytes() const { return expected_bytes_.value_or(kUnknownBytes); }
    Budget::Size expected_size() const { return Budget::SizeOf(expected_bytes_.value_or(0)); }
    void NoteRequest(size_t bytes) {
      const size_t before = expected_bytes_.value_or(0);
      expected_bytes_ = std::max(bytes, before - before / 4);
    }
    // Whether one of its requests is being read or served.
    bool HasRequestUnderWay() const { return busy_ > 0 || requests_.held() > 0; }
    // The client that it belongs to: the host in its address.
    const std::string& client() const { return client_->first; }
    // The requests of that client which `admission` has let in. A port has only one admission.
    const Admission::ClientPtr& AdmittedBy(Admission& admission) {
      if (admitted_ == nullptr) admitted_ = admission.Find(client());
      return admitted_;
    }
    // Resets the connection, which ends all its calls; returns its address. Cancelling the calls would not do: gRPC
    // keeps what it has begun to write until the other end takes it.
    std::string CutOff();

    // Each call reports when it has begun, when its request is being served, when that is over, and when it is gone.
    void OnCall(CallState& call, Time now);
    void OnCallGone(const CallState& call, Time now);
    void OnBusy(CallState& call);
    void OnIdle(CallState& call, Time now);
    // Moves a call to the pool of long-lived streams. False if the client has used up its share of that.
    bool MakeLongLived(CallState& call, Time now);

   private:
    friend class Callers;
    // The size of the largest requests. When less was assumed, a thousand connections could fill gRPC's quota.
    static constexpr size_t kUnknownBytes = 1 << 20;

    void LeaveBusy(Time now);

    Callers& callers_;
    const std::string address_;
    const Origin origin_;
    const Clients::iterator client_;
    size_t calls_ = 0;
    size_t streams_ = 0;               // long-lived, and not among `calls_`
    size_t busy_ = 0;                  // calls whose request is being served
    Ages<2> idle_{Milliseconds(500)};  // the other calls; old after half a second or more
    size_t unserved_ = 0;              // calls that have ended since a request was last served
    const std::shared_ptr<ConnectionUse> use_;
    bool is_cut_off_ = false;
    std::optional<size_t> expected_bytes_;
    Admission::ClientPtr admitted_;
    Budget::Holder answers_;
    Budget::Holder requests_;
  };

  // The room that unary calls of all connections share.
  struct Budgets {
    Budget& answers;
    Budget& requests;
  };

  // What `Port` does for this class.
  struct Actions {
    // Resets the connection from `address`, even if its client takes nothing of what is being written.
    std::function<void(const std::string& address)> disconnect;
    // Where to note whether the connection is in use.
    std::function<std::shared_ptr<ConnectionUse>(const std::string& address)> use_of;
    // Called when a connection was cut off because this client has sent more calls than an honest one does.
    std::function<void(const std::string& client)> on_flood = [](const std::string&) {};
    // Resets all connections with unread data.
    std::function<void()> drop_unread = [] {};
    // Tells the operator of a problem. Called each time one is met.
    std::function<void(const std::string& problem)> note = [](const std::string&) {};
  };

  // `budgets`, whatever `actions` refer to, and this object must outlive all connections.
  Callers(const Budgets& budgets, const Limits& limits, Actions actions)
      : budgets_(budgets),
        limits_(limits),
        actions_(std::move(actions)),
        calls_(limits.calls),
        streams_(limits.streams) {}

  // The connection from `address`. It is forgotten when nobody holds the pointer any more.
  std::shared_ptr<Connection> Find(const std::string& address);
  // The size of the connection's recent requests; 0 if that is unknown.
  size_t ExpectedBytesOf(const std::string& address) const;
  // Whether the client of this address is close to its share of the calls, and most of them are being served or just
  // were. A new call had better wait for one of those than be rejected, or have a connection reset.
  bool IsSaturated(const std::string& address, Time now);
  // Whether the newest call of this connection may be served; the error says why not.
  Status LetIn(Connection& connection, Time now);

  // The number of open calls, without those of connections that were cut off.
  size_t calls() const { return calls_.held(); }
  size_t calls_max() const { return limits_.calls; }
  size_t streams() const { return streams_.held(); }

 private:
  void NoteFull(const Connection& newcomer, const char* consequence) const;
  void CutOffForFlood(Connection& connection);
  void DropUnreadIfTooMany(const Connection& newcomer);
  // Cuts off connections of the newcomer's client with idle calls; or, if there are too many calls of all, of the
  // client with the most, where calls that have been idle for long count four times. Connections with the most such
  // calls go first. The newest call of `newcomer` does not count. False if no call is idle.
  bool MakeRoom(const Connection& newcomer, Time now);
  // The client with the most idle calls; null if there is none.
  const Client* FindIdlest(const Connection& newcomer, Time now);
  // Of a connection's calls, how many have been idle for long, and how many are idle at all.
  static std::pair<size_t, size_t> CountIdle(Connection& connection, const Connection& newcomer, Time now);

  const Budgets budgets_;
  const Limits limits_;
  const Actions actions_;
  std::unordered_map<std::string, std::weak_ptr<Connection>> connections_;  // by the client's address and port
  Clients clients_;                                                         // by host
  SharedPool calls_;
  SharedPool streams_;
  size_t held_ = 0;        // all calls, with those of connections that were cut off
  size_t dropped_at_ = 0;  // `held_` when unread data was last dropped; 0 if the limit is observed
};

}  // namespace decree::rpc
