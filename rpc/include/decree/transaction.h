#pragma once
// Transactions from plain arguments.
//
//   client.Txn({Subject::Key("config").version() == 7},
//              Operations().Put("config", text).Add("changes", 1),
//              Operations().Get("config"));
//
// All of this only makes messages, which kv.proto describes; the cluster checks them. For an option that is not offered
// here, change the request that `MakeTxn` returns.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "decree/v1/kv.pb.h"

namespace decree {

// A value or a number of a key. Comparing it gives a condition for a transaction.
template <typename Operand>
class Property {
 public:
  v1::Compare operator==(Operand operand) const { return Is(v1::Compare::RELATION_EQUAL, std::move(operand)); }
  v1::Compare operator!=(Operand operand) const { return Is(v1::Compare::RELATION_NOT_EQUAL, std::move(operand)); }
  v1::Compare operator<(Operand operand) const { return Is(v1::Compare::RELATION_LESS, std::move(operand)); }
  v1::Compare operator>(Operand operand) const { return Is(v1::Compare::RELATION_GREATER, std::move(operand)); }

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
  static Subject Prefix(std::string prefix);
  // From `first` up to but not including `end`.
  static Subject Range(std::string first, std::string end);

  v1::Compare Exists() const;
  v1::Compare IsMissing() const;
  // Values are ordered as bytes, not as numbers.
  Property<std::string> value() const;
  Property<uint64_t> version() const;
  Property<uint64_t> create_revision() const;
  Property<uint64_t> mod_revision() const;

 private:
  Subject() = default;

  v1::Compare keys_;
};

// A list of operations, each as its namesake in `Client`. The response has a result for each, in the same order. Reads
// see the writes before them, and no key may be written twice.
class Operations {
 public:
  Operations& Get(std::string key);
  Operations& List(std::string prefix);
  Operations& Count(std::string prefix);

  Operations& Put(std::string key, std::string value);
  Operations& PutIfAbsent(std::string key, std::string value);
  Operations& Delete(std::string key);
  Operations& DeletePrefix(std::string prefix);
  // A sum below `min` or above `max` refuses the whole transaction, with REASON_OUT_OF_BOUNDS.
  Operations& Add(std::string key, int64_t amount, std::optional<int64_t> min = {}, std::optional<int64_t> max = {});
  Operations& Max(std::string key, int64_t number);
  Operations& Min(std::string key, int64_t number);
  Operations& Append(std::string key, std::string suffix);

  // A nested transaction.
  Operations& Txn(std::vector<v1::Compare> conditions, Operations then, Operations otherwise);

 private:
  friend v1::TxnRequest MakeTxn(std::vector<v1::Compare> conditions, Operations then, Operations otherwise);

  google::protobuf::RepeatedPtrField<v1::TxnOperation> list_;
};

// The request that carries out `then` if all conditions hold, and else `otherwise`.
v1::TxnRequest MakeTxn(std::vector<v1::Compare> conditions, Operations then, Operations otherwise = {});

}  // namespace decree
