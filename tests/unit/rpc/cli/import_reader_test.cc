#include "rpc/cli/import_reader.h"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/cli/export_file.h"

namespace decree::rpc::cli {
namespace {

using testing::HasSubstr;

// What is read until the end or an error, and the error's text.
struct Read {
  std::vector<ImportReader::KeyAndValue> keys;
  std::string error;
  uint64_t line = 0;
};

Read ReadAll(const std::string& text) {
  std::istringstream in(text);
  ImportReader reader(in);
  Read read;
  while (true) {
    auto next = reader.Next();
    read.line = reader.line();
    if (!next.ok()) read.error = std::string(next.status().message());
    if (!next.ok() || !next->has_value()) return read;
    read.keys.push_back(**std::move(next));
  }
}

TEST(ImportReaderTest, RemarksAreNoKeys) {
  const Read read = ReadAll("a\t1\n# a note\n#b\t2");
  EXPECT_EQ(read.keys, (std::vector<ImportReader::KeyAndValue>{{"a", "1"}, {"#b", "2"}}));
  EXPECT_EQ(read.error, "");
  EXPECT_EQ(read.line, 4u);
}

TEST(ImportReaderTest, WhatNoNodeWouldTakeIsRefusedWithItsLine) {
  EXPECT_THAT(ReadAll("a\t1\nno tab\n").error, HasSubstr("line 2: it is not of the form KEY<TAB>VALUE"));
  EXPECT_THAT(ReadAll("a\t1\r\n").error, HasSubstr("line 1: it ends in CR LF"));
  EXPECT_EQ(ReadAll("a\t1\\x0d\n").keys.front().second, "1\r");
  EXPECT_THAT(ReadAll(std::string(5000, 'k') + "\t1\n").error, HasSubstr("line 1: the key has 5000 bytes"));
  EXPECT_THAT(ReadAll("k\t" + std::string((3 << 19) + 1, 'v')).error, HasSubstr("line 1: the value has 1572865 bytes"));
  EXPECT_THAT(ReadAll("k\t1\nk\t" + std::string(7 << 20, 'v')).error, HasSubstr("line 2: it has more bytes than"));
  EXPECT_EQ(ReadAll("k\t" + std::string(1 << 20, 'v')).keys.front().second.size(), size_t{1} << 20);
}

TEST(ImportReaderTest, AnExportThatIsNotCompleteIsNoticed) {
  const std::string header =
      HeaderLine({.revision = 5, .store_epoch = 1, .cluster = "c", .cluster_id = 7, .prefix = ""}) + '\n';
  EXPECT_EQ(ReadAll(header + "a\t1\n" + EndLine(1) + '\n').error, "");
  EXPECT_THAT(ReadAll(header + "a\t1\n").error, HasSubstr("it was cut off"));
  EXPECT_THAT(ReadAll(header + "a\t1\n" + EndLine(2) + '\n').error, HasSubstr("had 2 keys, and the file has 1"));
}

}  // namespace
}  // namespace decree::rpc::cli
