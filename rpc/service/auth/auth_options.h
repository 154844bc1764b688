#pragma once

#include <chrono>
#include <string>

#include "paxos/base/time.h"

namespace decree::rpc {

struct AuthOptions {
  Duration token_ttl = std::chrono::hours(24);
  bool extends_tokens = true;  // those of etcd's API, while they are in use
  int password_cost = 10;
  // If not empty, this node also accepts it as the password of the user root.
  std::string recovery_password;
};

}  // namespace decree::rpc
