#pragma once
// Carries out a transaction: its compares on the state before, its operations on a draft. kv.proto says what it means.
//
// Like all results, a transaction's has no values. It names the changes that have made the records which it tells, and
// these are read for whoever waits for the answer.

#include <cstdint>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/keys/keys.h"
#include "kv/operations/budget.h"
#include "kv/operations/draft.h"
#include "kv/operations/lease_quota.h"

namespace decree::kv {

class Transaction {
 public:
  // `txn` was checked (transaction_check.h), and its values are moved out of it. Its changes get the sub-revisions of
  // `revision`. All references must outlive this object.
  Transaction(v1::TransactionOperation& txn, Keys& before, LeaseQuota& leases, uint64_t revision,
              v1::CommandResult& result)
      : txn_(txn),
        before_(before),
        leases_(leases),
        result_(result),
        budget_(txn),
        draft_(before, budget_),
        next_{.main = revision} {}

  // Fills in the result, and changes nothing yet.
  void Run();
  // Makes the changes, unless the transaction was refused.
  void Commit(WritableKeys& keys);

 private:
  using Step = v1::TransactionResult::Step;

  // Lets the store find the beginnings of all ranges in ascending order (stored_heads.h).
  void ApproachRanges();
  // These return false if the transaction is refused.
  bool Run(v1::TransactionOperation& txn, v1::TransactionResult& result);
  bool Run(v1::Command& operation, Step& step);
  bool HoldsBudget();

  void Get(const v1::GetOperation& get, Step& step);
  void Write(v1::Command& operation, Step& step);
  // Adds a record to those that are told.
  void Tell(const std::string& key, const KeyCounters& counters, Step& step);

  v1::TransactionOperation& txn_;
  Keys& before_;
  LeaseQuota& leases_;
  v1::CommandResult& result_;
  Budget budget_;
  Draft draft_;
  Revision next_;
  uint32_t begun_ = 0;  // operations
  v1::TransactionResult outermost_;
};

}  // namespace decree::kv
