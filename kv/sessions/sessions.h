#pragma once
// The clients' sessions: which requests were carried out, and with what result, so that a repeated request is answered
// rather than carried out again.
//
// A client numbers its requests, and tells with each one its floor: the lowest number that is still unanswered. The
// table keeps the answer to every number from the floor on, refusals included, with a hash of the request. Requests
// below the floor are refused, because nothing is known of them any more. Floors never fall. A session that is not used
// for long, in log time, is forgotten as a whole; while it lives, none of its answers is.
//
// This is part of the replicated state: all decisions follow from the commands and their order. (Ongaro, "Consensus:
// Bridging Theory and Practice", §6.3.) Passive, for the applying thread.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "decree/v1/log.pb.h"
#include "kv/keys/overlay.h"
#include "kv/sessions/answer_block.h"
#include "kv/sessions/session_owners.h"
#include "kv/store/store.h"
#include "paxos/base/ids.h"
#include "paxos/base/status.h"

namespace decree::kv {

// These limits are part of the state. They are set with the first session and stay, so that a store rebuilt from the
// log by another version of this program has the same ones.
struct SessionLimits {
  uint64_t sessions = 100'000;
  // How far a request's number may lie above the floor.
  uint64_t window = 65'536;
  // The most bytes of answers that a session may have before it must raise its floor, and the most for all sessions
  // before none may exceed an equal share.
  uint64_t answer_bytes = 8 << 20;
  uint64_t answer_bytes_total = 64 << 20;
  // How long a session may be unused before it expires, in nanoseconds of log time.
  uint64_t idle_time = 600'000'000'000;

  friend bool operator==(const SessionLimits&, const SessionLimits&) = default;
};

v1::SessionLimits ToWire(const SessionLimits& limits);
// Nothing if the limits are invalid.
std::optional<SessionLimits> FromWire(const v1::SessionLimits& limits);

// What is known of a session's request.
enum class RequestFate {
  kUnknownSession,  // it never existed, was closed, or has expired
  kBelowFloor,      // the client has confirmed that it has the answer
  kNotYet,          // it was not carried out, but a copy of it may be under way
  kEnded,           // it has its answer, which is a refusal if the request was settled
};

// A request in a session.
struct SessionRequest {
  uint64_t session = 0;
  uint64_t number = 0;
  uint64_t floor = 0;
  uint64_t hash = 0;  // of the operation; not 0
};

class Sessions {
 public:
  enum class Verdict {
    kNew,       // Carry it out, and keep its result.
    kRepeated,  // It was carried out; this is its answer.
    kUnknown,   // The session never existed, was closed, or has expired.
    kBelowFloor,
    kFull,     // There is no room for its answer. The client may send it again under the same number.
    kReused,   // Another request has this number.
    kSettled,  // It was settled, and will never be carried out.
  };

  // Reads the table from the store.
  static StatusOr<Sessions> Load(const Store& store);

  // Adds a session. If the table is full, another session is evicted (session_owners.h); false if none can be, or
  // if the id is taken.
  bool Open(uint64_t session, const v1::OpenSessionOperation& operation, paxos::LogTime now, Overlay& overlay);
  // False if there is no such session.
  bool Close(uint64_t session, paxos::LogTime now, Overlay& overlay);
  // Forgets a bounded number of expired sessions. The others follow in later slots, but count as gone already.
  void Expire(paxos::LogTime now, Overlay& overlay);

  // Decides what to do with a request. Raises the session's floor to the one that the request names, unless the request
  // itself is below it. Sets `answer` for kRepeated.
  Verdict Admit(const SessionRequest& request, paxos::LogTime now, Overlay& overlay, std::string& answer);
  // Keeps the result of a new request.
  void Keep(const SessionRequest& request, std::string_view result, Overlay& overlay);
  // The result of the request with this number, or nothing if it has none. The session must exist.
  std::optional<std::string> Find(uint64_t session, uint64_t number, Overlay& overlay) const;
  // Whether version 0.1.0 opened the session (legacy_sessions.h). The session must exist.
  bool IsLegacy(uint64_t session) const { return sessions_.at(session).is_legacy(); }
  // Null if there is no such session.
  const std::string* OwnerOf(uint64_t session) const {
    const auto found = sessions_.find(session);
    return found == sessions_.end() ? nullptr : &found->second.owner;
  }
  // What is known of a request. Call it between slots.
  RequestFate FateOf(uint64_t session, uint64_t number, paxos::LogTime now) const;
  // Where a finished request's answer is, and the hash of the request.
  struct Kept {
    uint64_t block = 0;
    uint64_t hash = 0;  // 0 if it was settled before it came
  };
  const Kept& KeptOf(uint64_t session, uint64_t number) const;
  // Makes sure that the request with this number will never be carried out.
  void Settle(uint64_t session, uint64_t number, std::string_view result, Overlay& overlay);

  // Adds the slot's answers to the batch. Call it at the end of each slot.
  void EndSlot(Overlay& overlay);
  // Adds the changed sessions to the batch.
  void Write(Overlay& overlay);

  // How full the table is.
  struct Usage {
    size_t sessions = 0;
    size_t sessions_max = 0;  // 0 if no session was ever opened
    std::string greatest;     // the owner with the most sessions
    size_t of_greatest = 0;
    uint64_t ended_for_others = 0;  // sessions evicted since this process started
  };
  Usage usage() const;

 private:
  // Answers that share a record of the store, which is removed when the floor has passed them all. Blocks are
  // identified by the number of their first answer.
  struct Block {
    uint32_t kept = 0;    // answers at or above the floor
    uint64_t weight = 0;  // of all its answers
  };
  struct Session {
    bool is_legacy() const { return owner.empty(); }

    uint64_t floor = 1;
    std::string owner;
    bool was_used = false;
    paxos::LogTime used;            // approximately, and never too late
    std::map<uint64_t, Kept> kept;  // by number
    std::map<uint64_t, Block> blocks;
    uint64_t answer_bytes = 0;  // in all blocks
  };
  // A block to which the same slot may add answers.
  struct OpenBlock {
    uint64_t first = 0;
    std::string bytes;
    size_t counted_bytes = 0;  // toward the size at which it is closed
  };

  Sessions() = default;

  static SessionOwners::Owned OwnedBy(uint64_t id, const Session& session) {
    return {.owner = session.owner, .session = id, .used = session.used, .was_used = session.was_used};
  }
  void Add(uint64_t id, Session session);
  bool MakeRoom(const std::string& owner, paxos::LogTime now, Overlay& overlay);
  void Touch(uint64_t id, Session& session, paxos::LogTime now);
  void RaiseFloor(uint64_t id, Session& session, uint64_t floor, Overlay& overlay);
  void DropFirstAnswer(uint64_t id, Session& session, Overlay& overlay);
  void KeepAnswer(uint64_t id, uint64_t number, const SessionAnswer& answer, Overlay& overlay);
  // Adds an answer; false if the number already has one.
  bool NoteAnswer(Session& session, uint64_t number, const Kept& kept, size_t result_bytes);
  Status LoadBlock(uint64_t id, uint64_t first, std::string_view bytes);
  // Forgets a session; returns the number of its answers.
  size_t Forget(uint64_t id, Session& session, Overlay& overlay);
  bool IsOver(paxos::LogTime used, paxos::LogTime now) const;
  // Null if there is no such session, or if it has expired.
  Session* FindLive(uint64_t id, paxos::LogTime now);
  bool HasRoom(const Session& session, uint64_t number) const;

  std::optional<SessionLimits> limits_;  // nothing before the first session
  std::unordered_map<uint64_t, Session> sessions_;
  std::set<std::pair<paxos::LogTime, uint64_t>> by_use_;
  SessionOwners owners_;
  std::set<uint64_t> changed_;          // to be written
  std::map<uint64_t, OpenBlock> open_;  // by session, in the slot being applied
  uint64_t answer_bytes_ = 0;
  uint64_t ended_for_others_ = 0;
};

// ---- What the store holds, for readers ----

struct SessionRecord {
  uint64_t floor = 1;
  paxos::LogTime used;
  bool was_used = false;
  std::string owner;
};

std::string EncodeSessionRecord(const SessionRecord& record);
StatusOr<SessionRecord> DecodeSessionRecord(std::string_view bytes);

}  // namespace decree::kv
