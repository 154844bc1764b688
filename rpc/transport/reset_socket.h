#pragma once

#include <sys/socket.h>

namespace decree::rpc {

// Resets a connection, and drops its unread and unsent data. Whoever reads it is told by the kernel.
inline void ResetSocket(int fd) {
  // After a shutdown, gRPC could still read what has arrived, and the kernel would go on sending. Connecting to no
  // address resets a TCP socket at once.
  const sockaddr nobody{.sa_family = AF_UNSPEC, .sa_data = {}};
  if (connect(fd, &nobody, sizeof(nobody)) != 0) shutdown(fd, SHUT_RDWR);
}

}  // namespace decree::rpc
