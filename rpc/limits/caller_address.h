#pragma once
// Tells clients apart by the addresses that they connect from.

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace decree::rpc {

// The address in the form in which gRPC names it.
std::string NameOf(sockaddr_storage address);
// The same for the peer of a connected socket.
std::string CallerOf(int fd);

inline constexpr size_t kClientBytesMax = 255;

// The host in an address as gRPC names it (ipv4:1.2.3.4:5, ipv6:[...]:5, unix:path). For IPv6 it is the first 64 bits,
// because one customer usually has all addresses that begin with them. Never empty.
std::string ClientOf(std::string_view caller);

// A client and one of its connections, as hashes that are the same on all nodes.
struct Origin {
  uint32_t client = 0;
  uint32_t connection = 0;
};
Origin OriginOf(std::string_view caller);

}  // namespace decree::rpc
