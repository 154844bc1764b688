#pragma once
// The state as of one slot, which can be read while later slots are applied.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/history/range_scan.h"
#include "kv/history/revision_jumps.h"
#include "kv/keys/key_record.h"
#include "kv/keys/record_cache.h"
#include "kv/state.h"
#include "kv/store/store.h"
#include "paxos/base/ids.h"
#include "paxos/base/state_machine.h"
#include "paxos/base/status.h"

namespace decree::kv {

using Records = std::vector<v1::KeyValue>;

// Thread-safe. Must not outlive the store.
class View {
 public:
  View(const State& state, std::unique_ptr<const Store::Snapshot> snapshot, std::shared_ptr<RecordCache> cache,
       RevisionJumps jumps = {})
      : state_(state), snapshot_(std::move(snapshot)), cache_(std::move(cache)), jumps_(std::move(jumps)) {}

  const State& state() const { return state_; }
  const std::shared_ptr<const Store::Snapshot>& snapshot() const { return snapshot_; }
  // kOutOfRange if the revision does not exist yet, or not any more.
  Status CheckReadable(uint64_t revision) const;
  // The key's record, or its counters alone; nothing if there is no such key.
  std::optional<KeyCounters> CountersOf(std::string_view key) const;
  std::optional<KeyRecord> Get(std::string_view key) const;
  // Scans like `ScanRange` (range_scan.h), if the revision is readable.
  StatusOr<std::optional<std::string>> Scan(const KeyRange& range, uint64_t revision, const RangeVisitor& visit,
                                            const ScanOptions& options = {}) const;
  // The record that a scan has found with these counters, with its value.
  KeyRecord RecordWith(std::string_view key, const KeyCounters& counters) const;
  // The records that a result tells (result.h). Nothing if a compaction has removed any of them.
  std::optional<Records> RecordsOf(const v1::CommandResult& result) const;
  // Visits all changes that there are, from this revision on and in their order, until `visit` returns false.
  void VisitChanges(Revision from, const std::function<bool(const KeyChange&)>& visit) const;

 private:
  // What the keys held that this revision has deleted, so many of them.
  std::optional<Records> DeletedBy(uint64_t revision, uint32_t keys) const;

  const State state_;
  const std::shared_ptr<const Store::Snapshot> snapshot_;
  const std::shared_ptr<RecordCache> cache_;
  const RevisionJumps jumps_;
};

// The record as clients see it.
v1::KeyValue ToKeyValue(std::string_view key, KeyRecord record);
// The same for a change as the store has it.
v1::KeyValue ChangeToKeyValue(std::string_view bytes);

}  // namespace decree::kv
