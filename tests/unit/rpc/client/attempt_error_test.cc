#include "rpc/client/core/attempt_error.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/common/failure.h"

namespace decree::rpc {
namespace {

using grpc::StatusCode;
using testing::HasSubstr;

// Of an attempt that has ended with gRPC's own error.
AttemptError ErrorOf(StatusCode code, bool was_sent = true) {
  const AttemptEnd end{.status = grpc::Status(code, "text"), .detail = std::nullopt, .was_sent = was_sent};
  return ReadAttemptError(end, "n1:7001", Seconds(1));
}

// gRPC resets calls when its memory is used up, whoever has made them.
TEST(AttemptErrorTest, ANodeWithoutMemoryMayHaveSomeLater) {
  const AttemptError error = ErrorOf(StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(error.is_transient);
  EXPECT_TRUE(error.may_have_run);
  EXPECT_THAT(error.text, HasSubstr("n1:7001 ran out of memory for requests"));
}

TEST(AttemptErrorTest, ALostConnectionLeavesTheOutcomeOpenOnlyIfTheRequestWasSent) {
  EXPECT_TRUE(ErrorOf(StatusCode::UNAVAILABLE).may_have_run);
  EXPECT_FALSE(ErrorOf(StatusCode::UNAVAILABLE, false).may_have_run);
  for (const bool was_sent : {false, true}) {
    EXPECT_TRUE(ErrorOf(StatusCode::UNAVAILABLE, was_sent).is_transient);
    EXPECT_TRUE(ErrorOf(StatusCode::UNAVAILABLE, was_sent).is_broken);
  }
}

TEST(AttemptErrorTest, WhatGrpcRefusesIsNotSentAgain) {
  for (const StatusCode code : {StatusCode::INTERNAL, StatusCode::UNIMPLEMENTED}) {
    EXPECT_FALSE(ErrorOf(code).is_transient) << code;
  }
}

TEST(AttemptErrorTest, TheNodeKnowsWhetherTheRequestWasCarriedOut) {
  AttemptEnd end{.status = grpc::Status(StatusCode::UNAVAILABLE, "text")};
  end.detail.emplace().set_outcome(v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  EXPECT_FALSE(ReadAttemptError(end, "n1:7001", Seconds(1)).may_have_run);
  end.detail->set_outcome(v1::ErrorDetail::OUTCOME_UNKNOWN);
  EXPECT_TRUE(ReadAttemptError(end, "n1:7001", Seconds(1)).may_have_run);
}

TEST(AttemptErrorTest, TheVerdictIsOnAllAttemptsAndStandsOnce) {
  AttemptError error = LocalError(absl::StatusCode::kUnavailable, StrCat("n1 is not the leader", kNotCarriedOut));
  error.was_held_back = true;
  const Status status = MakeRequestError(error, {.what = "put", .is_write = true, .may_have_run = true, .attempts = 2});
  EXPECT_EQ(status.message(),
            StrCat("put: n1 is not the leader; the retry budget is used up (after 2 attempts)", kMayHappen));
}

}  // namespace
}  // namespace decree::rpc
