#include "rpc/common/grpc_status.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using absl::StatusCode;

TEST(FailureTest, TravelsInAMessageWhole) {
  Failure failure = OutcomeUnknown(StatusCode::kAborted, "lost");
  failure.detail.set_leader(3);
  const Failure copy = Failure::FromRequestError(failure.ToRequestError());
  EXPECT_EQ(copy.code, StatusCode::kAborted);
  EXPECT_EQ(copy.text, "lost");
  EXPECT_EQ(copy.detail.SerializeAsString(), failure.detail.SerializeAsString());
}

TEST(FailureTest, ReplacesAVerdictByItsLengthWhateverItsWords) {
  Failure failure =
      Failure::FromRequestError(AskAnother("no leader", "; a wording of a later version").ToRequestError());
  failure.SetVerdict(kMayHappen);
  EXPECT_EQ(failure.text, StrCat("no leader", kMayHappen));
  CutVerdict(failure.text, failure.detail);
  CutVerdict(failure.text, failure.detail);
  EXPECT_EQ(failure.text, "no leader");
}

TEST(FailureTest, CutsTheVerdictOfAnOlderNode) {
  for (const uint32_t claimed_bytes : {0U, 5U, 1000U}) {
    std::string text = StrCat("no leader", kMayHappen);
    v1::ErrorDetail detail;
    detail.set_verdict_bytes(claimed_bytes);
    CutVerdict(text, detail);
    EXPECT_EQ(text, "no leader") << claimed_bytes;
  }
}

TEST(FailureTest, SaysWhetherAnotherAttemptCanHelp) {
  EXPECT_TRUE(AskAnother("no quorum").ToRequestError().detail().transient());
  EXPECT_FALSE(NotExecuted(StatusCode::kInvalidArgument, "too long").ToDetail().transient());
  Failure failure = Overloaded("full");
  EXPECT_TRUE(failure.ToDetail().transient());
  failure.detail.set_reason(v1::ErrorDetail::REASON_DISK_FULL);
  EXPECT_FALSE(failure.ToDetail().transient());
}

// gRPC ends a process that fails a call with OK.
TEST(FailureTest, ACodeThatIsNoneIsNoReasonToFail) {
  for (const int code : {0, -1, 17, 1 << 30}) {
    v1::RequestError error;
    error.set_code(code);
    EXPECT_EQ(Failure::FromRequestError(error).code, StatusCode::kUnknown) << code;
  }
  for (const int code : {1, 16}) {
    v1::RequestError error;
    error.set_code(code);
    EXPECT_EQ(Failure::FromRequestError(error).code, static_cast<StatusCode>(code));
  }
}

TEST(FailureTest, WhoIsRefusedForALackOfRoomIsToldWhenToComeAgain) {
  const Failure failure = Overloaded("full");
  EXPECT_EQ(failure.code, StatusCode::kResourceExhausted);
  EXPECT_GT(failure.detail.retry_after_ms(), 0u);
  EXPECT_EQ(failure.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
}

TEST(FailureTest, OfAFailedConnectionOnlyTheSystemsReasonIsTold) {
  const auto reason_of = [](const char* text) { return ReasonOf(grpc::Status(grpc::StatusCode::UNAVAILABLE, text)); };
  EXPECT_EQ(reason_of("failed to connect to all addresses; last error: UNKNOWN: ipv4:127.0.0.1:1: Failed to connect to "
                      "remote host: Connection refused"),
            "Connection refused");
  EXPECT_EQ(reason_of("Socket closed"), "Socket closed");
}

}  // namespace
}  // namespace decree::rpc
