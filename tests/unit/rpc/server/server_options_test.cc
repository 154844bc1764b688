#include "rpc/server/server_options.h"
#include "rpc/server/machine.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using Action = CommandLine::Action;

// A variable of the environment, as long as this lives.
class Variable {
 public:
  Variable(const char* name, const char* value) : name_(name) { setenv(name, value, 1); }
  ~Variable() { unsetenv(name_); }

 private:
  const char* const name_;
};

class ServerOptionsTest : public testing::Test {
 protected:
  ~ServerOptionsTest() override { std::filesystem::remove(file_); }

  CommandLine Parse(std::vector<std::string> arguments) {
    out_.str("");
    err_.str("");
    return ParseCommandLine(arguments, out_, err_);
  }
  // Refused, with a text that holds all of these.
  void ExpectRefused(std::vector<std::string> arguments, std::vector<std::string> texts) {
    const CommandLine line = Parse(std::move(arguments));
    EXPECT_EQ(line.action, Action::kExit);
    EXPECT_NE(line.exit_code, 0);
    for (const std::string& text : texts) EXPECT_THAT(err_.str(), HasSubstr(text));
  }

  // Serves with a file of these lines.
  CommandLine ParseFile(const std::string& lines, std::vector<std::string> more = {}) {
    std::ofstream(file_) << lines;
    more.insert(more.begin(), {"serve", "--data", "/d", "--config", file_});
    return Parse(std::move(more));
  }
  void ExpectFileRefused(const std::string& lines, std::vector<std::string> texts) {
    std::ofstream(file_) << lines;
    ExpectRefused({"serve", "--data", "/d", "--config", file_}, std::move(texts));
  }

  const std::string file_ = testing::TempDir() + "decreed_options_" + std::to_string(getpid()) + ".toml";
  std::ostringstream out_;
  std::ostringstream err_;
};

TEST_F(ServerOptionsTest, ServesWithDefaults) {
  const CommandLine line = Parse({"serve", "--data", "/d"});
  ASSERT_EQ(line.action, Action::kRun) << err_.str();
  EXPECT_EQ(line.server.data, "/d");
  EXPECT_EQ(line.server.core.heartbeat, Milliseconds(100));
  EXPECT_EQ(line.server.core.election_timeout_min, Milliseconds(500));
  EXPECT_EQ(line.server.core.election_timeout_max, Milliseconds(1000));
  EXPECT_TRUE(line.server.core.uses_lease);
  EXPECT_FALSE(Parse({"serve", "--data", "/d", "--lease", "off"}).server.core.uses_lease);
}

TEST_F(ServerOptionsTest, AWrongValueIsRefusedWithNameValueAndWhatIsAllowed) {
  ExpectRefused({"serve", "--data", "/d", "--heartbeat", "5ms"}, {"--heartbeat", "5ms", "10ms to"});
  ExpectRefused({"serve", "--data", "/d", "--heartbeat", "fast"}, {"--heartbeat", "\"fast\"", "like 100ms"});
  ExpectRefused({"serve", "--data", "/d", "--listen-client", "here"}, {"\"here\"", "HOST:PORT"});
  ExpectRefused({"serve", "--data", "/d", "--heartbeat", "400ms"},
                {"--election-timeout-min", "500ms", "800ms or more"});
  ExpectRefused({"serve", "--data", "/d", "--lease", "maybe"}, {"--lease", "maybe", "on", "off"});
  ExpectRefused({"serve"}, {"--data"});
  ExpectRefused({"serve", "--data", "/d", "--colour", "blue"}, {"--colour"});
  ExpectRefused({}, {"a command must be given"});
  ExpectRefused({"bogus"}, {"bogus"});
}

TEST_F(ServerOptionsTest, AFlagCountsBeforeTheEnvironmentAndThatBeforeTheFile) {
  const std::string file = "heartbeat = \"110ms\"\nrequests-max = 7 # few\n";
  EXPECT_EQ(ParseFile(file).server.core.heartbeat, Milliseconds(110)) << err_.str();
  const Variable heartbeat("DECREED_HEARTBEAT", "0.12s");
  EXPECT_EQ(ParseFile(file).server.core.heartbeat, Milliseconds(120));
  EXPECT_EQ(ParseFile(file, {"--heartbeat", "130ms"}).server.core.heartbeat, Milliseconds(130));
  EXPECT_EQ(ParseFile(file).server.requests_max, 7u);
  std::ofstream(file_) << "requests-max = 8\n";
  const Variable config("DECREED_CONFIG", file_.c_str());
  EXPECT_EQ(Parse({"serve", "--data", "/d"}).server.requests_max, 8u);
}

TEST_F(ServerOptionsTest, ARefusalSaysWhereTheValueWasSet) {
  ExpectRefused({"serve", "--data", "/d", "--heartbeat=5ms"}, {"--heartbeat is set on the command line"});
  ExpectFileRefused("\n\nheartbeat = 20\n", {"10ms to 10s", file_ + ", line 3"});
  // A contradiction: both places.
  const Variable heartbeat("DECREED_HEARTBEAT", "400ms");
  ExpectFileRefused("election-timeout-min = '600ms'\n", {"600ms is not allowed", "800ms or more", file_ + ", line 1",
                                                         "--heartbeat is set in the environment, DECREED_HEARTBEAT"});
  ExpectRefused({"serve", "--data", "/d"}, {"--election-timeout-min: 500ms", "DECREED_HEARTBEAT"});
}

TEST_F(ServerOptionsTest, AFileThatIsNoneIsRefusedWithItsLine) {
  ExpectFileRefused("# fine\nheart = 100\n", {file_ + ", line 2: heart is not an option"});
  ExpectFileRefused("heartbeat = \n", {file_ + ", line 1"});
  ExpectFileRefused("requests-max = 1\nrequests-max = 2\n", {file_ + ", line 2", "requests-max"});
  ExpectFileRefused("[serve]\nrequests-max = 1\n", {file_ + ", line 1", "tables are not supported"});
  ExpectFileRefused("requests-max = [1, 2]\n", {file_ + ", line 1", "one value"});
  ExpectFileRefused("member = \"1=a:1,a:2\"\n", {"member is not an option"});
  ExpectFileRefused("config = \"other\"\n", {"config is not an option"});
  ExpectRefused({"serve", "--data", "/d", "--config", "/absent.toml"}, {"/absent.toml", "cannot be read"});
  ExpectRefused({"serve", "--data", "/d", "--config", "/"}, {"/: cannot be read"});
}

TEST_F(ServerOptionsTest, LettersBeyondAsciiStandInQuotesAndComments) {
  const CommandLine line = ParseFile("\xEF\xBB\xBF# für alle\nlog-dir = \"/ö\\\"ü\" # naïve\nrequests-max = 7 # 'é\n");
  ASSERT_EQ(line.action, Action::kRun) << err_.str();
  EXPECT_EQ(line.server.log_file.directory, "/ö\"ü");
  EXPECT_EQ(line.server.requests_max, 7u);
  EXPECT_EQ(ParseFile("log-dir = '/é\\'\n").server.log_file.directory, "/é\\");
  ExpectFileRefused("# fine\nö = 1\n", {file_ + ", line 2: non-ASCII characters"});
  ExpectFileRefused("log-dir = '/x' é\n", {file_ + ", line 1: non-ASCII characters"});
  ExpectFileRefused("log-dir = \"\"\"\n/x\"\"\"\n", {file_ + ", line 1: a string is not closed on its line"});
  // For toml++ these quotes belong to the number, to the name, or to nothing.
  for (const std::string text : {"log-dir = 1'é'", "log-dir = 04='é'", "log-dir = [04='é']", "log-dir = 04,'é'",
                                 "log'é' = 1", "['é']", "log-dir = '/x' 'é'", "log-dir = ['/x' 'é']"}) {
    ExpectFileRefused(text + "\n", {file_ + ", line 1: a quote is out of place"});
  }
  EXPECT_EQ(ParseFile("'log-dir' = '/é'\n\"requests-max\" = 7\n").server.log_file.directory, "/é");
  ExpectFileRefused("requests-max = ['é', # 'ö'\n 'ü',\n]\n", {file_ + ", line 1", "one value"});
  ExpectFileRefused("\nlog-dir = \"/x\n\"\n", {file_ + ", line 2: a string is not closed on its line"});
}

TEST_F(ServerOptionsTest, WhatIsPrintedCanBeFedBack) {
  const std::string odd = "a \"path\" with 'quotes', \\ and # in it";
  const CommandLine given = Parse({"serve", "--data", odd, "--requests-max", "77", "--lease", "off", "--print-config"});
  const std::string printed = given.config;
  EXPECT_THAT(printed, HasSubstr("requests-max = 77\n"));
  EXPECT_THAT(printed, HasSubstr("lease = \"off\"\n"));
  EXPECT_THAT(printed, HasSubstr("segment-size = \"16MiB\"\n"));
  EXPECT_THAT(printed, HasSubstr("heartbeat = \"100ms\"\n"));
  std::ofstream(file_) << printed;
  const CommandLine line = Parse({"serve", "--config", file_});
  ASSERT_EQ(line.action, Action::kRun) << err_.str();
  EXPECT_EQ(line.server.data, odd);
  EXPECT_EQ(line.server.requests_max, 77u);
  EXPECT_FALSE(line.server.core.uses_lease);
  EXPECT_EQ(line.server.listen_client, "");
}

TEST_F(ServerOptionsTest, AnUnknownVariableIsWarnedOf) {
  const Variable typo("DECREED_HEARTBEATS", "100ms");
  // What Kubernetes sets for a service of that name.
  const Variable service("DECREED_SERVICE_HOST", "10.0.0.1");
  const Variable port("DECREED_PORT_7001_TCP", "tcp://10.0.0.1:7001");
  EXPECT_EQ(Parse({"serve", "--data", "/d"}).action, Action::kRun);
  EXPECT_THAT(err_.str(), HasSubstr("DECREED_HEARTBEATS is set in the environment"));
  EXPECT_THAT(err_.str(), Not(HasSubstr("SERVICE")));
  EXPECT_THAT(err_.str(), Not(HasSubstr("PORT")));
}

TEST_F(ServerOptionsTest, WhatEarlierVersionsHadIsIgnoredWithAWarning) {
  const auto expect_ignored = [this](const CommandLine& line) {
    EXPECT_EQ(line.action, Action::kRun);
    EXPECT_THAT(err_.str(), testing::MatchesRegex("decreed: warning: --slots-in-flight-max[^\n]* is ignored\n"));
  };
  expect_ignored(ParseFile("slots-in-flight-max = 1\n"));
  expect_ignored(Parse({"serve", "--data", "/d", "--slots-in-flight-max", "1"}));
  const Variable variable("DECREED_SLOTS_IN_FLIGHT_MAX", "1");
  expect_ignored(Parse({"serve", "--data", "/d"}));
  EXPECT_THAT(Parse({"serve", "--data", "/d", "--print-config"}).config, Not(HasSubstr("slots-in-flight")));
  EXPECT_EQ(Parse({"serve", "--help"}).exit_code, 0);
  EXPECT_THAT(out_.str(), Not(HasSubstr("slots-in-flight")));
}

TEST_F(ServerOptionsTest, HelpIsNoError) {
  EXPECT_EQ(Parse({"--help"}).exit_code, 0);
  EXPECT_THAT(out_.str(), HasSubstr("--heartbeat"));
  EXPECT_THAT(out_.str(), HasSubstr("DECREED_HEARTBEAT"));
  EXPECT_EQ(Parse({"serve", "--help"}).exit_code, 0);
  EXPECT_THAT(out_.str(), HasSubstr("Examples"));
  EXPECT_THAT(err_.str(), IsEmpty());
}

TEST_F(ServerOptionsTest, TheMemoryHasRoomForCachesAndRequests) {
  const size_t by_default = ServerOptions().MemoryMax();
  EXPECT_EQ(by_default >> 20, 1024 + 48 + 40 + 4u);
  const auto parse_with_least_caches = [this](const std::string& option) {
    std::vector<std::string> words{"serve", "--data", "/d", option};
    for (const std::string least : {"--key-index=48MiB", "--record-cache=40MiB", "--open-files-max=500"}) {
      if (!option.starts_with(least.substr(0, least.find('=')))) words.push_back(least);
    }
    return Parse(words);
  };
  for (const char* const option : {"--memory=1025MiB", "--key-index=49MiB", "--record-cache=41MiB",
                                   "--block-cache=5MiB", "--pending-max=49MiB", "--open-files-max=532"}) {
    const CommandLine line = parse_with_least_caches(option);
    ASSERT_EQ(line.action, Action::kRun) << err_.str();
    EXPECT_EQ(line.server.MemoryMax(), by_default + (1 << 20)) << option;
  }
  // Fewer requests are no reason to reset connections earlier.
  const CommandLine fewer = parse_with_least_caches("--pending-max=32MiB");
  EXPECT_EQ(fewer.server.MemoryMax(), by_default);
}

TEST_F(ServerOptionsTest, LargeCachesAddOnlyWhatTheyHoldToTheMemoryInUse) {
  const ServerOptions large = Parse({"serve", "--data=/d", "--key-index=1GiB", "--record-cache=2GiB"}).server;
  EXPECT_EQ(large.MemoryMax() - large.UnusedCacheBytes(0, 0), ServerOptions().MemoryMax());
  EXPECT_EQ((large.MemoryMax() - large.UnusedCacheBytes(500 << 20, 128 << 20)) >> 20, 1024 + 500 + 2 + 4U);
}

TEST_F(ServerOptionsTest, AutoFollowsTheMachineAndIsPrintedAsSuch) {
  const CommandLine line =
      Parse({"serve", "--data=/d", "--front-threads=auto", "--open-files-max=900", "--print-config"});
  EXPECT_EQ(line.server.front_threads, Machine::Read().FrontThreads());
  EXPECT_EQ(line.server.memory.key_index_bytes, Machine::Read().KeyIndexBytes());
  EXPECT_EQ(line.server.store.open_files_max, 900);
  EXPECT_THAT(line.config, HasSubstr("\nfront-threads = \"auto\"\n"));
  EXPECT_THAT(line.config, HasSubstr("\nopen-files-max = 900\n"));
  EXPECT_EQ(Parse({"serve", "--data=/d", "--front-threads=many"}).exit_code, 2);
  EXPECT_THAT(err_.str(), HasSubstr("it must be 0 to 64, or auto"));
}

TEST_F(ServerOptionsTest, InitNamesTheMembers) {
  const CommandLine line = Parse({"init", "--data", "/d", "--cluster", "c", "--node", "2", "--member", "1=a:1,a:2",
                                  "--member", "2=b:1,b:2", "--member", "3=c:1,c:2"});
  ASSERT_EQ(line.action, Action::kInit) << err_.str();
  const auto configuration = line.init.FoundingConfiguration();
  ASSERT_TRUE(configuration.ok()) << configuration.status();
  EXPECT_EQ(configuration->members.size(), 3u);
  EXPECT_EQ(configuration->lease, Milliseconds(500));
  EXPECT_TRUE(line.server.core.ValidateWith(*configuration).ok());
  EXPECT_EQ(configuration->Find(paxos::NodeId(2))->peer_address, "b:1");
  EXPECT_EQ(configuration->Find(paxos::NodeId(2))->client_address, "b:2");
  EXPECT_EQ(configuration->q1, 2u);
  EXPECT_EQ(configuration->q2, 2u);
}

TEST_F(ServerOptionsTest, WhatIsWrongWithTheMembersIsWrongUsage) {
  const std::vector<std::string> init{"init", "--data", "/d", "--cluster", "c", "--node", "1"};
  const auto with = [&](const std::string& member) {
    std::vector<std::string> all = init;
    all.insert(all.end(), {"--member", member});
    return all;
  };
  EXPECT_EQ(Parse(with("1=a:1,a:2")).action, Action::kInit) << err_.str();
  ExpectRefused(with("1=::1:7101,[::1]:7001"), {"write [::1]:7101"});
  ExpectRefused(with("1=a:70000,a:1"), {"from 1 to 65535"});
  ExpectRefused(with("1=a,a:1"), {"\"a\" has no port"});
  ExpectRefused(with("2=a:1,a:2"), {"--node: 1 is not one of the members"});
  ExpectRefused(with("1=a:1,a:1"), {"is given twice"});
  ExpectRefused(with("1=Localhost:1,localhost:01"), {"is given twice"});
  ExpectRefused(with("1=0.0.0.0:1,a:2"), {"is a wildcard address"});
  ExpectRefused(with("1=a:1,a:2,2=b:1,b:2"), {"give a --member for each node"});
}

TEST_F(ServerOptionsTest, AWrongMemberOrQuorumIsRefused) {
  InitOptions init{.members = {"1=a:1,a:2", "2=b:1"}};
  EXPECT_THAT(init.FoundingConfiguration().status().ToString(), HasSubstr("\"2=b:1\""));
  init.members = {"1=a:1,a:2", "1=b:1,b:2"};
  EXPECT_THAT(init.FoundingConfiguration().status().ToString(), HasSubstr("repeated"));
  init = {.members = {"1=a:1,a:2", "2=b:1,b:2", "3=c:1,c:2"}, .q1 = 1, .q2 = 2};
  EXPECT_THAT(init.FoundingConfiguration().status().ToString(), HasSubstr("may not intersect"));
  for (const char* const twice : {"2=a:1,b:2", "2=b:1,a:2", "2=a:2,b:2"}) {
    init.members = {"1=a:1,a:2", twice};
    EXPECT_THAT(init.FoundingConfiguration().status().ToString(),
                HasSubstr("is given twice, for node 1 and for node 2"));
  }
  init = {.members = {"1=a:1,a:2", "2=b:1,b:2"}};
  EXPECT_THAT(init.FoundingConfiguration().status().ToString(), HasSubstr("1, 3, 4, 5 or 7 members, not 2"));
}

TEST_F(ServerOptionsTest, ReadsNumbersWithLeadingZerosAsDecimal) {
  const CommandLine line = ParseFile("log-files = \"010\"\n", {"--connections-max", "0100", "--requests-max=09"});
  EXPECT_EQ(line.server.connections_max, 100u);
  EXPECT_EQ(line.server.requests_max, 9u);
  EXPECT_EQ(line.server.log_file.files_max, 10);
  EXPECT_EQ(
      Parse({"join", "--data=/d", "--endpoints=a:1", "--peer-address=b:1", "--client-address=b:2", "--replace=n010"})
          .join.replaces,
      10u);
}

TEST_F(ServerOptionsTest, WarnsOfAValueWithoutAUnitAndPrintsItWithOne) {
  const CommandLine line = ParseFile("history-time = 1\nstore-quota = 0\n", {"--print-config"});
  EXPECT_THAT(err_.str(),
              HasSubstr("--history-time 1 has no unit and is read as 1s; it is set in " + file_ + ", line 1"));
  EXPECT_THAT(err_.str(), Not(HasSubstr("store-quota")));
  EXPECT_THAT(line.config, HasSubstr("history-time = \"1s\""));
}

TEST_F(ServerOptionsTest, RejectsAQuotaThatCannotWork) {
  EXPECT_EQ(ParseFile("store-quota = \"24MiB\"\n").server.store_bytes_max, 32u << 20);
  EXPECT_THAT(err_.str(), HasSubstr("raised to 32MiB"));
  EXPECT_EQ(ParseFile("store-quota = \"32MiB\"\n").action, Action::kRun);
}

TEST_F(ServerOptionsTest, WarnsWhenARepeatedOptionReplacesAValue) {
  Parse({"serve", "--data", "/d", "--data", "/d"});
  EXPECT_THAT(err_.str(), IsEmpty());
  EXPECT_EQ(Parse({"serve", "--data", "/d", "--data", "/e"}).server.data, "/e");
  EXPECT_THAT(err_.str(), HasSubstr("--data is given 2 times; only the last value is used"));
}

TEST_F(ServerOptionsTest, DeprecatedNamesKeepThePrecedenceOfTheirLayer) {
  const Variable old_name("DECREED_KEY_INDEX_MIB", "7");
  const Variable new_name("DECREED_BLOCK_CACHE", "5MiB");
  const CommandLine line = ParseFile("heartbeat-ms = 70\nkey-index = \"9MiB\"\nblock-cache-mib = 3\nsegment-mib = 20\n",
                                     {"--segment-size=32MiB", "--batch-bytes-max=2048"});
  ASSERT_EQ(line.action, Action::kRun) << err_.str();
  EXPECT_EQ(line.server.core.heartbeat, Milliseconds(70));
  EXPECT_EQ(line.server.memory.key_index_bytes, 7u << 20);
  EXPECT_EQ(line.server.store.block_cache_bytes, 5u << 20);
  EXPECT_EQ(line.server.log.segment_bytes, 32u << 20);
  EXPECT_EQ(line.server.core.batch_bytes_max, 2048u);
  EXPECT_THAT(err_.str(), testing::MatchesRegex("[^\n]* is deprecated, write --heartbeat 70ms[^\n]*\n"));
  EXPECT_THAT(err_.str(), HasSubstr(", line 3) is deprecated, and is ignored because --block-cache is set"));
}

TEST_F(ServerOptionsTest, DeprecatedNamesAreHiddenAndValidated) {
  Parse({"serve", "--help"});
  EXPECT_THAT(out_.str(), Not(HasSubstr("heartbeat-ms")));
  ExpectFileRefused("heartbeat-ms = 1\n", {"1ms is not allowed", "set as heartbeat-ms in"});
  EXPECT_EQ(
      Parse({"init", "--data=/d", "--cluster=c", "--node=1", "--member=1=a:1,a:2", "--lease-ms", "300"}).init.lease,
      Milliseconds(300));
}

}  // namespace
}  // namespace decree::rpc
