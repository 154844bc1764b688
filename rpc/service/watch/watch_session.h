#pragma once
// The watches of one stream. They take turns, one page of events at a time, whenever the stream can send.
//
// A watch has no queue, only the position of its next event, so a slow client costs constant memory. A watch that falls
// behind the ring of recent changes catches up from the store's history.
//
// Not thread-safe.

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "kv/watch/event_page.h"
#include "rpc/common/failure.h"
#include "rpc/service/call.h"

namespace decree::rpc {

class WatchService;

struct WatchSpec {
  kv::WatchFilter filter;
  uint64_t from = 1;  // the first revision to report
  bool with_progress = false;
};

struct WatchUpdate {
  static constexpr int64_t kAllWatches = -1;

  int64_t id = kAllWatches;
  std::span<const kv::WatchedEvent> events;
  // The session's next update continues the last revision, unless the watch is removed first.
  bool is_fragment = false;
  // The watch has had every event up to this revision.
  uint64_t revision = 0;
  // If not 0, the watch has ended because of a compaction, and could start again from this revision.
  uint64_t oldest = 0;
  // If not null, the watch has ended because its user may not read its keys any more.
  const Failure* denial = nullptr;
};

// Its functions may call the session.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  // After returning false, the sink must call `WatchSession::Pump` when it becomes ready.
  virtual bool IsReady() = 0;
  virtual void Deliver(const WatchUpdate& update) = 0;
  // This node cannot serve watches any more, and has closed the session.
  virtual void Abort(const Failure& failure) = 0;
};

class WatchSession : public std::enable_shared_from_this<WatchSession> {
 public:
  // Use `WatchService::Open`.
  WatchSession(WatchService& service, uint64_t number, std::string client, CallerIdentity identity, bool needs_quorum,
               WatchSink& sink)
      : service_(service),
        number_(number),
        client_(std::move(client)),
        identity_(std::move(identity)),
        needs_quorum_(needs_quorum),
        sink_(&sink) {}

  bool Has(int64_t id) const { return watches_.contains(id); }
  // `id` must be unused. Delivers nothing before it returns.
  std::optional<Failure> Add(int64_t id, WatchSpec spec);
  void Remove(int64_t id);
  // Asks for an update for `kAllWatches`, once all have caught up.
  void RequestProgress();
  // Delivers updates for as long as the sink is ready.
  void Pump();
  // The sink is not called after this. Closing twice is harmless.
  void Close();

 private:
  friend class WatchService;

  struct Watch {
    WatchSession* session = nullptr;
    int64_t id = 0;
    uint64_t number = 0;  // unique at this node
    WatchSpec spec;
    kv::Revision next;
    uint64_t last_match = 0;     // No later revision matches so far.
    uint64_t auth_revision = 0;  // at which the user was last known to have the permission
    std::optional<std::list<Watch*>::iterator> queued;
    bool was_active = true;  // since the last progress interval began
    bool owes_progress = false;
    bool starts_in_past = false;  // and has read nothing yet
  };

  // Notes that these revisions may have events for the watch.
  void Enqueue(Watch& watch, uint64_t first, uint64_t last);
  void PumpSoon();
  std::optional<Failure> FindDenial(const WatchSpec& spec) const;
  void ReadHistory();
  bool BeginReading();
  void OnPage(Watch& watch, const kv::EventPage& page);
  void SendProgressIfDue();

  WatchService& service_;
  const uint64_t number_;
  const std::string client_;
  const CallerIdentity identity_;
  const bool needs_quorum_;
  WatchSink* sink_;  // null once closed
  std::map<int64_t, Watch> watches_;
  std::list<Watch*> queue_;
  std::optional<uint64_t> progress_from_;  // Progress was requested, and may be reported from this revision on.
  uint64_t history_ticket_ = 0;
  bool is_reading_ = false;
  bool is_pumping_ = false;
  bool is_due_ = false;
};

}  // namespace decree::rpc
