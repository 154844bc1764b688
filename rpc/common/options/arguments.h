#pragma once
// Reads a program's arguments with CLI11, which must not guess.
//
// Left to itself CLI11 takes a key for a command of the same name, "++" for the end of a command, and the next word for
// the value of "--option=". So the arguments are first put into an order that leaves it no choice: commands, options,
// "--", and all other words. The name of an option is never taken for the value of the one before it. What is not known
// is refused here, with the nearest name that there is.
//
// `PROGRAM help COMMAND` is the same as `PROGRAM COMMAND --help`. Wrong usage ends every program with 2.

#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "paxos/base/status.h"

namespace CLI {
class App;
}

namespace decree::rpc {

inline constexpr int kWrongUsage = 2;

// The arguments in that order. kInvalidArgument if one of them is unknown or lacks its value.
StatusOr<std::vector<std::string>> ArrangeArguments(const CLI::App& app, const std::vector<std::string>& arguments);

// Parses the arguments, and returns a warning for each option whose last value has replaced a different one. Throws
// CLI::Error, like `app.parse`.
std::vector<std::string> ParseArguments(CLI::App& app, const std::vector<std::string>& arguments);
// Returns nothing if the program may go on, otherwise its exit code: 0 after --help or --version, and 2 after an error.
std::optional<int> ParseArguments(CLI::App& app, int argc, char** argv);

// To be called first in a program. Standard files that are closed are opened on /dev/null: whatever is opened next
// would otherwise be taken for one of them, and a log line end in the middle of a data file.
void OpenStandardFiles();

// To be called last in a program. Returns 1 instead of 0, and says why, if standard output could not be written.
int FinishOutput(const std::string& program, int exit_code);

}  // namespace decree::rpc
