#pragma once

#include <netinet/in.h>

#include <cstdint>

namespace decree::check {

// This port of 127.0.0.1. To bind port 0 takes any that is free.
inline sockaddr_in Loopback(uint16_t port) {
  return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
}

}  // namespace decree::check
