#include "kv/operations/needs.h"

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

// The keys that a command looks up, each with the sizes of values that it reads.
std::string LookupsOf(const std::string& command) {
  Needs needs;
  needs.Add(command);
  std::string text;
  for (const Lookup& key : needs.keys)
    text += StrCat(std::string(key.key), "[", key.value_bytes_first, ",", key.value_bytes_end, ")");
  return text;
}

TEST(NeedsTest, KeysAreFoundInTheBytes) {
  EXPECT_EQ(LookupsOf(PutCommand("k", "v")), "k[0,0)");
  EXPECT_EQ(LookupsOf(InSession(7, 1, 1, DeleteCommand("k"))), "k[0,0)");
  EXPECT_EQ(LookupsOf(CommandOf("compare_and_delete {key: 'k' expected_value: 'old'}")), "k[3,4)");
  EXPECT_EQ(LookupsOf(CommandOf("counter {key: 'k' add: 1}")), "k[0,21)");
  EXPECT_EQ(LookupsOf(CommandOf("append {key: 'k' suffix: 's' length_max: 9}")), "k[0,9)");
  const std::string swap =
      CommandOf("guard {key: 'lock'} compare_and_swap {key: 'k' value: 'v' expected_value: 'older'}");
  EXPECT_EQ(LookupsOf(swap), "lock[0,0)k[5,6)");
  for (size_t size = 0; size < swap.size(); ++size) LookupsOf(swap.substr(0, size));  // No byte behind it is read.
  EXPECT_EQ(LookupsOf(CommandOf("txn {compares {key: 'a' value: 'old'} then {get {key: 'b'}}"
                                "otherwise {txn {then {counter {key: 'c'}}}}}")),
            "a[3,4)b[0,0)c[0,21)");
  EXPECT_EQ(LookupsOf(OpenSessionCommand()), "");
  EXPECT_EQ(LookupsOf("\xff\xff\xff\xff"), "");
}

TEST(NeedsTest, WhoAsksForLessIsChargedLess) {
  const auto work = [](const std::string& text) { return WorkOf(FromText<v1::Command>(text)); };
  EXPECT_EQ(work("put {key: 'k'}"), 0u);
  EXPECT_EQ(work("append {}"), kBaseValueBytesMax);
  EXPECT_EQ(work("append {length_max: 100}"), 100u);
  EXPECT_LT(work("delete_range {keys_max: 1}"), work("delete_range {}"));
  EXPECT_EQ(work("txn {compares {key: 'k' value: 'v'} then {put {}} otherwise {get {}}}"), 0u);
  EXPECT_EQ(work("txn {compares {key: 'k' relation: RELATION_LESS value: ''} bytes_max: 100}"), 100u);
  EXPECT_LT(work("txn {then {range {}} keys_max: 1}"), work("txn {otherwise {range {}}}"));
}

TEST(NeedsTest, SlotsWithMuchWorkAreNotAppliedTogether) {
  paxos::SimulatedFileSystem files(1);
  OpenStore kv(files);
  for (const std::string& command : {CommandOf("append {key: 'k'}"), CommandOf("delete_range {prefix: 'k'}")}) {
    std::vector<std::function<void()>> reads;
    EXPECT_FALSE(kv.machine().ReadAhead({.slot = paxos::Slot(2), .commands = {command}}, reads));
    EXPECT_TRUE(reads.empty());
    EXPECT_TRUE(kv.machine().ReadAhead({.slot = paxos::Slot(1), .commands = {command}}, reads));
    EXPECT_EQ(reads.size(), 1u);
  }
}

}  // namespace
}  // namespace decree::kv
