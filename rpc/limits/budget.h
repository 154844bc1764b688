#pragma once
// Bounds the memory that one kind of message takes, over all calls and streams (rule 12). One budget is for answers
// that have not left the node, another for requests that are being read.
//
// An answer is built only while there is room. It holds a piece of the room until gRPC reports that it has gone to the
// network; meanwhile the requests wait, which are small. Likewise a large request is read only while there is room, and
// otherwise waits at its sender.
//
// Clients are served in turn, and so are the holders of each, up to a share. Clients share the room too (SharedPool),
// so that one that does not read, or does not finish what it sends, keeps only itself waiting. If room stays short,
// holders are cancelled that have kept a piece for longer than `patience`, even if they have given back others; those
// that keep the most go first. However much room there is, answers are built only for a while before the loop goes
// round.
//
// For the loop's thread.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "paxos/base/time.h"
#include "rpc/limits/ages.h"
#include "rpc/limits/fair_queue.h"
#include "rpc/limits/shared_pool.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class Budget {
 public:
  struct Limits {
    // The whole room, in bytes. A single message may exceed it, and so may messages that do not wait.
    size_t bytes_max = 48 << 20;
    // The most that one holder may hold.
    size_t share = 8 << 20;
    // Small messages of a holder find room up to this sum whatever else its client holds, so that who reads is served
    // at once. They leave an eighth of the room to other clients.
    size_t least = 16 << 10;
    // Once large answers of this size were built in a turn of the loop, or for this long, the others wait for the next
    // turn.
    size_t turn_bytes = 2 << 20;
    Duration turn_time = Milliseconds(5);
    Duration patience = Seconds(10);
    // What a cancelled holder has done, for the log.
    const char* fault = "not read its responses";
  };
  // A client may fill less of the room with large messages than with small ones, so that these need not wait behind
  // them: most requests of a coordination service are small.
  enum class Size { kSmall, kLarge };
  static Size SizeOf(size_t bytes) { return bytes <= 16 << 10 ? Size::kSmall : Size::kLarge; }

  class Holder;

  // With periods of a quarter of the patience, a piece is old once it was held for the patience, or a quarter longer.
  using HeldAges = Ages<5>;

  // All holders of one client together.
  struct Client {
    FairQueue<Holder>& WaitingFor(Size size) { return waiting[static_cast<size_t>(size)]; }
    FairPosition& PositionFor(Size size) { return positions[static_cast<size_t>(size)]; }

    SharedPool::Part room;
    size_t holders = 0;
    std::array<FairQueue<Holder>, 2> waiting;  // holders with waiters, by size
    std::array<FairPosition, 2> positions;     // among the clients with waiters, by size
  };
  using Clients = std::map<std::string, Client>;

  // Room held by one or several messages. Destroying it gives the room back. It must not outlive its holder.
  class Piece {
   public:
    Piece() = default;
    Piece(Piece&& other) noexcept
        : holder_(std::exchange(other.holder_, nullptr)),
          bytes_(std::exchange(other.bytes_, 0)),
          since_(other.since_),
          is_excused_(std::exchange(other.is_excused_, false)) {}
    Piece& operator=(Piece&& other) noexcept {
      std::swap(holder_, other.holder_);
      std::swap(bytes_, other.bytes_);
      std::swap(since_, other.since_);
      std::swap(is_excused_, other.is_excused_);
      return *this;
    }
    ~Piece() { Resize(0); }

    // Whether it holds anything.
    explicit operator bool() const { return holder_ != nullptr; }
    size_t bytes() const { return bytes_; }
    // Corrects the size once it is known.
    void Resize(size_t bytes);
    // The holder can do nothing to give this back sooner, and is not cancelled for it.
    void Excuse();
    // Takes over the room of another piece of the same holder. The sum counts as old as the older of the two.
    void Join(Piece other);

   private:
    friend class Holder;
    using Since = HeldAges::Period;
    Piece(Holder& holder, size_t bytes, Since since) : holder_(&holder), bytes_(bytes), since_(since) {}

    Holder* holder_ = nullptr;
    size_t bytes_ = 0;
    Since since_ = 0;
    bool is_excused_ = false;
  };

  // One that takes answers or sends requests: a stream, or a connection with all its unary calls.
  class Holder {
   public:
    // `client` names the client whose share this holder uses. `cancel` makes gRPC release everything that it holds for
    // this party, and returns the party's name for the log.
    Holder(Budget& budget, const std::string& client, std::function<std::string()> cancel);
    // By then nothing may be held, and nobody may wait.
    ~Holder();
    Holder(const Holder&) = delete;
    Holder& operator=(const Holder&) = delete;

    // Whether an answer may be built, or a request read, right now.
    bool HasRoom(Size size) const {
      return WaitingFor(size).empty() && HasShare() && Fits(size) && !budget_.IsTurnOver(Size::kSmall) &&
             (size == Size::kSmall || !budget_.IsTurnOver(Size::kLarge));
    }
    // Whether its client may hold more, however much of that this holder has.
    bool HasClientRoom() const { return budget_.room_.HasRoomFor(client_->second.room); }
    // Calls `then` exactly once. With `has_room` there is room, which must be used before `then` returns. Without it,
    // the time `until` has come or the holder is closed; `then` may run before this returns.
    void Await(Size size, Time until, std::function<void(bool has_room)> then);
    // The same, but calls `then` at once if there is room. `size` is called only if room is short.
    template <typename SizeOf, typename Then>
    void WhenRoom(Time until, const SizeOf& size, Then then) {
      if (HasRoom(Size::kLarge)) return then(true);
      const Size wanted = size();
      if (HasRoom(wanted)) return then(true);
      Await(wanted, until, std::move(then));
    }
    // Takes room for so many bytes, whether or not there is any.
    Piece Charge(size_t bytes);
    // Closes the holder: all waiters, present and future, are told that there is no room.
    void Close();

    size_t held() const { return held_; }
    size_t waiting() const { return waiting_[0].size() + waiting_[1].size(); }

   private:
    friend class Budget;
    friend class Piece;
    struct Waiter {
      Waiter(Size message, std::function<void(bool)> action) : size(message), then(std::move(action)) {}
      const Size size;
      std::function<void(bool)> then;
      std::optional<Timer> deadline;
    };

    bool HasShare() const { return held_ < budget_.limits_.share; }
    bool Fits(Size size) const {
      const SharedPool& room = budget_.room_;
      if (size == Size::kLarge) return room.HasRoomFor(client_->second.room, 1);
      return HasClientRoom() || (held_ < budget_.limits_.least && room.free() > room.size() / 8);
    }
    // Whether somebody waits whose client holds no more than this one's.
    bool IsInTheWay() const { return client_->second.room.held >= budget_.held_by_waiting_; }
    std::list<Waiter>& WaitingFor(Size size) { return waiting_[static_cast<size_t>(size)]; }
    const std::list<Waiter>& WaitingFor(Size size) const { return waiting_[static_cast<size_t>(size)]; }
    FairPosition& PositionFor(Size size) { return positions_[static_cast<size_t>(size)]; }
    void Hold(size_t bytes);
    void Leave(size_t bytes);
    void End(std::list<Waiter>::iterator waiter, bool has_room);

    Budget& budget_;
    const Clients::iterator client_;
    const std::function<std::string()> cancel_;
    size_t held_ = 0;
    HeldAges ages_;  // of what it holds, without excused pieces
    Time cancelled_;
    std::array<std::list<Waiter>, 2> waiting_;  // by size
    std::array<FairPosition, 2> positions_;     // among its client's holders with waiters, by size
    bool is_closed_ = false;
    const std::list<Holder*>::iterator position_;  // among all holders
  };

  Budget(Scheduler& loop, const Limits& limits);
  ~Budget();
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;

  // Closes all holders.
  void Close();
  size_t held() const { return room_.held(); }

 private:
  // Whether messages of this size must wait for the loop's next turn. In each turn one large one may be built, however
  // many small ones there are.
  bool IsTurnOver(Size size) const;
  void NoteBuilt(size_t bytes);
  FairQueue<Client>& QueueFor(Size size) { return queues_[static_cast<size_t>(size)]; }
  // Serves waiters as far as there is room.
  void Serve();
  // Serves waiters for messages of this size. True if some still wait for what others hold.
  bool ServeQueue(Size size);
  // The holder of this client that is to be served next; null if none has room. Notes whether one waits for what others
  // hold.
  Holder* NextOf(Client& client, Size size, bool& is_short);
  void ServeSoon();
  // Cancels holders that have kept something for too long, if others wait for it.
  void CancelTheIdle();

  Scheduler& loop_;
  const Limits limits_;
  SharedPool room_;
  size_t held_by_waiting_ = SIZE_MAX;  // the least that a client held, of those who waited for room at the last look
  uint64_t turn_ = 0;                  // the loop's turn in which `built_` was counted
  size_t built_ = 0;                   // bytes of large answers built in that turn
  bool is_closed_ = false;
  Clients clients_;
  std::list<Holder*> holders_;
  std::array<FairQueue<Client>, 2> queues_;  // clients with waiters, by size
  std::list<Holder::Waiter> ended_;          // kept until the next look, because a timer must outlive its own action
  Timer serve_timer_;
  Timer look_timer_;
};

}  // namespace decree::rpc
