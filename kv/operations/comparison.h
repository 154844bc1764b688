#pragma once
// The compares of a transaction. kv.proto says what they mean.

#include "decree/v1/log.pb.h"
#include "kv/keys/keys.h"
#include "kv/operations/budget.h"

namespace decree::kv {

inline bool IsOfRange(const v1::Comparison& comparison) { return comparison.key().empty(); }
inline bool IsByOrder(const v1::Comparison& comparison) {
  return comparison.relation() == v1::Comparison::RELATION_LESS ||
         comparison.relation() == v1::Comparison::RELATION_GREATER;
}

// Whether a comparison holds, which was checked (transaction_check.h). False, too, if it exceeds the budget.
bool Holds(const v1::Comparison& comparison, Keys& keys, Budget& budget);

}  // namespace decree::kv
