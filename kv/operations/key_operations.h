#pragma once
// What commands do to keys. Each takes one revision if it changes anything, and changes nothing if it is refused.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/keys/overlay.h"

namespace decree::kv {

// No counter's value is longer: a sign and 19 digits.
inline constexpr size_t kNumberBytesMax = 20;

// Carries out one command.
class KeyOperations {
 public:
  // `revision` is the store's, which a change raises. All references must outlive this object.
  KeyOperations(Overlay& overlay, uint64_t& revision, v1::CommandResult& result)
      : overlay_(overlay), revision_(revision), result_(result) {}

  // `command` has an operation on keys and was checked (command.h). Values are moved out of it.
  void Execute(v1::Command& command);

 private:
  // Refuses the command if the guard does not hold.
  bool Passes(const v1::CommandGuard& guard);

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
  void Set(const std::string& key, std::string value);
  void Remove(const std::string& key);
  void Refuse(v1::CommandResult::Refusal refusal);

  Overlay& overlay_;
  uint64_t& revision_;
  v1::CommandResult& result_;
};

}  // namespace decree::kv
