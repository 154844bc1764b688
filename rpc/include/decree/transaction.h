#pragma once
// Transactions from plain arguments.
//
//   client.Txn({Subject::Key("config").version() == 7},
//              Operations().Put("config", text).Add("changes", 1),
//              Operations().Get("config"));
//
// All of this only makes messages, which kv.proto describes; the cluster checks them. For an option that is not offered
// here, change the request that `MakeTxn` returns; that is also what `Client::Async` and `Client::Start` take.

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "decree/v1/kv.pb.h"

namespace decree {

// A value or a number of a key. Comparing it gives a condition for a transaction. There is no <= or >=: use the
// opposite with the two lists swapped. The operators are templates so that 0 is not taken for a null pointer to a
// value.
template <typename Operand>
class Property {
 public:
  template <std::convertible_to<Operand> Other>
  v1::Compare operator==(Other&& other) const {
    return Is(v1::Compare::RELATION_EQUAL, std::forward<Other>(other));
  }
  template <std::convertible_to<Operand> Other>
  v1::Compare operator!=(Other&& other) const {
    return Is(v1::Compare::RELATION_NOT_EQUAL, std::forward<Other>(other));
  }
  template <std::convertible_to<Operand> Other>
  v1::Compare operator<(Other&& other) const {
    return Is(v1::Compare::RELATION_LESS, std::forward<Other>(other));
  }
  template <std::convertible_to<Operand> Other>
  v1::Compare operator>(Other&& other) const {
    return Is(v1::Compare::RELATION_GREATER, std::forward<Other>(other));
  }

 private:
  friend class Subject;
  using Setter = void (*)(v1::Compare&, Operand);

  Property(v1::Compare keys, Setter set_operand) : keys_(std::move(keys)), set_operand_(set_operand) {}

  v1::Compare Is(v1::Compare::Relation relation, Operand operand) const {
    v1::Compare compare = keys_;
    compare.set_relation(relation);
    set_operand_(compare, std::move(operand));
    return compare;
  }

  v1::Compare keys_;
  Setter set_operand_;
};

// What a condition is about: one key, or every key of a range. A missing key has 0 for all numbers, and no condition on
// its value holds. An empty range is like one missing key.
class Subject {
 public:
  static Subject Key(std::string key);
  // The prefix must not be empty.
  static Subject Prefix(std::string prefix);
  // From `first` up to but not including `end`; it is empty if `end` comes first.
  static Subject Range(std::string first, std::string end);

  v1::Compare Exists() const;
  v1::Compare IsMissing() const;
  // Values are ordered as bytes, not as numbers.
  Property<std::string> value() const;
  // The value as a counter. A missing key counts as 0, and no condition holds for a value that is not a number.
  Property<int64_t> number() const;
  Property<uint64_t> version() const;
  Property<uint64_t> create_revision() const;
  Property<uint64_t> mod_revision() const;

 private:
  Subject() = default;

  v1::Compare keys_;
};

// What must all hold. It is not a vector itself, because GCC 12 fails on an initializer list behind `co_await`.
struct Conditions {
  template <std::same_as<v1::Compare>... Compares>
  Conditions(Compares... compares) {
    (all.push_back(std::move(compares)), ...);
  }
  Conditions(std::vector<v1::Compare> compares) : all(std::move(compares)) {}

  std::vector<v1::Compare> all;
};

// A list of operations, each as its namesake in `Client`. Reads see the writes before them, and no key may be written
// twice. The response has a result for each operation of the list that was chosen, in the same order: `range()` for
// List and Count, `delete_range()` for DeletePrefix, `counter()` for Add, Max and Min, and otherwise the operation's
// own name. Errors count operations from 1.
class Operations {
 public:
  Operations& Get(std::string key);
  Operations& List(std::string prefix);
  Operations& Count(std::string prefix);

  Operations& Put(std::string key, std::string value);
  Operations& PutIfAbsent(std::string key, std::string value);
  Operations& Delete(std::string key);
  // The prefix must not be empty.
  Operations& DeletePrefix(std::string prefix);
  // A sum below `min` or above `max` refuses the whole transaction, with REASON_OUT_OF_BOUNDS.
  Operations& Add(std::string key, int64_t amount, std::optional<int64_t> min = {}, std::optional<int64_t> max = {});
  Operations& Max(std::string key, int64_t number);
  Operations& Min(std::string key, int64_t number);
  Operations& Append(std::string key, std::string suffix);

  // A nested transaction. Its conditions, too, see the keys as they were before the outermost one.
  Operations& Txn(Conditions conditions, Operations then);
  Operations& Txn(Conditions conditions, Operations then, Operations otherwise);

 private:
  friend v1::TxnRequest MakeTxn(Conditions conditions, Operations then, Operations otherwise);

  google::protobuf::RepeatedPtrField<v1::TxnOperation> list_;
};

// The request that carries out `then` if all conditions hold, and else `otherwise`.
v1::TxnRequest MakeTxn(Conditions conditions, Operations then, Operations otherwise = {});

}  // namespace decree
