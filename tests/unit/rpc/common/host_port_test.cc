#include "rpc/common/host_port.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::HasSubstr;

std::string Parsed(std::string_view text) {
  const auto address = ParseHostPort(text);
  if (!address.has_value()) return "nothing";
  return address->host + " " + std::to_string(address->port);
}

TEST(HostPortTest, AnAddressIsAHostAndAPort) {
  EXPECT_EQ(Parsed("10.0.0.1:7001"), "10.0.0.1 7001");
  EXPECT_EQ(Parsed("node-1.example:65535"), "node-1.example 65535");
  EXPECT_EQ(Parsed("[::1]:7001"), "::1 7001");
  EXPECT_EQ(Parsed(":7001"), " 7001");
  EXPECT_EQ(Parsed("here:0"), "here 0");
}

TEST(HostPortTest, WhatIsNoneIsNotTakenForOne) {
  for (const std::string_view text : {"", "here", "here:", "here:http", "here:65536", "here:99999999999999999999",
                                      "here:-1", "here:+1", "here: 1", "here:1 ", "[::1:1", "[:1", "::1:7001"}) {
    EXPECT_EQ(Parsed(text), "nothing") << text;
  }
}

TEST(HostPortTest, WhereNobodyCanBeCalled) {
  EXPECT_EQ(AddressProblem("here:1"), "");
  EXPECT_EQ(AddressProblem("[::1]:1"), "");
  const std::pair<std::string_view, std::string> problems[] = {
      {"here", "has no port"},
      {":1", "has no host"},
      {"[]:1", "has no host"},
      {"here:0", "from 1 to 65535"},
      {"here:65536", "from 1 to 65535"},
      {"::1:7001", "write [::1]:7001"},
      {"http://here:1", "leave out http://"},
      {"here:1;there:1", "separate addresses with commas"},
      {"999.1.1.1:1", "not an IP address"},
      {"[here]:1", "not an IPv6 address"},
      {"[::g]:1", "not an IPv6 address"},
      {"here/there:1", "not a host name: it has a /"},
  };
  for (const auto& [text, problem] : problems) EXPECT_THAT(AddressProblem(text), HasSubstr(problem));
}

TEST(HostPortTest, OneAddressHasOneCanonicalForm) {
  EXPECT_EQ(CanonicalAddress("Here.Example:0080"), "here.example:80");
  EXPECT_EQ(CanonicalAddress("10.0.0.1:80"), "10.0.0.1:80");
  EXPECT_EQ(CanonicalAddress("[0:0::1]:80"), "[::1]:80");
  EXPECT_EQ(CanonicalAddress("[FE80::1%eth0]:80"), "[fe80::1%eth0]:80");
}

TEST(HostPortTest, NobodyCanCallAWildcard) {
  EXPECT_THAT(MemberAddressProblem("0.0.0.0:80"), HasSubstr("is a wildcard address"));
  EXPECT_THAT(MemberAddressProblem("[0::0]:80"), HasSubstr("is a wildcard address"));
  EXPECT_THAT(MemberAddressProblem("here"), HasSubstr("has no port"));
  EXPECT_EQ(MemberAddressProblem("10.0.0.0:80"), "");
}

}  // namespace
}  // namespace decree::rpc
