// The syntax of the commands that read and write files.

#include <chrono>
#include <memory>

#include "rpc/cli/backup.h"
#include "rpc/cli/export.h"
#include "rpc/cli/import.h"
#include "rpc/cli/mirror/mirror.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/x509.h"

namespace decree::rpc::cli {
namespace {

// A line waits behind others, and after a change of leader once more. One that fails ends the import.
constexpr std::chrono::seconds kImportTimeout{20};

constexpr char kImportFormats[] = R"(Formats, which are recognised unless --format names one:

  tsv      KEY<TAB>VALUE lines, as `decree export` writes them. Escapes: \\ \t \n \r \xHH
  csv      KEY,VALUE or KEY;VALUE, with the quotes of RFC 4180 and without escapes
  json     objects with "key" and "value", as `decree export --json` writes them
  etcd     the output of `etcdctl get --prefix '' -w json`
  consul   the output of `consul kv export`

The input may be gzipped, in UTF-8 or UTF-16, and have the line ends of any system.)";

void AddImportOptions(CLI::App& command, ImportOptions& options) {
  OnlyOnce(command.add_option("--format", options.format, "The format of the input"))
      ->check(OneOf({"tsv", "csv", "json", "etcd", "consul"}));
  OnlyOnce(
      command.add_option("--encoding", options.encoding, "The encoding, such as windows-1252; `iconv -l` lists them"))
      ->type_name("NAME");
  const auto is_separator = [](const std::string& text) {
    const bool fits = text.size() == 1 && text.find_first_of("\"\r\n") == std::string::npos;
    return fits ? "" : "give one character, other than a quote or a line end";
  };
  OnlyOnce(command.add_option("--separator", options.separator, "The character between the columns of CSV"))
      ->type_name("CHARACTER")
      ->transform(Unescaped())
      ->check(CLI::Validator(is_separator, ""));
  const auto add_choice = [&command](const std::string& name, std::optional<bool>& value, const char* what) {
    command.add_flag_function(
        StrCat("--", name, ",!--no-", name), [&value](int64_t count) { value = count > 0; }, what);
  };
  add_choice("header", options.has_header, "Whether the first row names the columns, and is skipped");
  add_choice("quoted", options.is_quoted, "Whether double quotes enclose fields, as in CSV, or are data");
  OnlyOnce(command.add_option("--extra-columns", options.extra_columns,
                              "Keep the columns after the second as part of the value, or drop them"))
      ->check(OneOf({"keep", "drop"}));
}

void AddImport(CLI::App& app, Arguments& arguments) {
  CLI::App* const command =
      AddCommand(app, "import", "Write the keys of a file: an export, CSV, or a dump of etcd or Consul",
                 {"decree import keys.txt", "decree import keys.txt --from-line 5001",
                  "decree import table.csv --header --extra-columns drop", "consul kv export | decree import -",
                  "decree export - --endpoints 10.0.0.1:7001 | decree import -"});
  const auto request = std::make_shared<ImportRequest>();
  command->add_option("FILE", request->file, "The file to read, or - for standard input")->required();
  command
      ->add_option("--from-line", request->from_line,
                   "Start at this line, or in JSON at this record, to resume an interrupted import")
      ->check(AtLeast(1));
  AddImportOptions(*command, request->options);
  command->footer(StrCat(kImportFormats, " Unless --timeout is set,\neach key may take ", kImportTimeout.count(),
                         " s.\n\n", command->get_footer()));
  command->callback([&arguments, request] {
    arguments.usual_timeout = kImportTimeout;
    arguments.has_session = true;
    arguments.run = [&arguments, request](Client& client) { return Import(client, arguments.output, *request); };
  });
}

void AddMirror(CLI::App& app, Arguments& arguments) {
  CLI::App& command =
      *AddCommand(app, "mirror", "Copy a running etcd into an empty cluster, and follow its changes until the cut-over",
                  {"decree mirror --from-etcd 10.0.0.9:2379", "decree mirror --from-etcd 10.0.0.9:2379 --verify",
                   "decree mirror --from-etcd 10.0.0.9:2379 --finish"});
  const auto job = std::make_shared<MirrorJob>();
  command.add_option("--from-etcd", job->endpoints, "Client addresses or URLs of etcd, separated by commas")
      ->type_name("ENDPOINTS")
      ->delimiter(',')
      ->required();
  OnlyOnce(AddPrefix(command, "--prefix", job->prefix, "Mirror only the keys with this prefix"));
  CLI::Option* const verify =
      command.add_flag("--verify", job->verifies, "Compare both sides without writing; exit with 4 if they differ");
  command.add_flag("--finish", job->finishes, "After etcd's writers have stopped: copy the rest, and end the mirror")
      ->excludes(verify);
  command
      .add_flag("--discard-writes", job->discards_writes,
                "Resume although other clients have written to the target, and undo their writes")
      ->excludes(verify);
  const auto add_file = [&command](const char* name, std::string& path, const char* what) {
    OnlyOnce(command.add_option(name, path, what))->type_name("FILE");
  };
  add_file("--etcd-cacert", job->tls.cacert, "Connect to etcd over TLS, and trust the CAs in this PEM file");
  add_file("--etcd-cert", job->tls.cert, "The client certificate, if etcd requires one");
  add_file("--etcd-key", job->tls.key, "The private key of --etcd-cert");
  OnlyOnce(command.add_option("--etcd-user", job->user,
                              "Log in to etcd as this user; users and roles are copied if it has the role root"))
      ->type_name("NAME");
  add_file("--etcd-password-file", arguments.file,
           "The password of --etcd-user; default: DECREE_ETCD_PASSWORD, or the terminal");
  command.callback([&arguments, job] {
    arguments.usual_timeout = kImportTimeout;
    arguments.has_session = true;
    arguments.run = [&arguments, job](Client& client) {
      const StatusOr<std::string> password =
          PasswordFor("--etcd-user", job->user,
                      {.option = "--etcd-password-file", .file = arguments.file, .variable = "DECREE_ETCD_PASSWORD"});
      if (!password.ok()) return Fail(arguments.output, password.status());
      if (const Status pair = CheckClientKeyPair(job->tls); !pair.ok())
        return Fail(arguments.output, absl::InvalidArgumentError(StrCat("--etcd-", pair.message())));
      job->password = *password;
      return RunMirror(client, arguments.output, *job);
    };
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
  AddMirror(app, arguments);
}

}  // namespace decree::rpc::cli
