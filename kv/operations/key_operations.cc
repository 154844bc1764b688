#include "kv/operations/key_operations.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "kv/operations/budget.h"
#include "paxos/base/planted_bug.h"

namespace decree::kv {
namespace {

using v1::CommandResult;

// Whether a key that exists is as the operation expects. Compares the value only if the sizes match, so the cost of a
// comparison was paid by the bytes that the client has sent.
template <typename Operation>
bool IsAsExpected(const Operation& operation, const KeyCounters& head, Keys& keys) {
  switch (operation.expected_case()) {
    case Operation::kExpectedValue:
      return head.value_bytes == operation.expected_value().size() &&
             keys.ValueOf(operation.key()) == operation.expected_value();
    case Operation::kExpectedVersion:
      return head.version == operation.expected_version();
    case Operation::kExpectedModRevision:
      return head.modified.main == operation.expected_mod_revision();
    default:
      return false;
  }
}

// Nothing if it is out of bounds.
std::optional<int64_t> NumberAfter(const v1::CounterOperation& counter, std::optional<int64_t> before) {
  int64_t after = 0;
  if (counter.has_raise_to()) {
    after = std::max(before.value_or(INT64_MIN), counter.raise_to());
  } else if (counter.has_lower_to()) {
    after = std::min(before.value_or(INT64_MAX), counter.lower_to());
  } else if (__builtin_add_overflow(before.value_or(0), counter.add(), &after)) {
    return std::nullopt;
  }
  if (counter.has_min() && after < counter.min()) return std::nullopt;
  if (counter.has_max() && after > counter.max()) return std::nullopt;
  return after;
}

}  // namespace

std::optional<int64_t> ParseNumber(const std::string& value) {
  int64_t number = 0;
  const char* const end = value.data() + value.size();
  const std::from_chars_result parsed = std::from_chars(value.data(), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return number;
}

bool PassesGuard(const v1::Command& command, Keys& keys, CommandResult& result) {
  if (!command.has_guard()) return true;
  const v1::CommandGuard& guard = command.guard();
  const std::optional<KeyCounters>& head = keys.CountersOf(guard.key());
  if (guard.create_revision() == (head.has_value() ? head->create_revision : 0)) return true;
  if (IsPlanted(PlantedBug::kGuardAcceptsAnyHolder) && head.has_value() && guard.create_revision() != 0) return true;
  if (IsPlanted(PlantedBug::kGuardAcceptsMissingKey) && !head.has_value()) return true;
  result.set_refusal(CommandResult::REFUSAL_GUARD);
  if (head.has_value()) {
    CommandResult::GuardKey& found = *result.mutable_guard_key();
    found.set_create_revision(head->create_revision);
    found.set_mod_revision(head->modified.main);
    found.set_version(head->version);
  }
  return false;
}

const std::string* KeyWrittenBy(const v1::Command& command) {
  switch (command.operation_case()) {
    case v1::Command::kPut:
      return &command.put().key();
    case v1::Command::kDelete:
      return &command.delete_().key();
    case v1::Command::kCompareAndSwap:
      return &command.compare_and_swap().key();
    case v1::Command::kCompareAndDelete:
      return &command.compare_and_delete().key();
    case v1::Command::kCounter:
      return &command.counter().key();
    case v1::Command::kAppend:
      return &command.append().key();
    default:
      return nullptr;
  }
}

void ClearPrevious(CommandResult& result) {
  result.clear_previous_revision();
  result.clear_previous_sub_revision();
  result.clear_previous_value_bytes();
}

void KeyOperations::Execute(v1::Command& command) {
  switch (command.operation_case()) {
    case v1::Command::kPut:
      return Put(*command.mutable_put());
    case v1::Command::kDelete:
      return Delete(command.delete_());
    case v1::Command::kCompareAndSwap:
      return CompareAndSwap(*command.mutable_compare_and_swap());
    case v1::Command::kCompareAndDelete:
      return CompareAndDelete(command.compare_and_delete());
    case v1::Command::kDeleteRange:
      return DeleteRange(command.delete_range());
    case v1::Command::kCounter:
      return Count(command.counter());
    case v1::Command::kAppend:
      return Append(command.append());
    default:
      LOG(FATAL) << "no operation on keys: " << command.operation_case();
  }
}

// ---- Operations ----

void KeyOperations::Put(v1::PutOperation& put) {
  const bool exists = Find(put.key(), put.return_previous()).has_value();
  if (!exists && (put.keep_value() || put.keep_lease())) return Refuse(CommandResult::REFUSAL_KEY_NOT_FOUND);
  if (put.keep_value()) put.set_value(keys_.ValueOf(put.key()));
  Set(put.key(), std::move(*put.mutable_value()), put.keep_lease() ? std::nullopt : std::optional(put.lease()));
}

void KeyOperations::Delete(const v1::DeleteOperation& del) {
  if (Find(del.key(), del.return_previous()).has_value()) Remove(del.key());
}

void KeyOperations::CompareAndSwap(v1::CompareAndSwapOperation& swap) {
  const std::optional<KeyCounters>& head = Find(swap.key(), /*tells=*/true);
  const bool swaps = head.has_value() ? IsAsExpected(swap, *head, keys_) : swap.expected_absent();
  if (swaps) Set(swap.key(), std::move(*swap.mutable_value()), swap.lease());
}

void KeyOperations::CompareAndDelete(const v1::CompareAndDeleteOperation& del) {
  const std::optional<KeyCounters>& head = Find(del.key(), /*tells=*/true);
  if (head.has_value() && IsAsExpected(del, *head, keys_)) Remove(del.key());
}

void KeyOperations::DeleteRange(const v1::DeleteRangeOperation& del) {
  std::vector<Head> heads;
  Budget budget(del);
  const bool counts_values = !del.ignore_value_bytes() || del.return_previous();
  keys_.VisitRange(RangeOf(del), [&](const std::string& key, const KeyCounters& counters) {
    if (!budget.Meet(key) || (counts_values && !budget.Charge(key, counters.value_bytes))) {
      if (del.partial() && !heads.empty()) result_.mutable_range()->set_next(key);
      return false;
    }
    heads.push_back({.key = key, .counters = counters});
    return true;
  });
  const bool fits = budget.holds() || !result_.range().next().empty();
  if (fits && del.max_create_revision() != 0) {
    std::erase_if(heads, [&](const Head& head) { return head.counters.create_revision > del.max_create_revision(); });
  }
  result_.mutable_range()->set_keys(static_cast<uint32_t>(heads.size()));
  if (!fits) return Refuse(CommandResult::REFUSAL_OVER_BUDGET);
  if (heads.empty()) return;
  result_.set_changed(true);
  result_.mutable_range()->set_tells(del.return_previous());
  for (const Head& head : heads) keys_.DeleteVisited(head, TakeRevision());
}

void KeyOperations::Count(const v1::CounterOperation& counter) {
  const std::optional<KeyCounters>& head = Find(counter.key(), counter.return_previous());
  std::optional<int64_t> before;
  if (head.has_value()) {
    if (head->value_bytes <= kNumberBytesMax) before = ParseNumber(keys_.ValueOf(counter.key()));
    if (!before.has_value()) return Refuse(CommandResult::REFUSAL_NOT_A_NUMBER);
  }
  result_.mutable_numbers()->set_before(before.value_or(0));
  const std::optional<int64_t> after = NumberAfter(counter, before);
  if (!after.has_value()) return Refuse(CommandResult::REFUSAL_OUT_OF_BOUNDS);
  result_.mutable_numbers()->set_after(*after);
  if (after == before) return result_.set_version(head->version);
  Set(counter.key(), StrCat(*after));
}

void KeyOperations::Append(const v1::AppendOperation& append) {
  const std::optional<KeyCounters>& head = Find(append.key(), append.return_previous());
  const uint32_t before = head.has_value() ? head->value_bytes : 0;
  const size_t after = before + append.suffix().size();
  result_.mutable_numbers()->set_before(before);
  if (after > LimitOf(append.length_max(), kBaseValueBytesMax)) return Refuse(CommandResult::REFUSAL_TOO_LONG);
  result_.mutable_numbers()->set_after(static_cast<int64_t>(after));
  if (!head.has_value()) return Set(append.key(), append.suffix());
  if (after == before) return result_.set_version(head->version);
  Set(append.key(), StrCat(keys_.ValueOf(append.key()), append.suffix()));
}

// ---- What they share ----

const std::optional<KeyCounters>& KeyOperations::Find(const std::string& key, bool tells) {
  const std::optional<KeyCounters>& head = keys_.CountersOf(key);
  result_.set_found(head.has_value());
  if (head.has_value() && tells) {
    result_.set_previous_revision(head->modified.main);
    result_.set_previous_sub_revision(head->modified.sub);
    result_.set_previous_value_bytes(head->value_bytes);
  }
  return head;
}

void KeyOperations::Set(const std::string& key, std::string value, std::optional<uint64_t> lease) {
  const std::optional<KeyCounters>& before = keys_.CountersOf(key);
  const uint64_t former_lease = before.has_value() ? before->lease : 0;
  const CommandResult::Refusal refusal = leases_.Reserve(key, former_lease, lease.value_or(0));
  if (refusal != CommandResult::REFUSAL_NONE) return Refuse(refusal);
  KeyCounters counters{.create_revision = next_.main,
                       .modified = TakeRevision(),
                       .version = 1,
                       .lease = lease.value_or(former_lease),
                       .value_bytes = static_cast<uint32_t>(value.size())};
  if (before.has_value()) {
    counters.create_revision = before->create_revision;
    counters.version = before->version + 1;
  }
  result_.set_changed(true);
  result_.set_version(counters.version);
  keys_.Change(key, {.counters = counters, .value = std::move(value)});
}

void KeyOperations::Remove(const std::string& key) {
  result_.set_changed(true);
  keys_.Change(key, {.counters = {.modified = TakeRevision()}, .deleted = true});
}

void KeyOperations::Refuse(CommandResult::Refusal refusal) {
  result_.set_refusal(refusal);
  ClearPrevious(result_);  // An error carries no record.
}

}  // namespace decree::kv
