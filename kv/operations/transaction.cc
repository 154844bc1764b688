#include "kv/operations/transaction.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/operations/comparison.h"
#include "kv/operations/key_operations.h"
#include "kv/operations/listing.h"
#include "kv/transaction_shape.h"
#include "paxos/base/planted_bug.h"

namespace decree::kv {
namespace {

using v1::CommandResult;

// What a record adds to an answer beside the bytes of key and value.
constexpr size_t kRecordOverheadBytes = 32;

}  // namespace

void Transaction::Run() {
  ApproachRanges();
  if (!Run(txn_, outermost_)) return;
  result_.set_changed(!draft_.changes().empty());
  *result_.mutable_txn() = std::move(outermost_);
}

void Transaction::Commit(WritableKeys& keys) {
  if (IsPlanted(PlantedBug::kRefusalKeepsWrites)) result_.set_changed(!draft_.changes().empty());
  if (result_.changed()) draft_.Commit(keys);
}

void Transaction::ApproachRanges() {
  std::vector<std::string> firsts;
  VisitParts(
      txn_,
      [&](const v1::Comparison& comparison) {
        if (IsOfRange(comparison)) firsts.push_back(RangeOf(comparison).first);
      },
      [&](const v1::Command& operation) {
        if (operation.has_range()) firsts.push_back(RangeOf(operation.range()).first);
        if (operation.has_delete_range()) firsts.push_back(RangeOf(operation.delete_range()).first);
      });
  if (firsts.size() < 2) return;
  std::ranges::sort(firsts);
  for (const std::string& first : firsts) {
    before_.VisitRange({.first = first, .end = first + '\0'}, [](const auto&, const auto&) { return false; });
  }
}

bool Transaction::Run(v1::TransactionOperation& txn, v1::TransactionResult& result) {
  Keys& compared = IsPlanted(PlantedBug::kCompareSeesOwnWrites) && begun_ > 0 ? draft_ : before_;
  result.set_succeeded(std::ranges::all_of(
      txn.compares(), [&](const v1::Comparison& comparison) { return Holds(comparison, compared, budget_); }));
  if (!HoldsBudget()) return false;
  return std::ranges::all_of(result.succeeded() ? *txn.mutable_then() : *txn.mutable_otherwise(),
                             [&](v1::Command& operation) { return Run(operation, *result.add_steps()); });
}

bool Transaction::Run(v1::Command& operation, Step& step) {
  ++begun_;
  step.set_operation(operation.operation_case());
  CommandResult& result = *step.mutable_result();
  if (operation.has_txn()) return Run(*operation.mutable_txn(), *result.mutable_txn());
  if (operation.has_get()) {
    Get(operation.get(), step);
  } else if (operation.has_range()) {
    for (const Head& head : List(operation.range(), draft_, *result.mutable_listing())) {
      Tell(head.key, head.counters, step);
    }
  } else {
    Write(operation, step);
  }
  if (!HoldsBudget()) return false;
  if (result.refusal() == CommandResult::REFUSAL_NONE) return true;
  result_ = std::move(result);
  result_.set_refused_operation(begun_);
  return false;
}

bool Transaction::HoldsBudget() {
  if (budget_.holds()) return true;
  result_.set_refusal(CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET);
  result_.set_refused_operation(begun_);
  return false;
}

void Transaction::Get(const v1::GetOperation& get, Step& step) {
  const std::optional<KeyCounters>& counters = draft_.CountersOf(get.key());
  step.mutable_result()->set_found(counters.has_value());
  if (counters.has_value()) Tell(get.key(), *counters, step);
}

void Transaction::Write(v1::Command& operation, Step& step) {
  const size_t changes_before = draft_.changes().size();
  const std::string* const key = KeyWrittenBy(operation);
  const std::optional<KeyCounters> before = key != nullptr ? draft_.CountersOf(*key) : std::nullopt;
  CommandResult& result = *step.mutable_result();
  KeyOperations(draft_, leases_, next_, result).Execute(operation);
  const bool rewrites_value = operation.has_append() || operation.put().keep_value();
  if (rewrites_value && result.changed() && before.has_value()) budget_.Charge(*key, before->value_bytes);
  if (result.previous_revision() != 0) {
    Tell(*key, before.value(), step);
    ClearPrevious(result);
  }
  if (!operation.has_delete_range()) return;
  for (const Draft::KeyChange& deletion : draft_.changes().subspan(changes_before)) {
    if (result.range().tells()) {
      Tell(deletion.key, deletion.before.value(), step);
    } else if (!operation.delete_range().ignore_value_bytes()) {
      budget_.Charge(deletion.key, deletion.before.value().value_bytes);
    }
  }
}

void Transaction::Tell(const std::string& key, const KeyCounters& counters, Step& step) {
  const size_t bytes = key.size() + counters.value_bytes;
  budget_.Charge(key, key.size());
  if (!budget_.Charge(key, counters.value_bytes)) return;
  step.set_records(step.records() + 1);
  outermost_.add_revisions(counters.modified.main);
  outermost_.add_sub_revisions(counters.modified.sub);
  outermost_.set_record_bytes(static_cast<uint32_t>(outermost_.record_bytes() + bytes + kRecordOverheadBytes));
}

}  // namespace decree::kv
