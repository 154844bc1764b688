#include "kv/operations/key_operations.h"

#include "tests/support/random_requests.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class KeyOperationsTest : public testing::Test {
 protected:
  v1::CommandResult Do(const std::string& text) { return kv_.ApplyOne(CommandOf(text)); }

  paxos::SimulatedFileSystem files_{1};
  OpenStore kv_{files_};
};

TEST_F(KeyOperationsTest, AGuardFencesOffTheFormerHolderOfALock) {
  const std::string write = "guard {key: 'lock' create_revision: 2} put {key: 'k' value: 'v'}";
  Do("put {key: 'lock' value: 'first'}");
  Do("put {key: 'lock' value: 'first, renewed'}");
  EXPECT_TRUE(Do(write).changed());
  EXPECT_TRUE(Do("compare_and_delete {key: 'lock' expected_version: 2}").changed());
  EXPECT_EQ(Do(write).refusal(), v1::CommandResult::REFUSAL_GUARD);
  const uint64_t second = Do("put {key: 'lock' value: 'second'}").revision();
  EXPECT_EQ(Do(write).guard_key().create_revision(), second);
  EXPECT_EQ(kv_.machine().state().revision, second);
}

TEST_F(KeyOperationsTest, ACounterNeverWrapsAround) {
  Do("counter {key: 'n' add: -9223372036854775808}");
  EXPECT_EQ(Do("counter {key: 'n' add: -1}").refusal(), v1::CommandResult::REFUSAL_OUT_OF_BOUNDS);
  EXPECT_EQ(kv_.ValueOf("n"), "-9223372036854775808");
  EXPECT_EQ(Do("counter {key: 'n' add: 9223372036854775807}").numbers().after(), -1);
}

TEST_F(KeyOperationsTest, NoAppendMakesAValueTooLarge) {
  kv_.ApplyOne(PutCommand("k", std::string(kBaseValueBytesMax - 1, 'v')));
  EXPECT_TRUE(Do("append {key: 'k' suffix: 's'}").changed());
  EXPECT_EQ(Do("append {key: 'k' suffix: 's'}").refusal(), v1::CommandResult::REFUSAL_TOO_LONG);
}

TEST_F(KeyOperationsTest, ARangeGoesInOneRevisionOrNotAtAll) {
  kv_.reads_ahead = true;
  std::vector<std::string> puts;
  for (size_t i = 0; i < kBudgetKeys + 2; ++i) puts.push_back(PutCommand(StrCat("k", i), ""));
  const uint64_t before = kv_.Apply(puts).back().revision();
  const std::string del = CommandOf("delete_range {prefix: 'k' return_previous: true}");
  // What was read ahead ends before the last key.
  const auto results = kv_.Apply({DeleteCommand("k0"), del, DeleteCommand("k1"), del});
  EXPECT_EQ(results[1].refusal(), v1::CommandResult::REFUSAL_OVER_BUDGET);
  EXPECT_EQ(results[3].range().keys(), kBudgetKeys);
  EXPECT_EQ(results[3].revision(), before + 3);
  EXPECT_EQ(kv_.ValueOf("k9999"), "(none)");

  EXPECT_EQ(kv_.machine().view()->RecordsOf(results[3]).value().size(), kBudgetKeys);
  kv_.Apply({PutCommand("newest", ""), CompactCommand(0)});
  while (kv_.RemoveSome()) kv_.Apply({});
  EXPECT_FALSE(kv_.machine().view()->RecordsOf(results[3]).has_value());
  kv_.machine().view()->VisitChanges(
      {}, [](const KeyChange& left) { return left.key == "newest" || (ADD_FAILURE() << left.key, false); });
}

TEST_F(KeyOperationsTest, ASingleKeyOfAnySizeIsWithinTheBudget) {
  kv_.Apply({PutCommand("k1", std::string(kValueBytesMax, 'v')), PutCommand("k2", "")});
  EXPECT_EQ(Do("delete_range {prefix: 'k'}").refusal(), v1::CommandResult::REFUSAL_OVER_BUDGET);
  EXPECT_TRUE(Do("delete_range {end: 'k2'}").changed());
}

TEST_F(KeyOperationsTest, AllOperationsAndReadsAgreeWithTheModel) {
  Random random(1);
  check::KvModel model;
  for (int slot = 0; slot < 2000; ++slot) {
    std::vector<std::string> commands(1 + random.Below(8));
    for (std::string& command : commands) command = check::DrawCommand(random, model).SerializeAsString();
    if (slot > 100 && random.Chance(0.05)) commands.push_back(CompactCommand(model.revision() - random.Below(50)));
    kv_.reads_ahead = random.Chance(0.7);
    const std::vector<v1::CommandResult> results = kv_.Apply(commands);
    kv_.RemoveSome();
    for (size_t i = 0; i < commands.size(); ++i) {
      model.Follow(commands[i], results[i]);
      model.ExpectRecords(*kv_.machine().view(), results[i]);
    }
    for (int i = 0; i < 5; ++i) check::ExpectRandomRead(random, model, *kv_.machine().view());
  }
}

}  // namespace
}  // namespace decree::kv
