#include <gtest/gtest.h>

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class LeasesTest : public testing::Test {
 protected:
  LeasesTest() {
    At(0, "grant_lease { lease: 7 ttl_ms: 10000 }");
    At(0, "put { key: 'a' value: 'v' lease: 7 }");
  }

  v1::CommandResult At(uint64_t ms, const std::string& command) {
    store_->log_time = paxos::LogTime(ms * 1'000'000);
    return store_->ApplyOne(CommandOf(command));
  }
  bool ExpiresAt(uint64_t ms) {
    At(ms, "expire_leases { leases: 7 }");
    return !store_->machine().Get("a").has_value();
  }

  paxos::SimulatedFileSystem files_{1};
  std::unique_ptr<OpenStore> store_ = std::make_unique<OpenStore>(files_);
};

TEST_F(LeasesTest, ARenewedDeadlineSurvivesARestart) {
  EXPECT_EQ(At(9'000, "renew_leases { leases: 7 }").leases().ttls_ms(0), 10'000U);
  store_->Checkpoint();
  store_.reset();
  store_ = std::make_unique<OpenStore>(files_);
  EXPECT_FALSE(ExpiresAt(19'499));
  EXPECT_TRUE(ExpiresAt(19'500));
}

TEST_F(LeasesTest, AnOverdueLeaseIsNotRenewed) {
  EXPECT_EQ(At(10'500, "renew_leases { leases: 7 }").leases().ttls_ms(0), 0U);
  EXPECT_TRUE(ExpiresAt(10'500));
}

TEST_F(LeasesTest, ARevocationSeesTheAttachmentsOfItsOwnBatch) {
  const auto results = store_->Apply({PutCommand("a", "detached"), CommandOf("put { key: 'b' lease: 7 }"),
                                      CommandOf("revoke_lease { lease: 7 }"), CommandOf("put { key: 'c' lease: 7 }")});
  EXPECT_EQ(store_->ValueOf("a"), "detached");
  EXPECT_EQ(store_->ValueOf("b"), "(none)");
  EXPECT_EQ(results[3].refusal(), v1::CommandResult::REFUSAL_LEASE_NOT_FOUND);
}

}  // namespace
}  // namespace decree::kv
