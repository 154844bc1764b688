#include "kv/operations/draft.h"

#include <utility>

#include <glog/logging.h>

namespace decree::kv {

const std::optional<KeyCounters>& Draft::CountersOf(const std::string& key) {
  const std::optional<KeyCounters>* const changed = heads_.Find(key);
  return changed != nullptr ? *changed : before_.CountersOf(key);
}

const std::string& Draft::ValueOf(const std::string& key) { return before_.ValueOf(key); }

void Draft::VisitRange(const KeyRange& range, const HeadVisitor& visit) {
  heads_.VisitOver(before_, range, [&](const std::string& key, const KeyCounters& counters) {
    return budget_.Meet(key) && visit(key, counters);
  });
}

void Draft::Change(const std::string& key, KeyRecord record) {
  Add({.key = key, .before = before_.CountersOf(key), .record = std::move(record)});
}

void Draft::DeleteVisited(const Head& head, Revision revision) {
  Add({.key = head.key, .before = head.counters, .record = {.counters = {.modified = revision}, .deleted = true}});
}

void Draft::Add(KeyChange change) {
  CHECK(heads_.Find(change.key) == nullptr) << "a transaction writes a key twice";
  CHECK_EQ(change.record.counters.modified.sub, changes_.size());
  heads_.Set(change.key, change.record.deleted ? std::nullopt : std::optional(change.record.counters));
  changes_.push_back(std::move(change));
}

void Draft::Commit(WritableKeys& keys) {
  for (auto& [key, before, record] : changes_) {
    if (record.deleted) {
      keys.DeleteVisited({.key = std::move(key), .counters = before.value()}, record.counters.modified);
    } else {
      keys.Change(key, std::move(record));
    }
  }
}

}  // namespace decree::kv
