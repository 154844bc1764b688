#pragma once
// Bounds the requests that a node holds at once, in number and in bytes (rule 12). Clients share the room (SharedPool).
// A request that finds none may wait in line. The line itself is unbounded, so whoever queues requests there must bound
// them.
//
// For the loop's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "rpc/loop/event_loop.h"
#include "rpc/loop/shared_pool.h"

namespace decree::rpc {

class Admission {
 public:
  struct Limits {
    size_t requests_max = 10'000;
    size_t bytes_max = 48 << 20;
  };

  // What a client holds.
  struct Client {
    SharedPool::Part requests;
    SharedPool::Part bytes;
    size_t waiting = 0;  // in line
  };
  using ClientPtr = std::shared_ptr<Client>;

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

  Admission(EventLoop& loop, const Limits& limits)
      : loop_(loop),
        requests_(limits.requests_max),
        bytes_(limits.bytes_max),
        serve_timer_(loop.timers(), [this] { ServeLine(); }) {}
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
    ++client->waiting;
    line_.push_back({std::move(client), std::move(then)});
  }

  size_t bytes_max() const { return bytes_.size(); }
  size_t requests() const { return requests_.held(); }
  size_t bytes() const { return bytes_.held(); }
  size_t waiting() const { return line_.size(); }

 private:
  struct Waiter {
    ClientPtr client;
    std::function<void()> then;
  };

  // Gives each waiter one turn whose client has room. The others keep their positions: whoever takes all room in its
  // turn, and waits again for more, is behind them.
  void ServeLine() {
    auto next = line_.begin();
    for (size_t count = line_.size(); count > 0; --count) {
      const auto waiter = next++;
      if (!HasRoom(*waiter->client, 0)) continue;
      std::list<Waiter> served;
      served.splice(served.begin(), line_, waiter);
      --served.front().client->waiting;
      served.front().then();
    }
  }
  void Leave(Client& client, size_t bytes) {
    requests_.Return(client.requests, 1);
    bytes_.Return(client.bytes, bytes);
    if (!line_.empty() && !serve_timer_.is_set()) serve_timer_.Set(loop_.Now());
  }

  EventLoop& loop_;
  SharedPool requests_;
  SharedPool bytes_;
  std::unordered_map<std::string, std::weak_ptr<Client>> clients_;
  std::list<Waiter> line_;
  Timer serve_timer_;
};

}  // namespace decree::rpc
