#include "rpc/common/options/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

namespace decree::rpc {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// A program with an option for lists, one that may lack its value, and commands that take words.
class ArgumentsTest : public testing::Test {
 protected:
  ArgumentsTest() {
    app_.add_option("--nodes", nodes_)->delimiter(',')->allow_extra_args(false);
    app_.add_flag("--json", is_json_);
    CLI::App* const put = app_.add_subcommand("put")->fallthrough();
    put->add_option("KEY", key_)->required();
    put->add_option("VALUE", value_)->required();
    CLI::App* const get = app_.add_subcommand("get")->fallthrough();
    get->add_option("KEY", keys_)->required();
    get->add_option("--expect", value_);
    app_.add_subcommand("status")->fallthrough()->add_option("--watch", watch_)->expected(0, 1);
    app_.add_subcommand("leader")->fallthrough()->add_subcommand("transfer")->fallthrough()->add_option("NODE", key_);
  }

  void Parse(const std::vector<std::string>& arguments) {
    try {
      ParseArguments(app_, arguments);
    } catch (const CLI::Error& error) {
      error_ = error.what();
    }
  }
  std::string ErrorOf(const std::vector<std::string>& arguments) {
    return std::string(ArrangeArguments(app_, arguments).status().message());
  }

  CLI::App app_;
  std::vector<std::string> nodes_, keys_;
  std::string key_, value_, watch_, error_;
  bool is_json_ = false;
};

TEST_F(ArgumentsTest, AnOptionTakesOneWord) {
  Parse({"put", "--nodes", "a:1,b:2", "k", "v"});
  EXPECT_THAT(error_, IsEmpty());
  EXPECT_THAT(nodes_, ElementsAre("a:1", "b:2"));
  EXPECT_EQ(key_ + value_, "kv");
  Parse({"--nodes=c:3", "--nodes", "d:4", "put", "k", "--json", "w"});
  EXPECT_THAT(error_, IsEmpty());
  EXPECT_THAT(nodes_, ElementsAre("c:3", "d:4"));
  EXPECT_TRUE(is_json_);
  EXPECT_EQ(value_, "w");
}

TEST_F(ArgumentsTest, AnythingCanBeAKey) {
  Parse({"put", "status", "get"});
  EXPECT_EQ(key_ + " " + value_, "status get");
  Parse({"get", "colour", "put", "++", "-"});
  EXPECT_THAT(keys_, ElementsAre("colour", "put", "++", "-"));
  Parse({"get", "[a]", "[a,b]", "[]", "["});
  EXPECT_THAT(keys_, ElementsAre("[a]", "[a,b]", "[]", "["));
  Parse({"put", "[a,b]", "[]"});
  EXPECT_EQ(key_ + value_, "[a,b][]");
  Parse({"put", "--nodes", "a:1", "--", "--help", "--"});
  EXPECT_EQ(key_ + " " + value_, "--help --");
  Parse({"get", "k", "--expect=", "l"});
  EXPECT_THAT(keys_, ElementsAre("k", "l"));
  EXPECT_EQ(value_, "");
  Parse({"get", "k", "--expect", "-5"});
  EXPECT_EQ(value_, "-5");
  Parse({"get", "k", "--expect=--json"});
  EXPECT_EQ(value_, "--json");
  EXPECT_THAT(error_, IsEmpty());
}

TEST_F(ArgumentsTest, AValueThatMayBeLeftOut) {
  Parse({"status", "--watch"});
  EXPECT_THAT(error_, IsEmpty());
  Parse({"status", "--watch", "5s", "--json"});
  EXPECT_EQ(watch_, "5s");
  EXPECT_THAT(error_, IsEmpty());
}

TEST_F(ArgumentsTest, HelpIsACommandToo) {
  EXPECT_THAT(*ArrangeArguments(app_, {"help"}), ElementsAre("--help"));
  EXPECT_THAT(*ArrangeArguments(app_, {"help", "put", "k", "v", "w"}), ElementsAre("put", "--help"));
  EXPECT_THAT(*ArrangeArguments(app_, {"help", "leader", "transfer"}), ElementsAre("leader", "transfer", "--help"));
  EXPECT_THAT(ErrorOf({"help", "gte"}), HasSubstr("did you mean get?"));
}

TEST_F(ArgumentsTest, WhatIsUnknownIsNamedWithWhatIsNearest) {
  EXPECT_EQ(ErrorOf({"gte", "k"}), "there is no command gte; did you mean get?");
  EXPECT_EQ(ErrorOf({"leader", "transfers"}), "there is no command transfers; did you mean transfer?");
  EXPECT_EQ(ErrorOf({"bogus"}), "there is no command bogus; --help lists them");
  EXPECT_THAT(ErrorOf({"get", "--node", "a:1", "k"}), HasSubstr("there is no option --node; did you mean --nodes?"));
  EXPECT_THAT(ErrorOf({"--expect", "5", "get", "k"}), HasSubstr("there is no option --expect before a command"));
  EXPECT_THAT(ErrorOf({"get", "-x"}), HasSubstr("write -- before it"));
  EXPECT_THAT(ErrorOf({"status", "-x"}), Not(HasSubstr("write --")));
  EXPECT_EQ(ErrorOf({"get", "k", "--nodes"}), "--nodes needs a value");
  EXPECT_THAT(ErrorOf({"get", "k", "--nodes", "--help"}), HasSubstr("if it is the value, write --nodes=--help"));
  EXPECT_THAT(ErrorOf({"put", "k", "two", "words"}), HasSubstr("\"words\" is one argument too many"));
  EXPECT_THAT(ErrorOf({"status", "get"}), HasSubstr("\"get\" is one argument too many"));
}

}  // namespace
}  // namespace decree::rpc
