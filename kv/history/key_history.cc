#include "kv/history/key_history.h"

#include <optional>
#include <utility>

#include "kv/keys/key_codec.h"
#include "kv/keys/record_reader.h"

namespace decree::kv {
namespace {

class KeyHistory {
 public:
  KeyHistory(const Store::Snapshot& snapshot, std::string_view key, const RevisionSpan& span)
      : snapshot_(snapshot), key_(key), span_(span), signposts_(snapshot.NewCursor()) {}

  void Run(const std::function<bool(KeyRecord)>& visit) {
    for (std::optional<Revision> at = Begin(); at.has_value();) {
      KeyRecord record = ReadChange(snapshot_, key_, *at);
      const Revision previous = record.previous;
      if (at->main <= span_.newest && !visit(std::move(record))) return;
      if (at->main <= span_.oldest) return;
      at = previous.main != 0 ? previous : DeletionBefore(*at);
    }
  }

 private:
  // A change from which the newest of the span is a few steps back.
  std::optional<Revision> Begin() {
    const Revision end{.main = span_.newest, .sub = Revision::kLastSub};
    const std::optional<KeyCounters> head = ReadCounters(snapshot_, key_);
    if (head.has_value() && head->modified < end) return head->modified;
    signposts_.Seek(SignpostKey(key_, end));
    if (IsAtSignpost()) return RevisionOfSignpost(signposts_.key());
    return head.has_value() ? head->modified : DeletionBefore(end);
  }

  // For a revision at which the key did not exist. Whether older deletions are still there differs between nodes.
  std::optional<Revision> DeletionBefore(Revision revision) {
    signposts_.SeekBefore(SignpostKey(key_, revision));
    if (!IsAtSignpost()) return std::nullopt;
    const Revision deletion = RevisionOfSignpost(signposts_.key());
    return deletion.main > span_.oldest ? std::optional(deletion) : std::nullopt;
  }

  bool IsAtSignpost() const {
    return signposts_.valid() && signposts_.key() >= SignpostKey(key_, {}) && signposts_.key() < SignpostsEnd(key_);
  }

  const Store::Snapshot& snapshot_;
  const std::string_view key_;
  const RevisionSpan span_;
  Store::Cursor signposts_;
};

}  // namespace

void VisitHistory(const Store::Snapshot& snapshot, std::string_view key, const RevisionSpan& span,
                  const std::function<bool(KeyRecord)>& visit) {
  KeyHistory(snapshot, key, span).Run(visit);
}

}  // namespace decree::kv
