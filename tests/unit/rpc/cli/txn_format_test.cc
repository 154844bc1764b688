#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/cli/txn/format.h"
#include "tests/support/from_text.h"

namespace decree::rpc::cli {
namespace {

using testing::StartsWith;

void ExpectTxn(const std::string& text, const std::string& request) {
  const StatusOr<v1::TxnRequest> parsed = ParseTxn(text);
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->ShortDebugString(), FromText<v1::TxnRequest>(request).ShortDebugString());
}
std::string ErrorOf(const std::string& text) { return std::string(ParseTxn(text).status().message()); }

TEST(TxnFormatTest, ASingleIfIsTheTransactionItself) {
  ExpectTxn("# a remark\r\nif version a > 2\r\n and missing --prefix p/\n\n  put a b # another\nelse\n\tget a\nend",
            "compares {key: 'a' relation: RELATION_GREATER version: 2} compares {prefix: 'p/' exists: false}"
            "then {put {key: 'a' value: 'b'}} otherwise {get {key: 'a'}}");
  ExpectTxn("get a\nif value --range a b != x\nend\n",
            "then {get {key: 'a'}}"
            "then {txn {compares {first: 'a' end: 'b' relation: RELATION_NOT_EQUAL value: 'x'}}}");
}

TEST(TxnFormatTest, ACarriageReturnEndsALineExceptWithinQuotes) {
  ExpectTxn("# \"note\rput a \"x\\\"\ry\" # b\rget c\r",
            "then {put {key: 'a' value: 'x\"\\ry'}} then {get {key: 'c'}}");
  EXPECT_THAT(ErrorOf("get a\r\nget b\rwrong"), StartsWith("3:1: "));
}

TEST(TxnFormatTest, ComparesNumbers) {
  ExpectTxn("if number a > -5\nend", "compares {key: 'a' relation: RELATION_GREATER number: -5}");
}

TEST(TxnFormatTest, OperationsAreWrittenLikeTheirCommands) {
  ExpectTxn("put a b --if-absent", "then {put_if_absent {key: 'a' value: 'b'}}");
  ExpectTxn("del a --previous", "then {delete {key: 'a' return_previous: true}}");
  ExpectTxn("del --range a \"\"", "then {delete_range {first: 'a'}}");
  ExpectTxn("incr a", "then {add {key: 'a' amount: 1}}");
  ExpectTxn("incr a -2 --max 5 --min 0", "then {add {key: 'a' amount: -2 min: 0 max: 5}}");
  ExpectTxn("max a 1\nmin b -1", "then {max {key: 'a' number: 1}} then {min {key: 'b' number: -1}}");
  ExpectTxn("append a b --length-max 9", "then {append {key: 'a' suffix: 'b' length_max: 9}}");
  ExpectTxn("list p --sort create-revision --reverse --limit 1 --keys-only",
            "then {range {prefix: 'p' sort: SORT_CREATE_REVISION reverse: true limit: 1 keys_only: true}}");
  ExpectTxn("count --min-mod-revision 7", "then {range {count_only: true min_mod_revision: 7}}");
}

TEST(TxnFormatTest, WordsHoldAnyBytes) {
  ExpectTxn(R"(put "--a \"b\" #\\" \x00\n#)", R"(then {put {key: '--a "b" #\\' value: '\0\n#'}})");
  ExpectTxn(R"(put end "")", "then {put {key: 'end'}}");
}

TEST(TxnFormatTest, AnErrorNamesLineAndColumn) {
  EXPECT_EQ(ErrorOf("get a\n  put b"), "2:8: expected VALUE");
  EXPECT_EQ(ErrorOf("put a two words"), "1:11: expected the end of the line, not \"words\"");
  EXPECT_EQ(ErrorOf("if version a >= 1"), "1:14: expected one of =, !=, <, >, not \">=\"");
  EXPECT_EQ(ErrorOf("get a\n if exists a\nget b"), "2:2: `if` has no matching `end`");
  EXPECT_THAT(ErrorOf("incr a 9223372036854775808"), StartsWith("1:8: expected AMOUNT, a whole number"));
  EXPECT_THAT(ErrorOf("put a \"b"), StartsWith("1:7: the quote is not closed"));
  EXPECT_THAT(ErrorOf("put a \"b\"c"), StartsWith("1:10: a blank"));
  EXPECT_THAT(ErrorOf("put a \\q"), StartsWith("1:7: \"\\q\" is not a valid escape"));
  EXPECT_THAT(ErrorOf("del --prefix \"\""), StartsWith("1:1: the range has no bounds"));
  EXPECT_THAT(ErrorOf("if exists a\nget a\nand exists b"), StartsWith("3:1: `and` must follow"));
  EXPECT_THAT(ErrorOf("if exists a\nelse\nelse"), StartsWith("3:1: the `if` already has an `else`"));
  EXPECT_THAT(ErrorOf("list --limit 0"), testing::EndsWith("--limit must be 1 or more"));
  EXPECT_THAT(ErrorOf("append a b --length-max 0"), testing::EndsWith("--length-max must be 1 or more"));
  EXPECT_THAT(ErrorOf("end"), StartsWith("1:1: `end` has no matching"));
  EXPECT_THAT(ErrorOf("frob"), StartsWith("1:1: expected put"));
  EXPECT_THAT(ErrorOf("# nothing"), StartsWith("1:1: there is no operation"));
  std::string deep;
  for (int i = 0; i < 128; ++i) deep += "if exists a\n";
  EXPECT_EQ(ErrorOf(deep), "5:1: a transaction may nest at most 4 levels");
}

}  // namespace
}  // namespace decree::rpc::cli
