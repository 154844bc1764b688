#include "rpc/common/host_port.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>

#include "absl/strings/ascii.h"

#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

// An IP address in its usual form; nothing if the text is none.
std::optional<std::string> CanonicalIp(int family, std::string_view text) {
  std::array<char, INET6_ADDRSTRLEN> canonical{};
  std::array<unsigned char, 16> bytes{};
  // What follows a % names an interface.
  const size_t address_end = family == AF_INET6 ? std::min(text.find('%'), text.size()) : text.size();
  if (inet_pton(family, std::string(text.substr(0, address_end)).c_str(), bytes.data()) != 1) return std::nullopt;
  if (inet_ntop(family, bytes.data(), canonical.data(), canonical.size()) == nullptr) return std::nullopt;
  return StrCat(canonical.data(), std::string(text.substr(address_end)));
}

// Why there can be no such host; empty if there can.
std::string HostProblem(const std::string& host) {
  constexpr size_t kNameBytesMax = 253;  // RFC 1035
  if (host.size() > kNameBytesMax)
    return StrCat("a host name may have at most ", kNameBytesMax, " bytes, not ", host.size());
  if (host.find(':') != std::string::npos) {
    return CanonicalIp(AF_INET6, host).has_value() ? "" : StrCat("\"", host, "\" is not an IPv6 address");
  }
  if (host.find_first_not_of("0123456789.") == std::string::npos) {
    return CanonicalIp(AF_INET, host).has_value() ? "" : StrCat("\"", host, "\" is not an IP address");
  }
  const auto is_odd = [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '-' && c != '.' && c != '_'; };
  const auto odd = std::find_if(host.begin(), host.end(), is_odd);
  return odd == host.end() ? ""
                           : StrCat("\"", host, "\" is not a host name: it has a ", std::string(1, *odd), " in it");
}

}  // namespace

std::optional<HostPort> ParseHostPort(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[')) {
    if (!host.ends_with(']')) return std::nullopt;
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view port = text.substr(colon + 1);
  HostPort parsed{.host = std::string(host)};
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), parsed.port);
  if (error != std::errc() || end != port.data() + port.size()) return std::nullopt;
  return parsed;
}

std::string AddressProblem(std::string_view text) {
  const bool has_space = std::any_of(text.begin(), text.end(), [](unsigned char c) { return c <= ' ' || c == 0x7f; });
  if (has_space) return StrCat("\"", std::string(text), "\" has a space in it; separate addresses with commas");
  if (text.find(';') != std::string_view::npos) {
    return StrCat("\"", std::string(text), "\" has a semicolon in it; separate addresses with commas");
  }
  const std::optional<HostPort> address = ParseHostPort(text);
  if (address.has_value() && !address->host.empty() && address->port != 0) {
    const bool is_name_in_brackets = text.starts_with('[') && address->host.find(':') == std::string::npos;
    return is_name_in_brackets ? StrCat("\"", address->host, "\" is not an IPv6 address; leave out the brackets")
                               : HostProblem(address->host);
  }
  const size_t colon = text.rfind(':');
  const std::string host(text.substr(0, colon));
  const std::string quoted = '"' + std::string(text) + '"';
  if (const size_t scheme = text.find("://"); scheme != std::string_view::npos) {
    return StrCat(quoted, ": leave out ", std::string(text.substr(0, scheme + 3)), "; write HOST:PORT");
  }
  if (text.find(',') != std::string_view::npos) return StrCat(quoted, " is a list; give each address by itself");
  if (colon == std::string_view::npos) return StrCat(quoted, " has no port; write HOST:PORT");
  if (host.empty() || host == "[]") return StrCat(quoted, " has no host; write HOST:PORT");
  if (!host.starts_with('[') && host.find(':') != std::string::npos) {
    return StrCat(quoted, ": an IPv6 address needs brackets; write [", host, "]", std::string(text.substr(colon)));
  }
  return StrCat(quoted, " is not an address; write HOST:PORT, with a port from 1 to 65535");
}

std::string EndpointAddress(std::string_view endpoint) {
  if (endpoint.starts_with("http://") || endpoint.starts_with("https://")) {
    endpoint.remove_prefix(endpoint.find("//") + 2);
    if (endpoint.ends_with('/')) endpoint.remove_suffix(1);
  }
  return std::string(endpoint);
}

bool HasHostName(std::string_view text) {
  const std::string host = ParseHostPort(text).value_or(HostPort()).host;
  return !CanonicalIp(AF_INET, host).has_value() && !CanonicalIp(AF_INET6, host).has_value();
}

std::string CanonicalAddress(std::string_view text) {
  const HostPort address = ParseHostPort(text).value_or(HostPort());
  if (const auto ip = CanonicalIp(AF_INET6, address.host)) return StrCat("[", *ip, "]:", address.port);
  return StrCat(CanonicalIp(AF_INET, address.host).value_or(absl::AsciiStrToLower(address.host)), ":", address.port);
}

std::string MemberAddressProblem(std::string_view text) {
  if (std::string problem = AddressProblem(text); !problem.empty()) return problem;
  const std::string canonical = CanonicalAddress(text);
  if (!canonical.starts_with("0.0.0.0:") && !canonical.starts_with("[::]:")) return {};
  return StrCat(std::string(text),
                " is a wildcard address, which other hosts cannot connect to; give the node's own address. To listen "
                "on all interfaces, use `decreed serve` with --listen-peer and --listen-client");
}

}  // namespace decree::rpc
