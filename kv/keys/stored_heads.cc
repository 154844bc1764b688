#include "kv/keys/stored_heads.h"

#include <algorithm>
#include <iterator>

#include "kv/keys/key_codec.h"
#include "kv/keys/record_reader.h"
#include "kv/store/counted_reads.h"

namespace decree::kv {
namespace {

// Passing this much takes some tens of milliseconds.
constexpr uint64_t kLitterBytes = 4 << 20;
// A key that is often written is in several tables.
constexpr uint64_t kCopiesMax = 16;
// About what a head takes in a table beside its key.
constexpr size_t kHeadBytes = 24;

}  // namespace

StoredHeads::Position StoredHeads::Find(const std::string& first, Position known) {
  if (known == found_.end() ? nothing_from_.has_value() && *nothing_from_ <= first : known->second.sought <= first) {
    return known;
  }
  if (!cursor_.has_value()) cursor_ = snapshot_->NewCursor();
  after_cursor_ == first ? cursor_->Next() : cursor_->Seek(HeadKey(first));
  if (!cursor_->valid() || KindOf(cursor_->key()) != Kind::kHead) {
    after_cursor_.reset();
    nothing_from_ = first;
    return found_.end();
  }
  std::string key(KeyOfHead(cursor_->key()));
  after_cursor_ = key + '\0';
  return found_.insert_or_assign(known, std::move(key), Found{RequireKeyCounters(cursor_->value()), first});
}

void StoredHeads::VisitRange(const KeyRange& range, const HeadVisitor& visit) {
  std::string first = range.first;
  for (Position at = Find(first, found_.lower_bound(first)); at != found_.end(); at = Find(first, std::next(at))) {
    if (!range.Contains(at->first) || !visit(at->first, at->second.counters)) return;
    first.assign(at->first).push_back('\0');
  }
}

void StoredHeads::ReadAhead(std::vector<RangeLookup> lookups) {
  const CountedReads counted(bytes_read_);
  std::ranges::sort(lookups, {}, [](const RangeLookup& lookup) -> const std::string& { return lookup.range.first; });
  for (const RangeLookup& lookup : lookups) ReadAhead(lookup);
}

void StoredHeads::ReadAhead(const RangeLookup& lookup) {
  const uint64_t read_before = bytes_read_;
  size_t keys = 0;
  size_t bytes = 0;
  std::string last;  // the key at which it has stopped; empty if there was no other
  VisitRange({.first = lookup.range.first, .end = {}}, [&](const std::string& key, const KeyCounters& counters) {
    bytes += key.size() + (lookup.reads_values ? counters.value_bytes : 0);
    const bool goes_on =
        lookup.range.Contains(key) && ++keys <= lookup.keys_max && (keys == 1 || bytes <= lookup.bytes_max);
    if (!goes_on) last = key;
    if (goes_on && lookup.reads_values) ReadChangeBytes(*snapshot_, counters.modified);
    return goes_on;
  });
  if (bytes_read_ - read_before > kLitterBytes + kCopiesMax * (bytes + keys * kHeadBytes)) {
    littered_ = {.first = lookup.range.first, .end = std::move(last)};
  }
}

}  // namespace decree::kv
