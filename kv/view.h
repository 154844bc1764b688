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
#include "kv/history/range_scan.h"
#include "kv/keys/key_record.h"
#include "kv/state.h"
#include "kv/store/store.h"
#include "paxos/base/ids.h"
#include "paxos/base/state_machine.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Thread-safe. Must not outlive the store.
class View {
 public:
  View(const State& state, std::unique_ptr<const Store::Snapshot> snapshot)
      : state_(state), snapshot_(std::move(snapshot)) {}

  const State& state() const { return state_; }
  // The key's record, or its counters alone; nothing if there is no such key.
  std::optional<KeyCounters> CountersOf(std::string_view key) const;
  std::optional<KeyRecord> Get(std::string_view key) const;
  // Scans like `ScanRange` (range_scan.h). kOutOfRange if the revision does not exist yet, or
  // not any more.
  StatusOr<std::optional<std::string>> Scan(const KeyRange& range, uint64_t revision, const RangeVisitor& visit,
                                            const ScanOptions& options = {}) const;
  // The record that a scan has found with these counters, with its value.
  KeyRecord RecordWith(std::string_view key, const KeyCounters& counters) const;
  // What the keys held that this revision has deleted, so many of them. Nothing if a compaction has removed any of it.
  std::optional<std::vector<v1::KeyValue>> DeletedBy(uint64_t revision, uint32_t keys) const;
  // Visits all changes that there are, from this revision on and in their order, until `visit` returns false.
  void VisitChanges(Revision from, const std::function<bool(const KeyChange&)>& visit) const;

 private:
  const State state_;
  const std::unique_ptr<const Store::Snapshot> snapshot_;
};

// The record as clients see it.
v1::KeyValue ToKeyValue(std::string_view key, KeyRecord record);

}  // namespace decree::kv
