#include "rpc/cli/line_format.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/base/random.h"

namespace decree::rpc::cli {
namespace {

TEST(LineFormatTest, EscapesWhatWouldBreakALine) {
  EXPECT_EQ(Escape("plain"), "plain");
  EXPECT_EQ(Escape("a\tb\nc\\d"), "a\\tb\\nc\\\\d");
  EXPECT_EQ(Escape(std::string("\0\r\x7f", 3)), "\\x00\\x0d\\x7f");
  EXPECT_EQ(Escape("gr\xc3\xbcn \xe2\x82\xac \xf0\x9f\x90\x98"), "gr\xc3\xbcn \xe2\x82\xac \xf0\x9f\x90\x98");
}

// Else programs that read text would refuse the lines, or drop a byte order mark.
TEST(LineFormatTest, WhatItWritesIsUtf8) {
  EXPECT_EQ(Escape("\xef\xbb\xbfk"), "\\xef\\xbb\\xbfk");
  for (const std::string bytes : {"\xff", "\xc3", "\xc3(", "\xe2\x82", "\x80", "\xc0\x80", "\xe0\x80\x80",
                                  "\xed\xa0\x80", "\xf0\x80\x80\x80", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80"}) {
    for (const char byte : Escape(bytes)) EXPECT_LT(static_cast<unsigned char>(byte), 0x80) << Escape(bytes);
  }
}

TEST(LineFormatTest, AValueMayHaveATabInIt) {
  const auto line = ParseLine("key\tone\ttwo\\tthree");
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_EQ(line->first, "key");
  EXPECT_EQ(line->second, "one\ttwo\tthree");
}

TEST(LineFormatTest, WrongLinesAreRefused) {
  for (const char* text : {"", "no tab", "\tno key"}) {
    EXPECT_THAT(std::string(ParseLine(text).status().message()), testing::HasSubstr("KEY<TAB>VALUE")) << text;
  }
  for (const char* text : {"\\", "\\q", "\\x", "\\x1", "\\xg0", "\\x 1", "ends \\"}) {
    EXPECT_THAT(std::string(Unescape(text).status().message()), testing::HasSubstr("is not a valid escape")) << text;
  }
  EXPECT_FALSE(ParseLine("k\\q\tv").ok());
  EXPECT_FALSE(ParseLine("k\tv\\").ok());
}

TEST(LineFormatTest, AnErrorQuotesNoHalfLetter) {
  for (const char* text : {"\\\u00e9\u00e9", "\\x\u00e9", "\\q1\u00e9"}) {
    const std::string message(Unescape(text).status().message());
    EXPECT_EQ(message.find('\xc3'), std::string::npos) << message;
  }
}

TEST(LineFormatTest, AnyBytesComeBack) {
  Random random(3);
  for (int i = 0; i < 2000; ++i) {
    std::string key(1 + random.Below(8), '\0');
    std::string value(random.Below(40), '\0');
    for (char& byte : key) byte = static_cast<char>(random.Next());
    for (char& byte : value) byte = static_cast<char>(random.Next());
    const std::string line = MakeLine(key, value);
    EXPECT_EQ(line.find('\n'), std::string::npos);
    const auto parsed = ParseLine(line);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ(*parsed, std::pair(key, value));
  }
}

TEST(LineFormatTest, EscapesControlsBeyondAscii) {
  for (const char* const escaped : {R"(\xc2\x9b)", R"(\xe2\x80\xae)", R"(\xe2\x81\xa6)"})
    EXPECT_EQ(Escape(*Unescape(escaped)), escaped);
  EXPECT_EQ(Escape("\xc2\xa0\xe2\x80\xa6"), "\xc2\xa0\xe2\x80\xa6");
}

}  // namespace
}  // namespace decree::rpc::cli
