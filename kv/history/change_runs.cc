#include "kv/history/change_runs.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/keys/key_record.h"

namespace decree::kv {
namespace {

// A seek reads a block at each of LevelDB's levels, so a shorter run is cheaper to look up.
constexpr size_t kRunMin = 4;
constexpr size_t kKeysMax = 256;
constexpr size_t kValueBytesAheadMax = 256 << 10;

bool Follows(Revision before, Revision after) {
  return after == Revision{.main = before.main + 1} || after == Revision{.main = before.main, .sub = before.sub + 1};
}

}  // namespace

void ChangeRuns::ReadAhead(const KeyRange& range, size_t keys_max) {
  read_.clear();
  if (keys_max < kRunMin) return;
  if (!heads_.has_value()) heads_ = snapshot_.NewCursor();
  const std::string end = range.end.empty() ? HeadsEnd() : HeadKey(range.end);
  std::vector<Revision> revisions;
  size_t bytes = 0;
  for (heads_->Seek(HeadKey(range.first)); heads_->valid() && heads_->key() < end; heads_->Next()) {
    const KeyCounters counters = RequireKeyCounters(heads_->value());
    last_key_ = KeyOfHead(heads_->key());
    revisions.push_back(counters.modified);
    bytes += counters.value_bytes;
    if (revisions.size() == std::min(keys_max, kKeysMax) || bytes >= kValueBytesAheadMax) break;
  }
  std::sort(revisions.begin(), revisions.end());
  for (size_t first = 0, next = 1; next <= revisions.size(); ++next) {
    if (next < revisions.size() && Follows(revisions[next - 1], revisions[next])) continue;
    if (next - first >= kRunMin) ReadRun(std::span(revisions).subspan(first, next - first));
    first = next;
  }
}

void ChangeRuns::ReadRun(std::span<const Revision> run) {
  if (!changes_.has_value()) changes_ = snapshot_.NewCursor();
  for (const Revision& revision : run) {
    const std::string key = ChangeKey(revision);
    &revision == run.data() ? changes_->Seek(key) : changes_->Next();
    // The previous revision may have changed other keys too.
    if (!changes_->valid() || changes_->key() != key) return;
    read_.emplace_hint(read_.end(), revision, changes_->value());
  }
}

std::optional<std::string> ChangeRuns::Take(Revision revision) {
  auto found = read_.extract(revision);
  return found.empty() ? std::nullopt : std::optional(std::move(found.mapped()));
}

}  // namespace decree::kv
