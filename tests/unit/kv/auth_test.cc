#include <gtest/gtest.h>

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class AuthTest : public testing::Test {
 protected:
  using Result = v1::CommandResult;

  AuthTest() {
    for (const char* const change :
         {"ADD_USER user: 'root'", "GRANT_ROLE user: 'root' role: 'root'", "ADD_USER user: 'web'",
          "ADD_ROLE role: 'r1'", "ADD_ROLE role: 'r2'", "GRANT_ROLE user: 'web' role: 'r1'",
          "GRANT_ROLE user: 'web' role: 'r2'",
          "GRANT_PERMISSION role: 'r1' permission {first: 'a' end: 'c' write: true}",
          "GRANT_PERMISSION role: 'r2' permission {first: 'c' end: 'e' write: true}", "ENABLE"}) {
      EXPECT_EQ(Change(change), Result::REFUSAL_NONE) << change;
    }
  }

  Result::Refusal As(const char* user, const std::string& command) {
    return store_->ApplyOne(CommandOf(StrCat(command, " principal {user: '", user, "'}"))).refusal();
  }
  Result::Refusal Change(const std::string& change, const char* user = "root") {
    const std::string key = change == "ENABLE" ? StrCat("token_key: '", std::string(32, 'k'), "'") : "";
    return As(user, StrCat("auth {change {action: ACTION_", change, "} ", key, "}"));
  }

  paxos::SimulatedFileSystem files_{1};
  std::unique_ptr<OpenStore> store_ = std::make_unique<OpenStore>(files_);
};

TEST_F(AuthTest, RolesTogetherMustCoverTheWholeRange) {
  EXPECT_EQ(As("web", "delete_range {first: 'a' end: 'e'}"), Result::REFUSAL_NONE);
  EXPECT_EQ(As("web", "delete_range {first: 'a' end: 'e\\0'}"), Result::REFUSAL_PERMISSION_DENIED);
  EXPECT_EQ(As("web", "delete_range {first: 'a'}"), Result::REFUSAL_PERMISSION_DENIED);
  EXPECT_EQ(As("web", "put {key: 'e'}"), Result::REFUSAL_PERMISSION_DENIED);
  Change("DELETE_ROLE role: 'r1'");
  Change("ADD_ROLE role: 'r1'");
  Change("GRANT_PERMISSION role: 'r1' permission {key: 'b' write: true}");
  EXPECT_EQ(As("web", "put {key: 'b'}"), Result::REFUSAL_PERMISSION_DENIED);
}

TEST_F(AuthTest, RightsSurviveARestart) {
  store_->Checkpoint();
  store_.reset();
  store_ = std::make_unique<OpenStore>(files_);
  EXPECT_EQ(As("web", "put {key: 'a' value: 'web'}"), Result::REFUSAL_NONE);
  EXPECT_EQ(As("", "put {key: 'a'}"), Result::REFUSAL_NO_CREDENTIALS);
  EXPECT_EQ(store_->ValueOf("a"), "web");
}

TEST_F(AuthTest, RevokingALeaseNeedsTheRightToWriteItsKeys) {
  As("web", "grant_lease {lease: 7 ttl_ms: 10000}");
  As("root", "put {key: 'z' lease: 7}");
  EXPECT_EQ(As("web", "revoke_lease {lease: 7}"), Result::REFUSAL_PERMISSION_DENIED);
  As("root", "delete {key: 'z'}");
  EXPECT_EQ(As("web", "revoke_lease {lease: 7}"), Result::REFUSAL_NONE);
}

TEST_F(AuthTest, RootCannotBeLockedOut) {
  EXPECT_EQ(Change("DISABLE", "web"), Result::REFUSAL_PERMISSION_DENIED);
  for (const char* const change : {"DELETE_USER user: 'root'", "REVOKE_ROLE user: 'root' role: 'root'"})
    EXPECT_EQ(Change(change), Result::REFUSAL_ROOT_PROTECTED) << change;
  Change("DISABLE");
  EXPECT_EQ(Change("DELETE_USER user: 'root'"), Result::REFUSAL_NONE);
  EXPECT_EQ(Change("ENABLE"), Result::REFUSAL_NO_ROOT_USER);
}

}  // namespace
}  // namespace decree::kv
