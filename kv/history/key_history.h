#pragma once
// Walks back over the changes of one key: along its chain, and from the change that has created it to the deletion
// before, which has a signpost.

#include <cstdint>
#include <functional>
#include <string_view>

#include "kv/keys/key_record.h"
#include "kv/store/store.h"

namespace decree::kv {

// Inclusive.
struct RevisionSpan {
  uint64_t oldest = 0;
  uint64_t newest = 0;
};

// Visits the key's changes, newest first, until `visit` returns false. The last is what the key held at the span's
// oldest revision, which no compaction may have passed.
void VisitHistory(const Store::Snapshot& snapshot, std::string_view key, const RevisionSpan& span,
                  const std::function<bool(KeyRecord)>& visit);

}  // namespace decree::kv
