#pragma once
// Reads a watcher's next events, from the ring of recent changes or from the store's history. Each read takes bounded
// time and memory.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "kv/key_range.h"
#include "kv/view.h"
#include "kv/watch/change_ring.h"

namespace decree::kv {

struct WatchFilter {
  KeyRange range;
  bool no_puts = false;
  bool no_deletes = false;
  bool with_previous = false;

  bool Matches(std::string_view key, const KeyRecord& record) const {
    return !(record.deleted ? no_deletes : no_puts) && range.Contains(key);
  }
};

struct WatchedEvent {
  ChangePtr change;
  ChangePtr previous;  // null unless the filter asks for it and the key existed
};

struct EventPage {
  // Whole revisions of about 64 KiB in all. A page ends within a revision only beyond 1 MiB.
  std::vector<WatchedEvent> events;
  Revision next;
  // If not 0, the events were compacted, and this is the oldest revision from which the watch could start.
  uint64_t oldest = 0;

  bool is_fragment() const { return next.sub != 0; }
};

// Returns null if the change is not available.
using FindChange = std::function<ChangePtr(Revision)>;

// Reads up to revision `last`. Returns nothing if the ring lacks `from`, or `find` a previous record.
std::optional<EventPage> ReadRecentEvents(const ChangeRing& ring, const WatchFilter& filter, Revision from,
                                          uint64_t last, const FindChange& find);
// Reads up to the view's revision. For any thread.
EventPage ReadStoredEvents(const View& view, const WatchFilter& filter, Revision from);

}  // namespace decree::kv
