#pragma once
// Hashes and verifies passwords with bcrypt. Both take tens of milliseconds by design, so keep them off the event loop.

#include <string>

#include "paxos/base/status.h"

namespace decree::rpc {

// kInvalidArgument if bcrypt would ignore a part of the password, or if it is empty.
Status CheckPassword(const std::string& password);
// `cost` is from 4 to 31; each step doubles the time.
std::string HashPassword(const std::string& password, int cost);
// An empty `hash` matches nothing, but takes as long as one of this cost, which hides whether a user exists.
bool PasswordMatches(const std::string& password, const std::string& hash, int cost);

}  // namespace decree::rpc
