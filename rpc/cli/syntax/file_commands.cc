// The syntax of the commands that read and write files.

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "rpc/cli/backup.h"
#include "rpc/cli/export.h"
#include "rpc/cli/import.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/options/checks.h"

namespace decree::rpc::cli {
namespace {

// A line waits behind others, and after a change of leader once more. One that fails ends the import.
constexpr std::chrono::seconds kImportTimeout{20};

int ImportFile(Client& client, const Arguments& arguments) {
  ImportRequest request{.file = arguments.file, .from_line = arguments.from_line};
  if (arguments.file == "-") return Import(client, arguments.output, std::cin, request);
  std::ifstream file(arguments.file, std::ios::binary);
  std::error_code unknown;
  if (!file || std::filesystem::is_directory(arguments.file, unknown)) {
    return Fail(arguments.output,
                absl::ErrnoToStatus(file ? EISDIR : errno, StrCat(arguments.file, ": cannot be read")));
  }
  const auto bytes = std::filesystem::file_size(arguments.file, unknown);
  if (!unknown) request.bytes_total = bytes;
  return Import(client, arguments.output, file, request);
}

void AddImport(CLI::App& app, Arguments& arguments) {
  CLI::App* const command =
      AddCommand(app, "import", "Puts every line KEY<TAB>VALUE of a file; \\\\ \\t \\n \\xHH in it stand for bytes",
                 {"decree import keys.txt", "decree import keys.txt --from-line 5001",
                  "decree export - --endpoints 10.0.0.1:7001 | decree import -"});
  command->add_option("FILE", arguments.file, "\"-\": standard input")->required();
  command->add_option("--from-line", arguments.from_line, "Skips the lines before this one")->check(AtLeast(1));
  command->footer(
      StrCat("Unless --timeout is set, each line may take ", kImportTimeout.count(), " s.\n", command->get_footer()));
  command->callback([&arguments] {
    arguments.usual_timeout = kImportTimeout;
    arguments.has_session = true;
    arguments.run = [&arguments](Client& client) { return ImportFile(client, arguments); };
  });
}

void AddExport(CLI::App& app, Arguments& arguments) {
  CLI::App* const command =
      AddCommand(app, "export", "Writes all keys, as they were at one moment, to a file that import takes",
                 {"decree export keys.txt", "decree export - --prefix users/ | grep alice",
                  "decree export before.txt --revision 5000 --read stale"});
  const auto is_named = [](const std::string& file) { return file.empty() ? "the name of the file is empty" : ""; };
  command
      ->add_option("FILE", arguments.export_request.file,
                   "\"-\": standard output; into a pipe only the keys, with --json as JSON lines")
      ->required()
      ->check(CLI::Validator(is_named, ""));
  AddPrefix(*command, "--prefix", arguments.export_request.prefix, "Only keys that begin so");
  AddRevision(*command, arguments.export_request.revision);
  command->add_flag("--resume", arguments.export_request.is_resumed,
                    "Goes on with what an interrupted export has left, at the revision that it had");
  AddRead(*command, arguments.export_request.read);
  command->callback([&arguments] {
    if (arguments.export_request.file == "/dev/stdout") arguments.export_request.file = "-";
    arguments.run = [&arguments](Client& client) { return Export(client, arguments.output, arguments.export_request); };
  });
}

void AddBackup(CLI::App& app, Arguments& arguments) {
  CLI::App* const backup =
      AddCommand(app, "backup", "Writes all that the cluster has, history included, to a file for `decreed restore`",
                 {"decree backup decree-$(date +%F).backup", "decree backup - | ssh host 'cat >decree.backup'",
                  "decree backup --verify decree.backup"});
  backup->add_option("FILE", arguments.file, "\"-\": standard output")->required();
  backup->add_flag("--verify", arguments.verifies, "Reads such a file to its end, and tells what it holds");
  backup->callback([&arguments] {
    arguments.run = [&arguments](Client& client) {
      return arguments.verifies ? VerifyBackup(arguments.output, arguments.file)
                                : Backup(client, arguments.output, arguments.file);
    };
  });
}

}  // namespace

void AddFileCommands(CLI::App& app, Arguments& arguments) {
  AddImport(app, arguments);
  AddExport(app, arguments);
  AddBackup(app, arguments);
}

}  // namespace decree::rpc::cli
