#pragma once
// What commands do to keys. An operation that is refused changes nothing.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/keys/keys.h"
#include "kv/operations/lease_quota.h"

namespace decree::kv {

// No counter's value is longer: a sign and 19 digits.
inline constexpr size_t kNumberBytesMax = 20;
// Nothing unless the value is a decimal number of 64 bits.
std::optional<int64_t> ParseNumber(const std::string& value);

// Whether the command has no guard, or one that holds. Otherwise `result` becomes the refusal.
bool PassesGuard(const v1::Command& command, Keys& keys, v1::CommandResult& result);
// The key of an operation that writes a single one; null for any other.
const std::string* KeyWrittenBy(const v1::Command& command);
// Makes the result tell no previous record.
void ClearPrevious(v1::CommandResult& result);

// Carries out one write, by itself or in a transaction.
class KeyOperations {
 public:
  // Each change takes `next`, and raises its sub-revision. All references must outlive this object.
  KeyOperations(WritableKeys& keys, LeaseQuota& leases, Revision& next, v1::CommandResult& result)
      : keys_(keys), leases_(leases), next_(next), result_(result) {}

  // `command` is a write, but no transaction, and was checked (command.h). Values are moved out of it.
  void Execute(v1::Command& command);

 private:
  void Put(v1::PutOperation& put);
  void Delete(const v1::DeleteOperation& del);
  void CompareAndSwap(v1::CompareAndSwapOperation& swap);
  void CompareAndDelete(const v1::CompareAndDeleteOperation& del);
  void DeleteRange(const v1::DeleteRangeOperation& del);
  void Count(const v1::CounterOperation& counter);
  void Append(const v1::AppendOperation& append);

  // Notes in the result whether the key exists, and its record if the operation `tells` it. The counters are valid
  // until the key is changed.
  const std::optional<KeyCounters>& Find(const std::string& key, bool tells);
  // Without `lease`, the key keeps the one that it has.
  void Set(const std::string& key, std::string value, std::optional<uint64_t> lease = std::nullopt);
  void Remove(const std::string& key);
  Revision TakeRevision() { return {.main = next_.main, .sub = next_.sub++}; }
  void Refuse(v1::CommandResult::Refusal refusal);

  WritableKeys& keys_;
  LeaseQuota& leases_;
  Revision& next_;
  v1::CommandResult& result_;
};

}  // namespace decree::kv
