#include "kv/watch/event_page.h"

#include <algorithm>
#include <utility>

#include "kv/history/compaction.h"

namespace decree::kv {
namespace {

constexpr size_t kEventPageBytes = 64 << 10;
constexpr size_t kFragmentBytes = 1 << 20;
// Bounds the work for changes that do not match.
constexpr size_t kExaminedBytesMax = 2 << 20;

class EventPageBuilder {
 public:
  EventPageBuilder(const WatchFilter& filter, Revision from, uint64_t last, const FindChange& find, uint64_t oldest = 0)
      : filter_(filter), find_(find), oldest_(oldest), page_{.next = std::max(from, Revision{.main = last + 1})} {}

  // Examines the next change. `load` returns it with its value. False if the page is complete or has failed.
  template <typename Load>
  bool Offer(std::string_view key, const KeyRecord& record, const Load& load) {
    const Revision revision = record.counters.modified;
    if (revision >= page_.next) return false;
    const bool matches = filter_.Matches(key, record);
    // A fragment ends only before a match, so that the revision's last part is never empty.
    if (revision.sub == 0 ? bytes_ >= kEventPageBytes || examined_bytes_ >= kExaminedBytesMax
                          : matches && bytes_ >= kFragmentBytes) {
      page_.next = revision;
      return false;
    }
    examined_bytes_ += key.size() + record.counters.value_bytes + sizeof(RecordedChange);
    if (!matches) return true;
    WatchedEvent& event = page_.events.emplace_back(WatchedEvent{.change = load()});
    bytes_ += event.change->bytes();
    if (!filter_.with_previous || record.previous.main == 0) return true;
    // The result must not depend on how far compaction has come.
    if (revision.main > oldest_) event.previous = find_(record.previous);
    lacks_previous_ = event.previous == nullptr;
    if (!lacks_previous_) bytes_ += event.previous->bytes();
    return !lacks_previous_;
  }

  std::optional<EventPage> Finish() { return lacks_previous_ ? std::nullopt : std::optional(std::move(page_)); }

 private:
  const WatchFilter& filter_;
  const FindChange& find_;
  const uint64_t oldest_;
  EventPage page_;
  size_t bytes_ = 0;
  size_t examined_bytes_ = 0;
  bool lacks_previous_ = false;
};

}  // namespace

std::optional<EventPage> ReadRecentEvents(const ChangeRing& ring, const WatchFilter& filter, Revision from,
                                          uint64_t last, const FindChange& find) {
  if (!ring.Covers(from)) return std::nullopt;
  EventPageBuilder builder(filter, from, last, find);
  for (auto at = ring.From(from); at != ring.end(); ++at) {
    if (!builder.Offer((*at)->key, (*at)->record, [&] { return *at; })) break;
  }
  return builder.Finish();
}

EventPage ReadStoredEvents(const View& view, const WatchFilter& filter, Revision from) {
  const Store::Snapshot& snapshot = *view.snapshot();
  const State& state = view.state();
  if (from.main <= state.oldest) {
    const uint64_t oldest = Compaction::OldestWholeRevision(snapshot, state.oldest);
    if (from.main < oldest) return {.oldest = oldest};
  }
  const FindChange find = [&](Revision revision) {
    const std::optional<std::string> bytes = snapshot.Get(ChangeKey(revision));
    return bytes.has_value() ? DecodeRecordedChange(*bytes) : nullptr;
  };
  EventPageBuilder builder(filter, from, state.revision, find, state.oldest);
  snapshot.Scan(ChangeKey(from), ChangeKey({.main = state.revision + 1}),
                [&](std::string_view, std::string_view bytes) {
                  const KeyChange change = RequireAllButValue(bytes);
                  return builder.Offer(change.key, change.record, [&] { return DecodeRecordedChange(bytes); });
                });
  // Compaction removes the records that the oldest revision has replaced.
  return builder.Finish().value_or(EventPage{.oldest = state.oldest + 1});
}

}  // namespace decree::kv
