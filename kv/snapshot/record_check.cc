#include "kv/snapshot/record_check.h"

#include <optional>

#include "kv/keys/key_codec.h"
#include "kv/keys/key_record.h"

namespace decree::kv {
namespace {

bool IsRecord(Kind kind, std::string_view key, std::string_view value) {
  switch (kind) {
    case Kind::kHead:
      return DecodeKeyCounters(value).ok();
    case Kind::kChange: {
      const StatusOr<KeyChange> change = DecodeKeyChange(value);
      return change.ok() && key == ChangeKey(change->record.counters.modified);
    }
    case Kind::kLeasedKey:
    case Kind::kSignpost:
      return value.empty();
    default:
      return true;
  }
}

}  // namespace

Status CheckRecord(std::string_view key, std::string_view value) {
  const std::optional<Kind> kind = KindOf(key);
  if (kind.has_value() && IsRecord(*kind, key, value)) return OkStatus();
  return absl::DataLossError("a snapshot has a record that is malformed");
}

}  // namespace decree::kv
