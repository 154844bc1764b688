#pragma once
// The commands of `decree`. Each asks the cluster, prints the result, and returns the exit code.

#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/status.h"

namespace decree::rpc::cli {

// Some codes mean something else for `health` and `status`: kFailed that the cluster does not serve.
// A command that a signal has ended returns kInterrupted and the signal's number.
// Wrong usage that only the cluster notices ends as what the program notices, with kWrongUsage.
enum ExitCode {
  kDone = 0,
  kFailed = 1,
  kWrongUsage = 2,
  kNoSuchKey = 3,
  kImpaired = 3,
  kRefused = 4,
  kInterrupted = 128
};

struct Output {
  bool json = false;
  std::string needed_rights = {};  // if a denied request does not show them
};

// The value that an argument stands for; "-" means all of standard input.
StatusOr<std::string> ReadValue(const std::string& argument);
// An error if standard input ended because it could not be read.
Status CheckStandardInput();

// Prints the bare value of a single key, or a line for each of several, as `import` takes them (line_format.h).
int Get(Client& client, const Output& output, const std::vector<std::string>& keys, const ReadOptions& read);
// Lets go of all revisions below this one; 0 means the newest that there is.
int Compact(Client& client, const Output& output, uint64_t revision);
// Prints what became of a write that failed. With `settle`, a write that was not carried out yet never will be.
int Outcome(Client& client, const Output& output, uint64_t session, uint64_t number, bool settle);
// Makes the leader hand over to `heir`; 0 means the most advanced other node.
int TransferLeadership(Client& client, const Output& output, uint32_t heir);

// Prints exactly these bytes. On a terminal a line end follows, so that the prompt stands on its own line.
void PrintValue(const std::string& value);
// Prints a warning to standard error.
void Warn(const Output& output, const std::string& text);
// Prints the error and returns its exit code.
int Fail(const Output& output, const Status& status);

}  // namespace decree::rpc::cli
