#include "kv/legacy_store.h"

#include <optional>

#include "kv/keys/key_codec.h"
#include "kv/keys/key_record.h"
#include "paxos/base/byte_reader.h"

namespace decree::kv {
namespace {

constexpr uint8_t kLegacyStateFormat = 4;

std::string EncodeLegacyChange(const KeyChange& change) {
  const KeyRecord& record = change.record;
  const KeyCounters& counters = record.counters;
  std::string bytes;
  PutU8(bytes, record.deleted ? 1 : 0);
  for (const uint64_t field : {counters.create_revision, counters.modified.main, uint64_t{counters.modified.sub},
                               counters.version, counters.lease, record.previous.main, uint64_t{record.previous.sub}}) {
    PutVarint(bytes, field);
  }
  PutString(bytes, change.key);
  return bytes + record.value;
}

}  // namespace

StatusOr<LegacyStore> LegacyStore::Open(paxos::FileSystem& files, const std::string& path, const std::string& owner) {
  constexpr StoreOptions kFewFiles{.open_files_max = 64};
  ASSIGN_OR_RETURN(std::shared_ptr<Store> store, Store::Open(path, files, kFewFiles, *leveldb::Env::Default()));
  LegacyStore legacy(std::move(store));
  const std::optional<std::string> state = legacy.store_->Get(MetaKey(Meta::kState));
  // The node stopped before its first flush, so the log has everything.
  if (!state.has_value()) return legacy;
  if (legacy.store_->Get(MetaKey(Meta::kOwner)) != owner) {
    return absl::FailedPreconditionError(StrCat("the store in ", path, " belongs to another node"));
  }
  ByteReader reader(*state);
  const uint8_t format = reader.U8();
  legacy.applied_ = paxos::Slot(reader.U64());
  reader.U64();  // the log time
  legacy.revision_ = reader.U64();
  if (reader.ok() && format == kLegacyStateFormat) return legacy;
  return absl::FailedPreconditionError(StrCat("the store in ", path, " does not have the format of version 0.1.0"));
}

Status LegacyStore::CheckEquals(const View& view) const {
  const std::unique_ptr<const Store::Snapshot> snapshot = store_->TakeSnapshot();
  Store::Cursor old = snapshot->NewCursor();
  old.Seek(ChangeKey({}));
  // Every revision of that version has exactly one change.
  uint64_t equal_up_to = 1;
  view.VisitChanges({}, [&](const KeyChange& change) {
    const Revision revision = change.record.counters.modified;
    if (!old.valid() || old.key() != ChangeKey(revision) || old.value() != EncodeLegacyChange(change)) return false;
    equal_up_to = revision.main;
    old.Next();
    return true;
  });
  if (equal_up_to == revision_ && view.state().revision == revision_) return OkStatus();
  return absl::DataLossError(StrCat("the store and the log differ at revision ", equal_up_to + 1));
}

}  // namespace decree::kv
