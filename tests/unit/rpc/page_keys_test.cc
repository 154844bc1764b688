// What nodes pack is compared with a model, in the simulator and in tests/unit/kv.

#include "decree/page_keys.h"

#include <string>

#include <gtest/gtest.h>

#include "paxos/base/status.h"
#include "tests/support/from_text.h"

namespace decree::rpc {
namespace {

v1::RangeResponse TwoKeys(const std::string& more) {
  return FromText<v1::RangeResponse>(
      "packed {data: 'aonebc' key_sizes: [1, 2] value_sizes: [3, 0] create_revisions: [2, 3] mod_revisions: [4, 3] "
      "versions: [2, 1] " +
      more + "}");
}

std::string Describe(const v1::RangeResponse& page) {
  std::string text;
  for (const KeyView kv : PageKeys(page)) {
    text += StrCat(std::string(kv.key), "=", std::string(kv.value), " ", kv.create_revision, kv.mod_revision,
                   kv.version, kv.lease, ";");
  }
  return text;
}

TEST(PageKeysTest, BothFormsReadAlike) {
  const auto plain = FromText<v1::RangeResponse>(
      "kvs {key: 'a' value: 'one' create_revision: 2 mod_revision: 4 version: 2}"
      "kvs {key: 'bc' create_revision: 3 mod_revision: 3 version: 1 lease: 7}");
  EXPECT_EQ(Describe(plain), "a=one 2420;bc= 3317;");
  EXPECT_EQ(Describe(TwoKeys("leases: [0, 7]")), Describe(plain));
  EXPECT_EQ(Describe(TwoKeys("")), "a=one 2420;bc= 3310;");
}

TEST(PageKeysTest, ListsThatDoNotFitEachOtherAreNoticed) {
  EXPECT_TRUE(IsWellFormed({}));
  EXPECT_TRUE(IsWellFormed(TwoKeys("")));
  for (const char* const more : {"key_sizes: 0", "value_sizes: 0", "create_revisions: 1", "versions: 1", "leases: 1"}) {
    EXPECT_FALSE(IsWellFormed(TwoKeys(more))) << more;
  }
  v1::RangeResponse page = TwoKeys("");
  page.mutable_packed()->set_key_sizes(0, UINT32_MAX);
  page.mutable_packed()->set_key_sizes(1, 4);
  EXPECT_FALSE(IsWellFormed(page)) << "the sum fits in 32 bits only";
}

}  // namespace
}  // namespace decree::rpc
