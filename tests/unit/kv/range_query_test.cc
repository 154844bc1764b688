// The limits of a page. What pages hold is compared with a model in key_operations_test.cc.

#include "kv/range_query.h"

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class RangeQueryTest : public testing::Test {
 protected:
  void Fill(size_t keys, size_t value_bytes) {
    std::vector<std::string> puts;
    for (size_t i = 0; i < keys; ++i) puts.push_back(PutCommand(StrCat(100'000 + i), std::string(value_bytes, 'v')));
    kv_.Apply(puts);
  }
  StatusOr<v1::RangeResponse> Read(const std::string& text) {
    v1::RangeResponse page;
    RETURN_IF_ERROR(ReadPage(*kv_.machine().view(), FromText<v1::RangeRequest>(text), page));
    return page;
  }
  // A short page is the same as any other.
  bool IsShort(const std::string& text) {
    v1::RangeResponse page;
    if (!ReadShortPage(*kv_.machine().view(), FromText<v1::RangeRequest>(text), page)) return false;
    EXPECT_EQ(page.SerializeAsString(), Read(text)->SerializeAsString()) << text;
    return true;
  }

  paxos::SimulatedFileSystem files_{1};
  OpenStore kv_{files_};
};

TEST_F(RangeQueryTest, KeysAreLimited) {
  Fill(kStepsMax + 5, 0);
  EXPECT_EQ(Read("limit: 15000")->count(), kBudgetKeys);
  EXPECT_EQ(Read("count_only: true reverse: true")->next(), "100005");
  EXPECT_EQ(Read("sort: SORT_VERSION end: '110000'")->count(), kBudgetKeys);
  EXPECT_THAT(Read("sort: SORT_VERSION end: '110001' limit: 1").status().ToString(),
              testing::HasSubstr("more than 10000 keys"));
  EXPECT_EQ(Read("sort: SORT_MOD_REVISION min_mod_revision: 20000")->count(), 7u) << "over two scans";
}

TEST_F(RangeQueryTest, BytesAreLimited) {
  Fill(4, 400'000);
  EXPECT_EQ(Read("page_bytes: 4000000")->count(), 2u);
  EXPECT_EQ(Read("page_bytes: 1")->count(), 1u);
  EXPECT_EQ(Read("keys_only: true")->count(), 4u);
  EXPECT_EQ(Read("keys_only: true page_bytes: 114")->count(), 3u);
  EXPECT_EQ(Read("sort: SORT_VERSION")->count(), 2u);
  EXPECT_TRUE(absl::IsFailedPrecondition(Read("sort: SORT_VALUE").status()));
}

TEST_F(RangeQueryTest, AShortPageIsWholeOrNotAtAll) {
  Fill(2000, 100);
  for (const char* const text : {"end: '100100'", "limit: 400", "page_bytes: 65536 packed: true", "first: '101900'",
                                 "count_only: true limit: 1000", "reverse: true limit: 3", "first: 'none'"}) {
    EXPECT_TRUE(IsShort(text)) << text;
  }
  for (const char* const text :
       {"limit: 500", "count_only: true", "min_mod_revision: 2000", "sort: SORT_VERSION limit: 1", "revision: 9999"}) {
    EXPECT_FALSE(IsShort(text)) << text;
  }
  kv_.Apply({PutCommand("large", std::string(100'000, 'v'))});
  EXPECT_FALSE(IsShort("first: 'large' page_bytes: 1")) << "a single key may exceed the limit of a page, but not this";
  EXPECT_FALSE(IsShort("reverse: true")) << "though nothing of the range was passed";
}

}  // namespace
}  // namespace decree::kv
