#pragma once
// How much of the state one command may read, delete or return (rule 12). It counts keys and bytes, which are the same
// on every replica, and never blocks or cache misses.

#include <algorithm>
#include <cstddef>
#include <string>

#include "kv/limits.h"

namespace decree::kv {

class Budget {
 public:
  // `operation` has a `keys_max` and a `bytes_max`.
  template <typename Operation>
  explicit Budget(const Operation& operation)
      : keys_max_(LimitOf(operation.keys_max(), kBudgetKeys)),
        bytes_max_(LimitOf(operation.bytes_max(), kBudgetBytes)),
        spares_single_(operation.bytes_max() == 0) {}

  // These return whether the budget still holds.
  // Charges a key that is met in a range.
  bool Meet(const std::string& key) {
    ++keys_;
    return Charge(key, key.size());
  }
  // Charges bytes of a key, or of its value.
  bool Charge(const std::string& key, size_t bytes) {
    if (bytes_ == 0) first_key_ = key;
    spares_single_ = spares_single_ && key == first_key_;
    bytes_ += bytes;
    single_value_bytes_ = std::max(single_value_bytes_, bytes);
    return holds();
  }
  bool holds() const { return keys_ <= keys_max_ && bytes_ <= (spares_single_ ? SingleBytesMax() : bytes_max_); }

 private:
  // The largest key with the largest value, met in a range and returned.
  size_t SingleBytesMax() const { return 2 * kKeyBytesMax + single_value_bytes_; }

  const size_t keys_max_;
  const size_t bytes_max_;
  bool spares_single_;  // and all that was charged belongs to `first_key_`
  std::string first_key_;
  size_t keys_ = 0;
  size_t bytes_ = 0;
  size_t single_value_bytes_ = kBaseValueBytesMax;  // or the largest value charged, if that is more
};

}  // namespace decree::kv
