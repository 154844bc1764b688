#include "kv/backup/restored_state.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <leveldb/write_batch.h>

#include "kv/keys/change_records.h"
#include "kv/keys/key_record.h"
#include "kv/limits.h"

namespace decree::kv {
namespace {

State StateOf(const v1::BackupHead& head, uint64_t revision_min) {
  return {.applied = paxos::Slot(head.slot()),
          .log_time = paxos::LogTime(head.log_time()),
          .revision = std::max(head.revision(), revision_min),
          .written_at = paxos::LogTime(head.written_at()),
          .oldest = head.oldest_revision(),
          .epoch = head.store_epoch() + 1,
          .digest = head.digest()};
}

RevisionJumps JumpsOf(const v1::BackupHead& head, uint64_t revision_min) {
  std::vector<RevisionJump> jumps;
  for (const v1::BackupJump& jump : head.jumps()) {
    jumps.push_back({.epoch = jump.store_epoch(), .from = jump.from(), .to = jump.to(), .clock_us = jump.clock_us()});
  }
  // This counts for the backup's epoch, so the first leader's jump still follows.
  if (revision_min > head.revision())
    jumps.push_back({.epoch = head.store_epoch(),
                     .from = head.revision(),
                     .to = revision_min,
                     .clock_us = jumps.empty() ? 0 : jumps.back().clock_us});
  return RevisionJumps(std::move(jumps));
}

KeyRecord RecordOf(const v1::BackupChange& change) {
  return {.counters = {.create_revision = change.create_revision(),
                       .modified = {.main = change.revision(), .sub = change.sub_revision()},
                       .version = change.version(),
                       .lease = change.lease(),
                       .value_bytes = static_cast<uint32_t>(change.value().size())},
          .deleted = change.deleted(),
          .previous = {.main = change.previous_revision(), .sub = change.previous_sub_revision()},
          .value = change.value()};
}

}  // namespace

RestoredState::RestoredState(StoreHome& home, StateMachine& machine, const v1::BackupHead& head, uint64_t revision_min)
    : state_(StateOf(head, revision_min)),
      jumps_(JumpsOf(head, revision_min)),
      auth_(head.auth()),
      received_(home, machine, state_.applied, head.bytes()) {
  for (const v1::BackupLease& lease : head.leases()) {
    // Its holder may have renewed it since the backup.
    leases_[lease.id()].ttl_ms = lease.ttl_ms();
    leases_[lease.id()].Renew(state_.log_time);
  }
}

Status RestoredState::Write(const v1::BackupChanges& changes) {
  leveldb::WriteBatch batch;
  for (const v1::BackupChange& change : changes.changes()) {
    const KeyRecord record = RecordOf(change);
    const Revision revision = record.counters.modified;
    RETURN_IF_ERROR(CheckKey(change.key()));
    RETURN_IF_ERROR(CheckValue(change.value()));
    if (revision <= last_ || revision.main > state_.revision || record.previous >= revision) {
      return absl::DataLossError(StrCat("the backup's change of revision ", revision.main, " is out of order"));
    }
    last_ = revision;
    leased_keys_.erase(change.key());
    if (change.lease() != 0 && !change.deleted()) leased_keys_.emplace(change.key(), change.lease());
    WriteChange(
        change.key(), record, [&](const std::string& key, const std::string& value) { batch.Put(key, value); },
        [&](const std::string& key) { batch.Delete(key); });
  }
  return received_.Write(batch);
}

Status RestoredState::WriteLeases(leveldb::WriteBatch& batch) {
  for (const auto& [key, lease] : leased_keys_) {
    const auto found = leases_.find(lease);
    if (found == leases_.end()) return absl::DataLossError("a key has a lease that the backup lacks");
    ++found->second.keys;
    found->second.key_bytes += static_cast<uint32_t>(key.size());
    batch.Put(LeasedKey(lease, key), "");
  }
  for (const auto& [lease, record] : leases_) batch.Put(LeaseKey(lease), record.Encode());
  return OkStatus();
}

Status RestoredState::Install() {
  leveldb::WriteBatch batch;
  RETURN_IF_ERROR(WriteLeases(batch));
  batch.Put(MetaKey(Meta::kState), EncodeState(state_));
  if (!auth_.empty()) batch.Put(MetaKey(Meta::kAuth), auth_);
  if (!jumps_.all().empty()) batch.Put(MetaKey(Meta::kRevisionJumps), jumps_.Encode());
  RETURN_IF_ERROR(received_.Write(batch));
  RETURN_IF_ERROR(received_.Finish());
  return received_.Install();
}

}  // namespace decree::kv
