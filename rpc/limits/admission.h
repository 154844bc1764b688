#pragma once
// Bounds the requests that a node holds at once, in number and in bytes (rule 12). Clients share the room (SharedPool).
// A request that finds none may wait in line. The line itself is unbounded, so whoever queues requests there must bound
// them.
//
// For the loop's thread.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "rpc/limits/fair_queue.h"
#include "rpc/limits/shared_pool.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class Admission {
 public:
  struct Limits {
    size_t requests_max = 10'000;
    size_t bytes_max = 48 << 20;
  };

  struct Client;
  using ClientPtr = std::shared_ptr<Client>;
  struct Waiter {
    ClientPtr client;  // keeps it alive
    uint64_t number = 0;
    std::function<void()> then;
  };
  // What a client holds.
  struct Client {
    SharedPool::Part requests;
    SharedPool::Part bytes;
    std::list<Waiter> waiters;  // oldest first
    FairPosition position;      // while it has waiters
  };

  // A request's place among those that were let in. The call owns it, and destroying it gives the place back.
  class Place {
   public:
    Place() = default;
    Place(Place&& other) noexcept
        : admission_(std::exchange(other.admission_, nullptr)),
          client_(std::move(other.client_)),
          bytes_(other.bytes_) {}
    Place& operator=(Place&& other) noexcept {
      std::swap(admission_, other.admission_);
      std::swap(client_, other.client_);
      std::swap(bytes_, other.bytes_);
      return *this;
    }
    ~Place() {
      if (admission_ != nullptr) admission_->Leave(*client_, bytes_);
    }

    // False if the request was refused.
    explicit operator bool() const { return admission_ != nullptr; }
    // Takes more bytes, even beyond the limit; later requests then wait for them.
    void Grow(size_t bytes) {
      if (admission_ == nullptr) return;
      admission_->bytes_.Take(client_->bytes, bytes);
      bytes_ += bytes;
    }

   private:
    friend class Admission;
    Place(Admission& admission, ClientPtr client, size_t bytes)
        : admission_(&admission), client_(std::move(client)), bytes_(bytes) {}

    Admission* admission_ = nullptr;
    ClientPtr client_;
    size_t bytes_ = 0;
  };

  // The memory that a request takes whose message has `wire_bytes`.
  static constexpr size_t BytesOf(size_t wire_bytes) { return 2048 + wire_bytes; }

  Admission(Scheduler& loop, const Limits& limits)
      : loop_(loop),
        requests_(limits.requests_max),
        bytes_(limits.bytes_max),
        serve_timer_(loop.timers(), [this] { ServeLine(); }) {}
  ~Admission() {
    while (!queue_.empty()) TakeWaiter(queue_.Next());
  }
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;

  // The client of this name. It is forgotten when nobody holds the pointer any more; this object must outlive that.
  ClientPtr Find(const std::string& name) {
    std::weak_ptr<Client>& known = clients_[name];
    ClientPtr client = known.lock();
    if (client == nullptr) {
      client = ClientPtr(new Client, [this, name](const Client* gone) {
        clients_.erase(name);
        delete gone;
      });
      known = client;
    }
    return client;
  }

  // Takes a place, or returns an empty one if there is no room. A request that is alone always finds room, whatever its
  // size. This object must outlive the place.
  Place Enter(const ClientPtr& client, size_t bytes) {
    if (!HasRoom(*client, bytes)) return {};
    requests_.Take(client->requests, 1);
    bytes_.Take(client->bytes, bytes);
    return Place(*this, client, bytes);
  }
  bool HasRoom(const Client& client, size_t bytes) const {
    if (requests() == 0) return true;
    return !HasAllRequests(client) && bytes_.HasRoomFor(client.bytes) && bytes_.held() + bytes <= bytes_.size();
  }
  // Whether the client has as many requests as it may, so that even the smallest finds no place.
  bool HasAllRequests(const Client& client) const { return !requests_.HasRoomFor(client.requests); }
  // Calls `then` once, in a later turn, when there may be room. The callee need not enter; if it finds no room, it may
  // wait again at the end of the line.
  void Await(ClientPtr client, std::function<void()> then) {
    Client& own = *client;
    if (own.waiters.empty()) own.position = queue_.Join(own);
    own.waiters.push_back({std::move(client), ++last_waiter_, std::move(then)});
    ++waiting_;
  }

  size_t bytes_max() const { return bytes_.size(); }
  size_t requests() const { return requests_.held(); }
  size_t bytes() const { return bytes_.held(); }
  size_t waiting() const { return waiting_; }

 private:
  // Calls each waiter whose client has capacity, round-robin by client. One that waits again is not called twice.
  void ServeLine() {
    const uint64_t last = last_waiter_;
    for (FairPosition skipped; Client* const client = queue_.After(skipped);) {
      if (client->waiters.front().number <= last && HasRoom(*client, 0)) {
        TakeWaiter(*client).then();
      } else {
        skipped = client->position;
      }
    }
  }
  Waiter TakeWaiter(Client& client) {
    Waiter waiter = std::move(client.waiters.front());
    client.waiters.pop_front();
    --waiting_;
    client.position = queue_.Charge(client.position);
    if (client.waiters.empty()) queue_.Leave(client.position);
    return waiter;
  }
  void Leave(Client& client, size_t bytes) {
    requests_.Return(client.requests, 1);
    bytes_.Return(client.bytes, bytes);
    if (!queue_.empty() && !serve_timer_.is_set()) serve_timer_.Set(loop_.Now());
  }

  Scheduler& loop_;
  SharedPool requests_;
  SharedPool bytes_;
  std::unordered_map<std::string, std::weak_ptr<Client>> clients_;
  FairQueue<Client> queue_;  // the clients with waiters
  size_t waiting_ = 0;
  uint64_t last_waiter_ = 0;
  Timer serve_timer_;
};

}  // namespace decree::rpc
