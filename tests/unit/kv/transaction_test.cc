// What kv.proto says of transactions, by examples. key_operations_test.cc holds random ones against the model.

#include "kv/operations/transaction.h"

#include "kv/transaction_query.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::HasSubstr;
using v1::CommandResult;

class TransactionTest : public testing::Test {
 protected:
  TransactionTest() { kv_.reads_ahead = true; }

  CommandResult Do(const std::string& txn) { return kv_.ApplyOne(CommandOf(StrCat("txn {", txn, "}"))); }
  bool Holds(const std::string& compare) { return Do(StrCat("compares {", compare, "}")).txn().succeeded(); }
  // KEY=VALUE of each record that the result tells.
  std::string Told(const CommandResult& result) {
    std::string text;
    const Records records = kv_.machine().view()->RecordsOf(result).value();
    for (const v1::KeyValue& kv : records) text += StrCat(kv.key(), "=", kv.value(), " ");
    return text;
  }
  static std::string ProblemOf(const std::string& txn) {
    return std::string(CheckCommand(FromText<v1::Command>(StrCat("txn {", txn, "}"))).message());
  }
  static std::string Times(size_t count, const std::string& text) {
    return count == 0 ? "" : text + Times(count - 1, text);
  }
  void PutKeys(size_t count) {
    std::vector<std::string> puts;
    for (size_t i = 0; i < count; ++i) puts.push_back(PutCommand(StrCat("k", i), ""));
    kv_.Apply(puts);
  }

  paxos::SimulatedFileSystem files_{1};
  OpenStore kv_{files_};
};

TEST_F(TransactionTest, AllWritesShareOneRevisionAndAreOrderedWithinIt) {
  kv_.ApplyOne(PutCommand("old", "gone"));
  EXPECT_EQ(
      Do("then {put {key: 'b' value: '1'}} then {delete {key: 'old'}} then {put {key: 'a' value: '2'}}").revision(),
      3u);
  EXPECT_EQ(kv_.machine().Get("b")->counters.modified, (Revision{.main = 3, .sub = 0}));
  EXPECT_EQ(kv_.machine().Get("a")->counters.modified, (Revision{.main = 3, .sub = 2}));
  EXPECT_EQ(kv_.PreviousOf(kv_.ApplyOne(PutCommand("a", "3", /*return_previous=*/true))), "2");
  EXPECT_EQ(Do("then {delete {key: 'old'}}").revision(), 4u) << "it has changed nothing";
}

TEST_F(TransactionTest, ReadsSeeTheWritesBeforeThemAndComparesDoNot) {
  kv_.Apply({PutCommand("a", "old"), PutCommand("b", "old")});
  EXPECT_EQ(Told(Do("then {get {key: 'a'}} then {put {key: 'a' value: 'new'}} then {delete {key: 'b'}}"
                    "then {txn {compares {key: 'a' value: 'old'} then {range {}}}}")),
            "a=old a=new ");
}

TEST_F(TransactionTest, OneRefusedOperationUndoesAll) {
  const CommandResult result =
      Do("then {counter {key: 'to' add: 10}} then {txn {then {counter {key: 'from' add: -10 min: 0}}}}");
  EXPECT_EQ(result.refusal(), CommandResult::REFUSAL_OUT_OF_BOUNDS);
  EXPECT_EQ(result.refused_operation(), 3u);
  EXPECT_EQ(result.revision(), 1u);
  EXPECT_EQ(kv_.ValueOf("to"), "(none)");
}

TEST_F(TransactionTest, AMissingKeyHasZerosAndNoValueAndAnEmptyRangeIsLikeOne) {
  for (const std::string what : {"key: 'k'", "prefix: 'k'"}) {
    EXPECT_TRUE(Holds(what + " version: 0"));
    EXPECT_TRUE(Holds(what + " exists: false"));
    EXPECT_FALSE(Holds(what + " value: ''"));
    EXPECT_FALSE(Holds(what + " relation: RELATION_NOT_EQUAL value: 'v'"));
  }
  kv_.Apply({PutCommand("k1", "\x01"), PutCommand("k2", "\xff")});
  EXPECT_TRUE(Holds("prefix: 'k' relation: RELATION_GREATER value: '\\0'"));
  EXPECT_FALSE(Holds("prefix: 'k' relation: RELATION_LESS mod_revision: 3"));
}

TEST_F(TransactionTest, AllRangesShareOneBudget) {
  PutKeys(kBudgetKeys / 2);
  const std::string count = "then {range {count_only: true}}";
  EXPECT_EQ(Do(Times(2, count)).refusal(), CommandResult::REFUSAL_NONE);
  const CommandResult result = Do("then {delete {key: 'k1'}}" + Times(kOperationsMax - 1, count));
  EXPECT_EQ(result.refusal(), CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET);
  EXPECT_EQ(result.refused_operation(), 4u);
  EXPECT_EQ(kv_.ValueOf("k1"), "");
  EXPECT_EQ(Do(Times(kOperationsMax, "then {range {limit: 10}}")).txn().revisions_size(), 1280);
}

TEST_F(TransactionTest, ALargeValueIsReturnedOnceAtMost) {
  const std::string key(kKeyBytesMax, 'k');
  kv_.ApplyOne(PutCommand(key, std::string(kValueBytesMax, 'v')));
  EXPECT_EQ(Do("then {range {}}").refusal(), CommandResult::REFUSAL_NONE);
  const std::string twice = Times(2, StrCat("then {get {key: '", key, "'}}"));
  EXPECT_EQ(Do(twice).refusal(), CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET);
  EXPECT_EQ(ReadTransaction(*kv_.machine().view(), FromText<v1::Command>(StrCat("txn {", twice, "}"))).refusal(),
            CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET);
}

TEST_F(TransactionTest, ItsSessionKeepsASmallAnswerThatStillLeadsToWhatWasRead) {
  const uint64_t session = kv_.ApplyOne(OpenSessionCommand()).session();
  kv_.ApplyOne(PutCommand("a", std::string(1000, 'v')));
  const std::string txn = InSession(session, 1, 1, CommandOf("txn {then {get {key: 'a'}} then {delete {key: 'a'}}}"));
  const CommandResult first = kv_.ApplyOne(txn);
  EXPECT_LT(first.ByteSizeLong(), 100u);
  kv_.ApplyOne(PutCommand("a", "other"));
  EXPECT_EQ(Told(kv_.ApplyOne(txn)), StrCat("a=", std::string(1000, 'v'), " "));
  EXPECT_EQ(kv_.ValueOf("a"), "other");
}

TEST_F(TransactionTest, NoKeyMayBeWrittenTwice) {
  const std::string put = "{put {key: 'k'}}";
  EXPECT_THAT(ProblemOf("then" + put + "then {counter {key: 'k' add: 1}}"), HasSubstr("then 2: an earlier operation"));
  EXPECT_THAT(ProblemOf("otherwise {delete_range {prefix: 'k'}} otherwise" + put),
              HasSubstr("otherwise 2: an earlier"));
  EXPECT_THAT(ProblemOf("then {delete {key: 'k'}} then {txn {otherwise" + put + "}}"), HasSubstr("written once"));
  EXPECT_EQ(ProblemOf("then" + put + "otherwise" + put), "");
  EXPECT_EQ(ProblemOf("then {txn {then" + put + "otherwise" + put + "}}"), "");
  EXPECT_EQ(ProblemOf("then {delete {key: 'k'}} then {delete_range {prefix: 'k'}}"), "");
  EXPECT_EQ(Do("then" + put + "then" + put).refusal(), CommandResult::REFUSAL_LIMIT) << "whoever has proposed it";
}

TEST_F(TransactionTest, ItsShapeHasLimits) {
  const auto nested = [](size_t levels) { return Times(levels - 1, "then {txn {") + Times(levels - 1, "}}"); };
  EXPECT_EQ(ProblemOf(nested(4)), "");
  EXPECT_THAT(ProblemOf(nested(5)), HasSubstr("5 levels"));
  const std::string gets = Times(128, "then {get {key: 'k'}}");
  const std::string compares = Times(128, "compares {key: 'k' exists: true}");
  EXPECT_EQ(ProblemOf(compares + gets + Times(128, "otherwise {get {key: 'k'}}")), "");
  EXPECT_THAT(ProblemOf("then {txn {" + gets + "}}"), HasSubstr("129 operations"));
  EXPECT_THAT(ProblemOf("compares {} otherwise {txn {" + compares + "}}"), HasSubstr("129 compares"));
}

TEST_F(TransactionTest, AnErrorSaysWhereItIs) {
  EXPECT_THAT(ProblemOf("then {txn {otherwise {get {}}}}"), HasSubstr("then 1: otherwise 1: the key is empty"));
  EXPECT_THAT(ProblemOf("compares {key: 'k'}"), HasSubstr("compare 1: a compare needs an operand"));
  EXPECT_THAT(ProblemOf("compares {key: 'k' prefix: 'k' version: 1}"), HasSubstr("either a key"));
  EXPECT_THAT(ProblemOf("compares {version: 1}"), HasSubstr("either a key"));
  EXPECT_THAT(ProblemOf("compares {key: 'k' relation: 9 version: 1}"), HasSubstr("relation 9"));
  EXPECT_THAT(ProblemOf("compares {key: 'k' relation: RELATION_LESS exists: true}"),
              HasSubstr("only be compared for equality"));
  EXPECT_THAT(ProblemOf("then {compact {}}"), HasSubstr("of a kind that this version does not know"));
  EXPECT_THAT(ProblemOf("then {range {sort: 4}}"), HasSubstr("must be sorted by"));
  EXPECT_THAT(ProblemOf("then {txn {keys_max: 1}}"), HasSubstr("only the outermost"));
  EXPECT_EQ(kv_.ApplyOne(CommandOf("get {key: 'k'}")).refusal(), CommandResult::REFUSAL_MALFORMED);
}

}  // namespace
}  // namespace decree::kv
