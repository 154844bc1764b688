#include "kv/keys/overlay.h"

#include <algorithm>
#include <map>
#include <utility>

#include <glog/logging.h>

#include "kv/keys/change_records.h"
#include "kv/keys/key_codec.h"
#include "paxos/base/checksum.h"
#include "paxos/base/planted_bug.h"

namespace decree::kv {

Overlay::Seen& Overlay::See(const std::string& key) {
  const auto [found, is_new] = keys_.try_emplace(key);
  if (is_new) found->second.counters = newest_.CountersOf(key);
  return found->second;
}

const std::optional<KeyCounters>& Overlay::CountersOf(const std::string& key) { return See(key).counters; }

const std::optional<KeyRecord>& Overlay::RecordOf(const std::string& key) {
  Seen& seen = See(key);
  if (seen.counters.has_value() && !seen.record.has_value()) {
    seen.record = newest_.RecordWith(key, *seen.counters);
  }
  return seen.record;
}

void Overlay::Change(const std::string& key, KeyRecord record) {
  Seen& seen = See(key);
  const Revision revision = record.counters.modified;
  if (seen.counters.has_value()) record.previous = seen.counters->modified;
  CHECK(record.previous < revision) << "revision " << revision.main << " is not the newest";
  WriteChange(
      key, record, [this](const std::string& written, const std::string& value) { Put(written, value); },
      [this](const std::string& removed) { Remove(removed); });
  seen.is_changed = true;
  if (record.deleted) {
    seen.counters.reset();
    seen.record.reset();
  } else {
    seen.counters = record.counters;
    seen.record = std::move(record);
  }
}

void Overlay::Put(const std::string& key, const std::string& value) {
  Digest(key);
  Digest(value);
  PutUndigested(key, value);
}

void Overlay::PutUndigested(const std::string& key, const std::string& value) {
  bytes_ += key.size() + value.size();
  writes_.Put(key, value);
}

void Overlay::Remove(const std::string& key) {
  bytes_ += key.size();
  Digest(key);
  writes_.Remove(key);
}

// ---- Ranges ----

void Overlay::VisitRange(const KeyRange& range, const std::function<bool(Head)>& visit) const {
  std::map<std::string_view, std::optional<KeyCounters>> changed;
  const auto note = [&](std::string_view head_key, StagedWrites::Value head) {
    if (IsPlanted(PlantedBug::kRangeMissesBatch) && head.has_value()) return;
    changed.emplace(KeyOfHead(head_key), head.has_value() ? std::optional(RequireKeyCounters(*head)) : std::nullopt);
  };
  writes_.Visit(HeadKey(range.first), range.end.empty() ? HeadsEnd() : HeadKey(range.end), note);
  const HeadsAhead nothing{.range = range};
  const auto ahead = std::ranges::find_if(ahead_, [&](const auto& read) { return read->range == range; });
  HeadCursor cursor(writes_.store(), ahead == ahead_.end() ? nothing : **ahead);
  std::optional<Head> stored = cursor.Next();
  for (const auto& [key, counters] : changed) {
    for (; stored.has_value() && stored->key <= key; stored = cursor.Next()) {
      if (stored->key != key && !visit(*std::move(stored))) return;
    }
    if (counters.has_value() && !visit({.key = std::string(key), .counters = *counters})) return;
  }
  while (stored.has_value() && visit(*std::move(stored))) stored = cursor.Next();
}

void Overlay::DeleteVisited(const Head& head, Revision revision) {
  const Seen& seen = keys_.try_emplace(head.key, Seen{.counters = head.counters}).first->second;
  CHECK(seen.counters == head.counters) << "a key has changed since it was visited";
  Change(head.key, {.counters = {.modified = revision}, .deleted = true});
}

// ---- Sessions ----

void Overlay::PutAnswers(uint64_t session, uint64_t first_number, const std::string& block) {
  Put(AnswersKey(session, first_number), block);
}

std::string Overlay::Answers(uint64_t session, uint64_t first_number) const {
  std::optional<std::string> stored = writes_.Get(AnswersKey(session, first_number));
  CHECK(stored.has_value()) << "the store has lost the answers from " << first_number << " of session " << session;
  return *std::move(stored);
}

void Overlay::RemoveAnswers(uint64_t session, uint64_t first_number) { Remove(AnswersKey(session, first_number)); }

void Overlay::PutSession(uint64_t session, const std::string& bytes) { PutUndigested(SessionKey(session), bytes); }

void Overlay::RemoveSession(uint64_t session) { Remove(SessionKey(session)); }

void Overlay::Digest(std::string_view bytes) { digest_ = Checksum(bytes, digest_); }

void Overlay::PutMeta(Meta which, const std::string& bytes) { PutUndigested(MetaKey(which), bytes); }

void Overlay::Flush() {
  bytes_ = 0;
  for (auto& [key, seen] : keys_) {
    if (seen.is_changed) newest_.Set(key, seen.counters);
  }
  keys_.clear();
  ahead_.clear();
}

}  // namespace decree::kv
