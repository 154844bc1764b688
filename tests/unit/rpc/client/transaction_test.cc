#include "decree/transaction.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/support/from_text.h"

namespace decree {
namespace {

void ExpectTxn(const v1::TxnRequest& made, const std::string& text) {
  EXPECT_EQ(made.DebugString(), FromText<v1::TxnRequest>(text).DebugString());
}

template <typename Operand>
constexpr bool kComparesWithZero = requires(Property<Operand> property) {
  property == 0;
};
static_assert(kComparesWithZero<uint64_t> && !kComparesWithZero<std::string>);

TEST(MakeTxnTest, ConditionsNameTheirKeysRelationAndOperand) {
  const Subject key = Subject::Key("k");
  ExpectTxn(MakeTxn({key.value() == "", key.version() != 0, Subject::Prefix("p").create_revision() < 3,
                     Subject::Range("a", "b").mod_revision() > 4, key.Exists(), key.IsMissing()},
                    {}),
            R"(compares {key: 'k' value: ''}
               compares {key: 'k' relation: RELATION_NOT_EQUAL version: 0}
               compares {prefix: 'p' relation: RELATION_LESS create_revision: 3}
               compares {first: 'a' end: 'b' relation: RELATION_GREATER mod_revision: 4}
               compares {key: 'k' exists: true}
               compares {key: 'k' exists: false})");
}

TEST(MakeTxnTest, OperationsKeepTheirOrderAndList) {
  ExpectTxn(MakeTxn({}, Operations().Put("a", "1").PutIfAbsent("b", "2").Delete("c").DeletePrefix("d").Append("e", "3"),
                    Operations().Get("f").List("g").Count("h")),
            R"(then {put {key: 'a' value: '1'}} then {put_if_absent {key: 'b' value: '2'}} then {delete {key: 'c'}}
               then {delete_range {prefix: 'd'}} then {append {key: 'e' suffix: '3'}}
               otherwise {get {key: 'f'}} otherwise {range {prefix: 'g'}}
               otherwise {range {prefix: 'h' count_only: true}})");
}

TEST(MakeTxnTest, ACounterHasOnlyTheBoundsThatAreGiven) {
  ExpectTxn(MakeTxn({}, Operations().Add("a", 1).Add("b", -2, 0).Add("c", 3, {}, 0).Max("d", 4).Min("e", 5)),
            R"(then {add {key: 'a' amount: 1}} then {add {key: 'b' amount: -2 min: 0}}
               then {add {key: 'c' amount: 3 max: 0}} then {max {key: 'd' number: 4}} then {min {key: 'e' number: 5}})");
}

TEST(MakeTxnTest, TransactionsNest) {
  ExpectTxn(MakeTxn({}, Operations().Txn({Subject::Key("k").Exists()}, Operations().Get("a"), Operations().Get("b"))),
            "then {txn {compares {key: 'k' exists: true} then {get {key: 'a'}} otherwise {get {key: 'b'}}}}");
}

}  // namespace
}  // namespace decree
