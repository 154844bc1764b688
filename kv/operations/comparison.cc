#include "kv/operations/comparison.h"

#include <compare>
#include <optional>
#include <string>

#include <glog/logging.h>

#include "kv/operations/key_operations.h"

namespace decree::kv {
namespace {

using v1::Comparison;

bool Satisfies(Comparison::Relation relation, std::strong_ordering order) {
  switch (relation) {
    case Comparison::RELATION_EQUAL:
      return std::is_eq(order);
    case Comparison::RELATION_NOT_EQUAL:
      return std::is_neq(order);
    case Comparison::RELATION_LESS:
      return std::is_lt(order);
    default:
      return std::is_gt(order);
  }
}

// A missing key has counters that are all 0.
std::strong_ordering OrderOfCounters(const Comparison& comparison, const KeyCounters& counters) {
  switch (comparison.operand_case()) {
    case Comparison::kVersion:
      return counters.version <=> comparison.version();
    case Comparison::kCreateRevision:
      return counters.create_revision <=> comparison.create_revision();
    case Comparison::kModRevision:
      return counters.modified.main <=> comparison.mod_revision();
    case Comparison::kLease:
      return counters.lease <=> comparison.lease();
    default:
      CHECK(comparison.has_exists()) << comparison.operand_case();
      return (counters.version > 0) <=> comparison.exists();
  }
}

bool HoldsFor(const Comparison& comparison, const std::string& key, const KeyCounters& counters, Keys& keys,
              Budget& budget) {
  if (comparison.has_number()) {
    if (counters.value_bytes > kNumberBytesMax) return false;
    const std::optional<int64_t> number = counters.version == 0 ? 0 : ParseNumber(keys.ValueOf(key));
    return number.has_value() && Satisfies(comparison.relation(), *number <=> comparison.number());
  }
  if (!comparison.has_value()) return Satisfies(comparison.relation(), OrderOfCounters(comparison, counters));
  if (counters.version == 0) return false;
  // One value that is as long as the operand is paid for by the command's own bytes, and any other need not be read.
  if ((IsOfRange(comparison) || IsByOrder(comparison)) && !budget.Charge(key, counters.value_bytes)) return false;
  if (!IsByOrder(comparison) && counters.value_bytes != comparison.value().size()) {
    return comparison.relation() == Comparison::RELATION_NOT_EQUAL;
  }
  return Satisfies(comparison.relation(), keys.ValueOf(key) <=> comparison.value());
}

}  // namespace

bool Holds(const Comparison& comparison, Keys& keys, Budget& budget) {
  if (!IsOfRange(comparison)) {
    const std::string& key = comparison.key();
    return HoldsFor(comparison, key, keys.CountersOf(key).value_or(KeyCounters()), keys, budget);
  }
  bool holds = HoldsFor(comparison, "", KeyCounters(), keys, budget);
  keys.VisitRange(RangeOf(comparison), [&](const std::string& key, const KeyCounters& counters) {
    holds = budget.Meet(key) && HoldsFor(comparison, key, counters, keys, budget);
    return holds && !comparison.has_exists();  // In that, the first key is like all others.
  });
  return holds;
}

}  // namespace decree::kv
