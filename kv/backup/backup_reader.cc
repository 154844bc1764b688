#include "kv/backup/backup_reader.h"

#include <utility>

#include <glog/logging.h>

#include "kv/history/revision_jumps.h"
#include "kv/leases/lease_table.h"

namespace decree::kv {
namespace {

v1::BackupChange ToBackup(const KeyChange& change) {
  const KeyRecord& record = change.record;
  v1::BackupChange wire;
  wire.set_key(change.key.data(), change.key.size());
  wire.set_revision(record.counters.modified.main);
  wire.set_sub_revision(record.counters.modified.sub);
  wire.set_previous_revision(record.previous.main);
  wire.set_previous_sub_revision(record.previous.sub);
  wire.set_deleted(record.deleted);
  if (record.deleted) return wire;
  wire.set_value(record.value);
  wire.set_create_revision(record.counters.create_revision);
  wire.set_version(record.counters.version);
  wire.set_lease(record.counters.lease);
  return wire;
}

}  // namespace

v1::BackupHead BackupReader::Head() const {
  const State& state = view_->state();
  v1::BackupHead head;
  head.set_revision(state.revision);
  head.set_oldest_revision(state.oldest);
  head.set_store_epoch(state.epoch);
  head.set_slot(state.applied.value());
  head.set_log_time(state.log_time.value());
  head.set_written_at(state.written_at.value());
  head.set_digest(state.digest);
  head.set_bytes(bytes_);
  const StatusOr<RevisionJumps> jumps =
      RevisionJumps::Decode(view_->snapshot()->Get(MetaKey(Meta::kRevisionJumps)).value_or(std::string()));
  CHECK(jumps.ok()) << jumps.status();
  for (const RevisionJump& jump : jumps->all()) {
    v1::BackupJump& wire = *head.add_jumps();
    wire.set_store_epoch(jump.epoch);
    wire.set_from(jump.from);
    wire.set_to(jump.to);
    wire.set_clock_us(jump.clock_us);
  }
  const Status leases = VisitStoredLeases(*view_->snapshot(), [&head](uint64_t lease, const LeaseRecord& record) {
    v1::BackupLease& wire = *head.add_leases();
    wire.set_id(lease);
    wire.set_ttl_ms(record.ttl_ms);
    wire.set_deadline(record.deadline.value());
  });
  CHECK(leases.ok()) << leases;
  v1::AuthState auth;
  CHECK(auth.ParseFromString(view_->snapshot()->Get(MetaKey(Meta::kAuth)).value_or(std::string())));
  // With the key, a reader of the backup could forge tokens. Without it, no token survives a restore.
  auth.clear_token_key();
  head.set_auth(auth.SerializeAsString());
  return head;
}

BackupReader::Piece BackupReader::Read(Revision from, size_t bytes_max) const {
  Piece piece;
  size_t bytes = 0;
  view_->VisitChanges(from, [&](const KeyChange& change) {
    if (bytes > 0 && bytes >= bytes_max) {
      piece.next = change.record.counters.modified;
      return false;
    }
    bytes += change.key.size() + change.record.value.size() + sizeof(KeyCounters);
    *piece.changes.add_changes() = ToBackup(change);
    return true;
  });
  return piece;
}

}  // namespace decree::kv
