#pragma once
// Parses addresses of the form HOST:PORT.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace decree::rpc {

struct HostPort {
  std::string host;  // a name or an address; IPv6 without brackets
  uint16_t port = 0;
};

// Nothing if the text is not HOST:PORT, or [HOST]:PORT where the host has colons. The host may be empty, and is not
// looked up.
std::optional<HostPort> ParseHostPort(std::string_view text);

// Why nobody can call this address, and how to write it; empty if it names a host and a port.
std::string AddressProblem(std::string_view text);

// The HOST:PORT of a client's endpoint, which may also be written as an http:// or https:// URL.
std::string EndpointAddress(std::string_view endpoint);

// Whether the host is a name that must be resolved, and not an IP address.
bool HasHostName(std::string_view text);

// One way to write an address: the same for all texts that name the same host, as far as that shows without looking it
// up, and port. `text` has no problem.
std::string CanonicalAddress(std::string_view text);
// Like AddressProblem, of an address that others are told: one can listen at 0.0.0.0, and not call it.
std::string MemberAddressProblem(std::string_view text);

}  // namespace decree::rpc
