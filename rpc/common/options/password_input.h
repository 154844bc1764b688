#pragma once
// Reads passwords from files, the environment or the terminal, so that none needs to be on a command line.

#include <string>

#include "paxos/base/status.h"

namespace decree::rpc {

// The file's one line, without its end; "-" is standard input. Errors are kInvalidArgument, and begin with `option`.
StatusOr<std::string> ReadPasswordFile(const char* option, const std::string& path);

struct PasswordSources {
  const char* option;       // such as --password-file
  std::string file;         // the option's value
  const char* variable;     // may be null
  std::string prompt = {};  // empty: never ask
  bool is_new = false;      // ask twice
};
// Takes the first source that is present. Errors are kInvalidArgument.
StatusOr<std::string> ReadPassword(const PasswordSources& sources);

}  // namespace decree::rpc
