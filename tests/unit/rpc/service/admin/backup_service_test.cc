#include "rpc/service/admin/backup_service.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rpc/served_node.h"

namespace decree::rpc {
namespace {

using grpc::StatusCode;

class BackupServiceTest : public testing::Test {
 protected:
  BackupServiceTest() {
    node_.AwaitLeadership();
    for (int i = 0; i < 3; ++i) {
      v1::PutRequest put;
      put.set_key(StrCat("key", i));
      put.set_value(std::string(900'000, 'v'));
      EXPECT_TRUE(client_.AnswerTo<v1::PutResponse>(client_.Send("/decree.v1.KV/Put", put)).status.ok());
    }
  }

  Caller::Answer<v1::ReadBackupResponse> Read(const v1::ReadBackupRequest& request) {
    return client_.AnswerTo<v1::ReadBackupResponse>(client_.Send("/decree.v1.Admin/ReadBackup", request));
  }
  // Its number.
  uint64_t Begin() {
    const auto answer = Read({});
    EXPECT_TRUE(answer.status.ok()) << answer.status.error_message();
    return answer.response.backup();
  }
  StatusCode GoOn(uint64_t backup) {
    v1::ReadBackupRequest request;
    request.set_backup(backup);
    return Read(request).status.error_code();
  }

  ServedNode node_{1};
  Caller client_{node_.loop(), node_.address(), [this] { node_.Turn(); }};
};

TEST_F(BackupServiceTest, AllComesInPiecesAsItWasAtTheBeginning) {
  v1::ReadBackupRequest request;
  request.set_backup(Begin());
  v1::PutRequest later;
  later.set_key("later");
  ASSERT_TRUE(client_.AnswerTo<v1::PutResponse>(client_.Send("/decree.v1.KV/Put", later)).status.ok());
  std::string keys;
  for (bool is_last = false; !is_last;) {
    const auto answer = Read(request);
    ASSERT_TRUE(answer.status.ok()) << answer.status.error_message();
    v1::BackupBlock block;
    ASSERT_TRUE(block.ParseFromString(answer.response.block()));
    for (const v1::BackupChange& change : block.changes().changes()) keys += change.key() + ' ';
    is_last = answer.response.is_last();
    keys += is_last ? "" : "| ";
    request.set_revision(answer.response.next_revision());
  }
  EXPECT_EQ(keys, "key0 key1 | key2 ");
}

TEST_F(BackupServiceTest, NobodyGoesOnWithTheStateOfAnother) {
  const uint64_t first = Begin();
  node_.Pass(Seconds(61));
  node_.AwaitLeadership();
  EXPECT_EQ(GoOn(first), StatusCode::UNAVAILABLE) << "its client was away for too long";
  EXPECT_NE(Begin(), first);
  EXPECT_EQ(GoOn(first), StatusCode::UNAVAILABLE);
}

TEST_F(BackupServiceTest, FewAreKeptAtOnce) {
  const uint64_t first = Begin();
  const uint64_t second = Begin();
  EXPECT_EQ(Read({}).status.error_code(), StatusCode::RESOURCE_EXHAUSTED);
  // One of the clients has gone.
  node_.Pass(Seconds(11));
  node_.AwaitLeadership();
  EXPECT_EQ(GoOn(first), StatusCode::OK);
  const uint64_t third = Begin();
  EXPECT_EQ(GoOn(second), StatusCode::UNAVAILABLE);
  EXPECT_EQ(GoOn(first), StatusCode::OK);
  EXPECT_EQ(GoOn(third), StatusCode::OK);
}

TEST_F(BackupServiceTest, NoneIsKeptForEver) {
  const uint64_t backup = Begin();
  StatusCode code = StatusCode::OK;
  int minutes = 0;
  for (; code == StatusCode::OK && minutes < 100; ++minutes) {
    node_.Pass(Seconds(55));
    node_.AwaitLeadership();
    code = GoOn(backup);
  }
  EXPECT_EQ(code, StatusCode::UNAVAILABLE);
  EXPECT_THAT(minutes, testing::AllOf(testing::Gt(50), testing::Lt(70)));
}

}  // namespace
}  // namespace decree::rpc
