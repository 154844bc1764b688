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
#include "rpc/common/options/checks.h"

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
  CLI::App* const command = AddCommand(app, "import", "Write the keys of a file with one KEY<TAB>VALUE per line",
                                       {"decree import keys.txt", "decree import keys.txt --from-line 5001",
                                        "decree export - --endpoints 10.0.0.1:7001 | decree import -"});
  command
      ->add_option("FILE", arguments.file,
                   "The file to read, or - for standard input. Escapes in keys and values: \\\\ \\t \\n \\xHH")
      ->required();
  command->add_option("--from-line", arguments.from_line, "Start at this line, to resume an interrupted import")
      ->check(AtLeast(1));
  command->footer(
      StrCat("Unless --timeout is set, each line may take ", kImportTimeout.count(), " s.\n\n", command->get_footer()));
  command->callback([&arguments] {
    arguments.usual_timeout = kImportTimeout;
    arguments.has_session = true;
    arguments.run = [&arguments](Client& client) { return ImportFile(client, arguments); };
  });
}

void AddExport(CLI::App& app, Arguments& arguments) {
  CLI::App* const command =
      AddCommand(app, "export", "Write the keys of one revision to a file that `decree import` can read",
                 {"decree export keys.txt", "decree export - --prefix users/ | grep alice",
                  "decree export before.txt --revision 5000 --read stale"});
  const auto is_named = [](const std::string& file) { return file.empty() ? "the name of the file is empty" : ""; };
  command
      ->add_option("FILE", arguments.export_request.file,
                   "The file to write, or - for standard output. A pipe gets no header or trailer line, and JSON lines "
                   "with --json")
      ->required()
      ->check(CLI::Validator(is_named, ""));
  AddPrefix(*command, "--prefix", arguments.export_request.prefix, "Export only the keys with this prefix");
  AddRevision(*command, arguments.export_request.revision);
  command->add_flag("--resume", arguments.export_request.is_resumed,
                    "Resume an interrupted export at its original revision");
  AddRead(*command, arguments.export_request.read);
  command->callback([&arguments] {
    if (arguments.export_request.file == "/dev/stdout") arguments.export_request.file = "-";
    arguments.run = [&arguments](Client& client) { return Export(client, arguments.output, arguments.export_request); };
  });
}

void AddBackup(CLI::App& app, Arguments& arguments) {
  CLI::App* const backup =
      AddCommand(app, "backup", "Write all keys and their history to a file for `decreed restore`",
                 {"decree backup decree-$(date +%F).backup", "decree backup - | ssh host 'cat >decree.backup'",
                  "decree backup --verify decree.backup"});
  backup->add_option("FILE", arguments.file, "The backup file, or - for standard output")->required();
  backup->add_flag("--verify", arguments.verifies,
                   "Check an existing backup file and describe it, instead of taking a backup");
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
