#pragma once
// The option `--read`, the same in every program.

#include <CLI/CLI.hpp>

#include "decree/read_options.h"

namespace decree::rpc {

// Who provides the token of an at-least read.
enum class TokenFrom { kOption, kProgram };

// Adds `--read` and `--or-linearizable`. `read` must outlive `app`.
void AddReadOptions(CLI::App& app, ReadOptions& read, TokenFrom token_from);

}  // namespace decree::rpc
