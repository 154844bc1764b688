#include "kv/view.h"

#include <utility>

#include <glog/logging.h>

#include "kv/error_reason.h"
#include "kv/keys/key_codec.h"
#include "kv/keys/record_reader.h"
#include "kv/result.h"

namespace decree::kv {

v1::KeyValue ToKeyValue(std::string_view key, KeyRecord record) {
  v1::KeyValue kv;
  kv.set_key(key.data(), key.size());
  kv.set_value(std::move(record.value));
  kv.set_create_revision(record.counters.create_revision);
  kv.set_mod_revision(record.counters.modified.main);
  kv.set_version(record.counters.version);
  kv.set_lease(record.counters.lease);
  return kv;
}

v1::KeyValue ChangeToKeyValue(std::string_view bytes) {
  StatusOr<KeyChange> change = DecodeKeyChange(bytes);
  CHECK(change.ok()) << change.status();
  return ToKeyValue(change->key, std::move(change->record));
}

std::optional<KeyCounters> View::CountersOf(std::string_view key) const { return ReadCounters(*snapshot_, key); }

std::optional<KeyRecord> View::Get(std::string_view key) const {
  const std::optional<KeyCounters> counters = CountersOf(key);
  if (!counters.has_value()) return std::nullopt;
  return ReadChange(*snapshot_, key, counters->modified);
}

Status View::CheckReadable(uint64_t revision) const {
  if (revision > state_.revision) {
    return WithReason(
        absl::OutOfRangeError(StrCat("revision ", revision, " does not exist yet; the newest is ", state_.revision)),
        ErrorReason::kFutureRevision);
  }
  if (revision < state_.oldest) {
    return WithReason(absl::OutOfRangeError(StrCat("revision ", revision,
                                                   " was compacted; the oldest that can be read is ", state_.oldest)),
                      ErrorReason::kCompacted);
  }
  for (const RevisionJump& jump : jumps_.all()) {
    if (revision <= jump.from || revision >= jump.to) continue;
    return WithReason(
        absl::OutOfRangeError(StrCat(
            "revision ", revision, " is from before a restore or a migration, and this cluster never had it; read at ",
            jump.to, " or later")),
        ErrorReason::kCompacted);
  }
  return OkStatus();
}

StatusOr<std::optional<std::string>> View::Scan(const KeyRange& range, uint64_t revision, const RangeVisitor& visit,
                                                const ScanOptions& options) const {
  RETURN_IF_ERROR(CheckReadable(revision));
  return ScanRange(*snapshot_, *cache_, range, revision == state_.revision ? kNewestRevision : revision, visit,
                   options);
}

KeyRecord View::RecordWith(std::string_view key, const KeyCounters& counters) const {
  return ReadChange(*snapshot_, key, counters.modified);
}

std::optional<Records> View::RecordsOf(const v1::CommandResult& result) const {
  const v1::CommandResult& telling = Telling(result);
  if (telling.range().tells()) return DeletedBy(telling.revision(), telling.range().keys());
  Records records;
  for (const Revision revision : ChangesToldBy(result)) {
    const std::optional<std::string> change = snapshot_->GetUncached(ChangeKey(revision));
    if (!change.has_value()) return std::nullopt;
    records.push_back(ChangeToKeyValue(*change));
  }
  return records;
}

std::optional<Records> View::DeletedBy(uint64_t revision, uint32_t keys) const {
  Records records;
  VisitChanges({.main = revision}, [&](const KeyChange& deletion) {
    if (deletion.record.counters.modified.main != revision) return false;
    const std::optional<std::string> before = snapshot_->GetUncached(ChangeKey(deletion.record.previous));
    if (before.has_value()) records.push_back(ToKeyValue(deletion.key, RequireChangeOf(deletion.key, *before)));
    return before.has_value();
  });
  if (records.size() != keys) return std::nullopt;
  return records;
}

void View::VisitChanges(Revision from, const std::function<bool(const KeyChange&)>& visit) const {
  snapshot_->Scan(ChangeKey(from), ChangeKey({.main = UINT64_MAX, .sub = Revision::kLastSub}),
                  [&](std::string_view, std::string_view bytes) {
                    const StatusOr<KeyChange> change = DecodeKeyChange(bytes);
                    CHECK(change.ok()) << change.status();
                    return visit(*change);
                  });
}

}  // namespace decree::kv
