#include "kv/keys/overlay.h"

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

const std::string& Overlay::ValueOf(const std::string& key) {
  Seen& seen = See(key);
  CHECK(seen.counters.has_value()) << "a missing key has no value";
  if (!seen.record.has_value()) seen.record = newest_.RecordWith(key, *seen.counters);
  return seen.record->value;
}

void Overlay::Change(const std::string& key, KeyRecord record) {
  Seen& seen = See(key);
  const Revision revision = record.counters.modified;
  if (seen.counters.has_value()) record.previous = seen.counters->modified;
  CHECK(record.previous < revision) << "revision " << revision.main << " is not the newest";
  WriteChange(
      key, record, [this](const std::string& written, const std::string& value) { Put(written, value); },
      [this](const std::string& removed) { Remove(removed); });
  if (observer_ != nullptr) observer_(key, seen.counters.has_value() ? seen.counters->lease : 0, record);
  seen.is_changed = true;
  if (record.deleted) {
    seen.counters.reset();
    seen.record.reset();
  } else {
    seen.counters = record.counters;
    seen.record = std::move(record);
  }
  if (staged_heads_.has_value()) changed_since_.push_back(key);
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

ChangedHeads Overlay::ReadStagedHeads() const {
  ChangedHeads heads;
  writes_.Visit(HeadKey(""), HeadsEnd(), [&](std::string_view head_key, StagedWrites::Value head) {
    if (IsPlanted(PlantedBug::kRangeMissesBatch) && head.has_value()) return;
    heads.Set(KeyOfHead(head_key), head.has_value() ? std::optional(RequireKeyCounters(*head)) : std::nullopt);
  });
  return heads;
}

void Overlay::VisitRange(const KeyRange& range, const HeadVisitor& visit) {
  if (stored_heads_ == nullptr) stored_heads_ = std::make_shared<StoredHeads>(writes_.store().TakeSnapshot());
  if (!staged_heads_.has_value()) staged_heads_ = ReadStagedHeads();
  for (const std::string& key : std::exchange(changed_since_, {})) staged_heads_->Set(key, CountersOf(key));
  staged_heads_->VisitOver(*stored_heads_, range, visit);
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
  stored_heads_.reset();
  staged_heads_.reset();
  changed_since_.clear();
}

}  // namespace decree::kv
