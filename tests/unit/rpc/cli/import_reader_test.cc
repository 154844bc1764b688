#include "rpc/cli/import_reader.h"

#include <zlib.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/cli/export_file.h"

namespace decree::rpc::cli {
namespace {

using testing::HasSubstr;
using namespace std::string_literals;

struct Imported {
  std::string keys;  // KEY=VALUE;
  std::string warnings;
  std::string error;
  uint64_t position = 0;

  bool operator==(const Imported&) const = default;
};

Imported ReadInPieces(const std::string& text, const ImportOptions& options, size_t piece_bytes) {
  Imported read;
  MemorySource source(text, piece_bytes);
  const auto add = [&read](const std::string& key, const std::string& value) {
    read.keys += key + "=" + value + ";";
    return OkStatus();
  };
  ImportReader reader(source, options, {add, [&read](const std::string& warning) { read.warnings += warning; }});
  read.error = std::string(reader.Read().message());
  read.position = reader.position();
  return read;
}

// A pipe may deliver any pieces.
Imported ReadAll(const std::string& text, const ImportOptions& options = {}) {
  Imported read = ReadInPieces(text, options, 64 << 10);
  EXPECT_TRUE(text.size() > 1000 || read == ReadInPieces(text, options, 1)) << text;
  return read;
}

void ExpectClean(const std::string& text, const std::string& keys, const ImportOptions& options = {}) {
  const Imported read = ReadAll(text, options);
  EXPECT_EQ(read.keys + read.warnings + read.error, keys) << text;
}

std::string Utf16Of(const std::string& ascii, bool is_big_endian) {
  std::string bytes;
  for (const char byte : ascii) bytes += is_big_endian ? "\0"s + byte : byte + "\0"s;
  return bytes;
}

std::string Gzipped(std::string text) {
  z_stream stream{};
  deflateInit2(&stream, 9, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY);
  std::string packed(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  deflate(&stream, Z_FINISH);
  deflateEnd(&stream);
  return packed.substr(0, stream.total_out);
}

TEST(ImportReaderTest, RemarksAreNoKeys) {
  ExpectClean("a\t1\n# a note\n#b\t2", "a=1;#b=2;");
  EXPECT_EQ(ReadAll("a\t1\n# a note\n#b\t2").position, 4u);
}

TEST(ImportReaderTest, ReadsEveryFormatAsPeopleSaveIt) {
  for (const std::string text :
       {"a\t1\nb\t2\n", "a\t1\r\nb\t2\r\n", "a\t1\rb\t2\r", "\n  \na\t1\n\t\nb\t2", "a,1\nb,2\n", "a;1\r\nb;2",
        "# a, note\n\"a\",\"1\",,\n,,\nb,2,,\n", "sep=|\na|1\nb|2\n",
        R"({"create_revision":2,"key":"a","value":"1"})"
        "\n"
        R"({"key_base64":"Yg==","value":2})",
        R"({"header":{"revision":3},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","value":"Mg=="}],"count":2})",
        "[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"MQ==\"\n\t},\n"
        "\t{\"key\": \"b\", \"flags\": 0, \"value\": \"Mg==\"}\n]\n"}) {
    for (const std::string& saved : {text, "\xef\xbb\xbf" + text, "\xff\xfe" + Utf16Of(text, false),
                                     "\xfe\xff" + Utf16Of(text, true), Utf16Of(text, false)}) {
      ExpectClean(saved, "a=1;b=2;");
      ExpectClean(Gzipped(saved), "a=1;b=2;");
    }
  }
  ExpectClean(Gzipped("a\t1\n") + Gzipped("b\t2\n"), "a=1;b=2;");
  ExpectClean("# a note\n// another\n[{\"key\":\"a\",\"value\":8080}]", "a=8080;");
  ExpectClean(R"([{"key":"a","value":true}])", "a=true;");
  ExpectClean(R"([{"key":"a","value":"New York"}])", "a=New York;");
}

TEST(ImportReaderTest, WarnsOfFilesThatMayMeanSomethingElse) {
  for (const auto& [text, doubt] : {std::pair("a\tc:\\temp\\new\n", "Windows path"),
                                    {"HOSTS=a,b\n", "NAME=VALUE"},
                                    {"My settings\t\na\t1\n", "title"},
                                    {"Thing,Contents\na,1\n", "header"},
                                    {"[]", "no object"},
                                    {R"({"header":{"revision":1},"a":"1"})", "no object"},
                                    {R"({"Header":{},"Events":[]})", "etcdctl watch"},
                                    {R"([{"Key":"a","Flags":0,"Value":"","Session":"1"}])", "Consul session"}}) {
    EXPECT_THAT(ReadAll(text).warnings, HasSubstr(doubt));
    EXPECT_EQ(ReadAll(text).error, "");
  }
}

TEST(ImportReaderTest, KeepsTheBytesOfValues) {
  ExpectClean("a\t1\\x0d\\r\nb\tx\ry\n", "a=1\r\r;b=x\ry;");
  ExpectClean("{\"a\"}\t,;\n", "{\"a\"}=,;;");
  ExpectClean("a,\"x,\"\"y\"\"\n\n# z\"\n#b,\\t \n", "a=x,\"y\"\n\n# z;#b=\\t ;");
  ExpectClean("a,{\"x\":1,\"y\":2}\n", "a={\"x\":1,\"y\":2};", {.is_quoted = false, .extra_columns = "keep"});
  ExpectClean("a,\"1\n\xef\xbb\xbfz\"\n", "a=1\n\xef\xbb\xbfz;");
  ExpectClean(R"({"header":"h","key":"a","value":"1","exported":true})", "a=1;");
  ExpectClean("a,\xe9\n", "a=\xc3\xa9;", {.encoding = "windows-1252"});
}

TEST(ImportReaderTest, WarnsOfDoubtfulLinesAndNamesTheFlag) {
  const auto expect = [](const std::string& text, const char* literal, const char* flag, const ImportOptions& options,
                         const char* settled) {
    EXPECT_EQ(ReadAll(text).keys, literal);
    EXPECT_THAT(ReadAll(text).warnings, HasSubstr(flag));
    ExpectClean(text, settled, options);
  };
  expect("key\tvalue\na\t1\n", "key=value;a=1;", "--header", {.has_header = true}, "a=1;");
  expect("Key,Value\na,1\n", "a=1;", "--no-header", {.has_header = false}, "Key=Value;a=1;");
  expect("\"a\"\t\"1\"\n", "\"a\"=\"1\";", "--quoted", {.is_quoted = true}, "a=1;");
  expect("Setting,Value\na,1\n", "Setting=Value;a=1;", "--header", {.has_header = true}, "a=1;");
  expect("a\tC:\\new\n", "a=C:\new;", "--format csv", {.format = "csv", .separator = "\t"}, "a=C:\\new;");
  expect("a\t1\tremark\n", "a=1\tremark;", "--extra-columns", {.extra_columns = "drop"}, "a=1;");
  EXPECT_THAT(ReadAll("Report,\nkey,value\na, 1\n").warnings, testing::AllOf(HasSubstr("title"), HasSubstr("space")));
  EXPECT_THAT(ReadAll("value,key\n1,a\n").warnings, HasSubstr("swapped"));
  EXPECT_THAT(ReadAll(R"({"kvs":[{"key":"YQ==","lease":7}],"more":true})").warnings,
              testing::AllOf(HasSubstr("lease"), HasSubstr("--limit"), HasSubstr("--keys-only")));
}

TEST(ImportReaderTest, RejectsAmbiguousInputAndNamesTheFlag) {
  const auto expect = [](const std::string& text, const char* flag, const ImportOptions& options, const char* settled) {
    EXPECT_THAT(ReadAll(text).error, HasSubstr(flag));
    ExpectClean(text, settled, options);
  };
  expect("a;1,5\n", "--separator", {.separator = ";"}, "a=1,5;");
  expect("a,1,2\n", "--extra-columns", {.extra_columns = "keep"}, "a=1,2;");
  expect("a,5\"\n", "--no-quoted", {.is_quoted = false}, "a=5\";");
  expect("a,\xe9\n", "--encoding", {.encoding = "utf-8"}, "a=\xe9;");
  expect(R"({"key":"a","value":"blue","flags":0})", "--format json", {.format = "json"}, "a=blue;");
  expect(R"([{"key":"a","value":"MQ=="}])", "--format consul", {.format = "consul"}, "a=1;");
  expect(R"({"key":"YQ==","create_revision":2,"value":"MQ=="})", "--format etcd", {.format = "etcd"}, "a=1;");
}

TEST(ImportReaderTest, WhatNoNodeWouldTakeIsRefusedWithItsLine) {
  EXPECT_THAT(ReadAll("a\t1\nno tab\n").error, HasSubstr("line 2: the line is not of the form KEY<TAB>VALUE"));
  EXPECT_THAT(ReadAll(std::string(5000, 'k') + "\t1\n").error, HasSubstr("line 1: the key has 5000 bytes"));
  EXPECT_THAT(ReadAll("k\t" + std::string((3 << 19) + 1, 'v')).error, HasSubstr("line 1: the value has 1572865 bytes"));
  EXPECT_THAT(ReadAll("k\t1\nk\t" + std::string(7 << 20, 'v')).error,
              HasSubstr("line 2: the record exceeds the size limits"));
  EXPECT_EQ(ReadAll("k\t" + std::string(1 << 20, 'v')).keys.size(), (size_t{1} << 20) + 3);
  EXPECT_THAT(ReadAll("a,1\nb,\"2\nc,3\n").error, HasSubstr("line 2: a quote is not closed"));
  EXPECT_THAT(ReadAll(R"({"key":"a","value":"1"} {"key":"b",)").error, HasSubstr("record 2: the JSON is invalid"));
  EXPECT_THAT(ReadAll(R"({"key":"a","value":{}})").error, HasSubstr("the value is not a string"));
  EXPECT_THAT(ReadAll(Gzipped("a\t1\nb\t2\n").substr(0, 24)).error, HasSubstr("cut off"));
}

TEST(ImportReaderTest, RejectsInputThatExpandsOrNestsWithoutBound) {
  EXPECT_THAT(ReadAll("{\"a\":" + std::string(100'000, '[')).error, HasSubstr("nests deeper"));
  EXPECT_THAT(ReadAll("{\"key\":\"" + std::string(10 << 20, 'k')).error, HasSubstr("exceeds the size limits"));
  EXPECT_THAT(ReadAll("a,1" + std::string(100'000, ',')).error, HasSubstr("columns"));
  std::string bomb;
  for (const std::string member = Gzipped(std::string(1 << 20, ' ') + '\n'); bomb.size() < 1 << 20;) bomb += member;
  EXPECT_THAT(ReadAll(bomb).error, HasSubstr("expands"));
}

TEST(ImportReaderTest, AnExportThatIsNotCompleteIsNoticed) {
  const std::string header =
      HeaderLine({.revision = 5, .store_epoch = 1, .cluster = "c", .cluster_id = 7, .prefix = ""}) + '\n';
  ExpectClean(header + "key\tvalue\n" + EndLine(1) + '\n', "key=value;");
  EXPECT_THAT(ReadAll(header + "a\t1\n").error, HasSubstr("it was cut off"));
  EXPECT_THAT(ReadAll(header + "a\t1\n" + EndLine(2) + '\n').error, HasSubstr("had 2 keys, and the file has 1"));
}

}  // namespace
}  // namespace decree::rpc::cli
