#include "decree/consistency.h"

#include <gtest/gtest.h>

#include "decree/read_options.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree::rpc {
namespace {

TEST(ReadTokenTest, ItComesBackWholeOrNotAtAll) {
  for (const ReadToken token : {ReadToken{0, 0}, ReadToken{0xbe, 0x2f4a}, ReadToken{ReadToken::TagOf(~0ULL), ~0ULL}}) {
    const std::string text = token.Encode();
    EXPECT_EQ(ReadToken::Decode(text), token) << text;
    for (size_t size = 0; size < text.size(); ++size) EXPECT_FALSE(ReadToken::Decode(text.substr(0, size))) << size;
  }
  for (const char* const text :
       {"-9c01be", "5-9c01bx", "5+9c01be", "5-9c01be0", "10000000000000000-9c01be", "5--00001"}) {
    EXPECT_FALSE(ReadToken::Decode(text)) << text;
  }
}

class ConsistencyTest : public testing::Test {
 protected:
  // The mode and the token that the read ends up with.
  std::string Read(const ReadOptions& options) const {
    v1::GetRequest get;
    options.ApplyTo(get);
    seen_.ApplyTo(get);
    return StrCat(NameOf(get.read()), " ", get.freshness().at_least());
  }
  void Answer(uint64_t revision, const std::string& token) {
    v1::ResponseHeader header;
    header.set_revision(revision);
    header.set_token(token);
    seen_.Observe(header);
  }

  Consistency seen_;
};

TEST_F(ConsistencyTest, ReadsAskForTheNewestThatWasSeen) {
  EXPECT_EQ(Read(v1::READ_MODE_AT_LEAST), "stale ");
  Answer(7, "7-abcdef");
  Answer(5, "5-abcdef");
  EXPECT_EQ(Read(v1::READ_MODE_STALE), "at-least 7-abcdef");
  EXPECT_EQ(Read(ReadOptions::Bounded(Seconds(1))), "bounded 7-abcdef");
  EXPECT_EQ(Read(ReadOptions::AtLeast("6-abcdef")), "at-least 7-abcdef");
  EXPECT_EQ(Read(ReadOptions::AtLeast("8-abcdef")), "at-least 8-abcdef");
  EXPECT_EQ(Read(ReadOptions::AtLeast("nonsense")), "at-least nonsense");
}

TEST_F(ConsistencyTest, ItKeepsToOneClusterUntilItIsReset) {
  Answer(7, "7-abcdef");
  Answer(9, "9-000001");
  EXPECT_EQ(seen_.token(), "7-abcdef");
  EXPECT_TRUE(absl::IsFailedPrecondition(seen_.Observe("9-000001")));
  EXPECT_TRUE(absl::IsInvalidArgument(seen_.Observe("9")));
  seen_.Reset();
  EXPECT_EQ(seen_.token(), "");
  EXPECT_TRUE(seen_.Observe("2-000001").ok());
  EXPECT_EQ(seen_.token(), "2-000001");
}

TEST_F(ConsistencyTest, WhatANodeWithoutTokensHasToldCountsToo) {
  Answer(7, "");
  EXPECT_EQ(Read(v1::READ_MODE_STALE), "linearizable ");
  Answer(5, "5-abcdef");
  EXPECT_EQ(Read(v1::READ_MODE_STALE), "at-least 7-abcdef");
}

}  // namespace
}  // namespace decree::rpc
