#include "rpc/server/decreed.h"

#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include <glog/logging.h>

#include "paxos/fs/posix_file_system.h"
#include "rpc/common/grpc_process.h"
#include "rpc/common/options/arguments.h"
#include "rpc/server/bootstrap.h"
#include "rpc/server/dev_node.h"
#include "rpc/server/directory/data_directory.h"
#include "rpc/server/directory/directory_backup.h"
#include "rpc/server/directory/join.h"
#include "rpc/server/directory/rebuild.h"
#include "rpc/server/directory/restore.h"
#include "rpc/server/process/logging.h"
#include "rpc/server/process/service_manager.h"
#include "rpc/server/process/signals.h"
#include "rpc/server/process/start_report.h"
#include "rpc/server/server.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {
namespace {

// The node was removed from its cluster, or runs on an old copy of its directory: a service manager does not start it
// again, as after wrong options.
constexpr int kNoMember = 3;

// Wrong options do not become right by trying again, as a service manager does after others.
int ExitCodeOf(const Status& status) { return absl::IsInvalidArgument(status) ? kWrongUsage : 1; }

// Returns the exit code.
int Fail(const Status& status) {
  std::cerr << "decreed: " << status.message() << '\n';
  return ExitCodeOf(status);
}

// Of no effect where the directory is another user's, who has let a group in on purpose.
void KeepPrivate(const std::string& data) { static_cast<void>(chmod(data.c_str(), S_IRWXU)); }

Status Format(const CommandLine& line) {
  paxos::PosixFileSystem files;
  ASSIGN_OR_RETURN(const paxos::LogIdentity identity, FoundingIdentity(line.server, line.init));
  RETURN_IF_ERROR(PrepareDataDirectory(line.server.data, files));
  return FormatDataDirectory(line.server.data, identity, files);
}

int Init(const CommandLine& line) {
  if (const Status formatted = Format(line); !formatted.ok()) return Fail(formatted);
  KeepPrivate(line.server.data);
  std::cout << "Formatted " << line.server.data << " for node " << line.server.node << " of cluster '"
            << line.server.cluster << "'.\n";
  if (line.init.members.size() == 1) {
    std::cout << "This node is the only member, so its data is not replicated. For a larger cluster, give one --member "
                 "for each node.\n";
  }
  return 0;
}

// Of a command that tells what it has done.
int End(const StatusOr<std::string>& done) {
  if (!done.ok()) return Fail(done.status());
  std::cout << *done << '\n';
  return 0;
}

int Join(const CommandLine& line) {
  paxos::PosixFileSystem files;
  const StatusOr<std::string> joined = JoinCluster(line.server, line.join, files);
  if (joined.ok()) KeepPrivate(line.server.data);
  return End(joined);
}

int Rebuild(const CommandLine& line) {
  paxos::PosixFileSystem files;
  const auto find_state = [&line](const paxos::LogIdentity& self, const paxos::Configuration& members,
                                  paxos::Slot slot) {
    return FindStateOfOthers(self, members, slot, line.endpoints, line.server.command_tls);
  };
  return End(RebuildStore(line.server, files, find_state));
}

int Backup(const CommandLine& line) {
  paxos::PosixFileSystem files;
  return End(BackUpDirectory(line.server, line.file, files));
}

int Restore(const CommandLine& line) {
  paxos::PosixFileSystem files;
  const StatusOr<std::string> restored = RestoreBackup(line.server, line.init, line.file, files);
  if (restored.ok()) KeepPrivate(line.server.data);
  return End(restored);
}

int PrintConfig(const CommandLine& line) {
  paxos::PosixFileSystem files;
  if (const Status fits = CheckFits(line.server, files); !fits.ok()) return Fail(fits);
  std::cout << line.config;
  return 0;
}

// The last line of a node's log is the reason of its end.
int FailToServe(const ServerOptions& options, const Status& status) {
  const bool has_file = !options.log_file.directory.empty();
  if (!has_file && options.log_format != "json") return Fail(status);
  LOG(ERROR) << status.message();
  google::FlushLogFiles(google::INFO);
  return has_file ? Fail(status) : ExitCodeOf(status);
}

int Serve(const ServerOptions& options, ProcessSignals& signals,
          const std::function<void(Server&)>& on_started = nullptr) {
  StartReport report;
  const auto on_progress = [&report](const char* what, uint64_t done, uint64_t all) { report.Note(what, done, all); };
  StatusOr<std::unique_ptr<Server>> server = Server::Start(options, on_progress);
  if (!server.ok()) return FailToServe(options, server.status());
  signals.OnStop([&server] {
    NotifyServiceManager("STOPPING=1");
    (*server)->RequestStop();
  });
  NotifyServiceManager("READY=1\nSTATUS=");
  if (on_started) on_started(**server);
  const Status ended = (*server)->Run();
  signals.OnStop(nullptr);
  if (ended.ok()) return 0;
  static_cast<void>(FailToServe(options, ended));
  return kNoMember;
}

int ServeForDevelopment(CommandLine& line, ProcessSignals& signals) {
  // An immediate exit would leave the temporary data behind.
  const auto is_stopped = std::make_shared<std::atomic<bool>>(false);
  signals.OnStop([is_stopped] { *is_stopped = true; });
  // The node stops with its terminal, except under nohup.
  struct sigaction hang_up = {};
  sigaction(SIGHUP, nullptr, &hang_up);
  if (hang_up.sa_handler != SIG_IGN) signals.OnServe([] { kill(getpid(), SIGTERM); });
  DevNode node;
  if (const Status prepared = node.Prepare(line.port, line.server); !prepared.ok()) return Fail(prepared);
  return Serve(line.server, signals,
               [&](Server& server) { *is_stopped ? server.RequestStop() : node.Announce(line.server); });
}

int Run(const std::vector<std::string>& arguments, const paxos::FeatureLevel& speaks) {
  ProcessSignals signals;
  CommandLine line = ParseCommandLine(arguments, std::cout, std::cerr);
  line.server.core.speaks = speaks;
  if (line.action == CommandLine::Action::kExit) return line.exit_code;
  if (line.action == CommandLine::Action::kPrintConfig) return PrintConfig(line);
  if (const Status owned = CheckOwner(line.server.data); !owned.ok()) return Fail(owned);
  // What a node stores is for its own user only.
  umask(S_IRWXG | S_IRWXO);
  const StatusOr<std::function<void()>> reopen_log = StartLogging(line.server);
  if (!reopen_log.ok()) return Fail(reopen_log.status());
  const bool bootstraps = line.action == CommandLine::Action::kBootstrapAndRun;
  const bool is_dev = line.action == CommandLine::Action::kDev;
  const bool is_serving = line.action == CommandLine::Action::kRun || bootstraps || is_dev;
  SetUpGrpc(/*logs_errors=*/is_serving && (line.server.client_tls.has_tls() || line.server.peer_tls.has_tls()));
  if (line.action == CommandLine::Action::kInit) return Init(line);
  if (line.action == CommandLine::Action::kJoin) return Join(line);
  if (line.action == CommandLine::Action::kRebuild) return Rebuild(line);
  if (line.action == CommandLine::Action::kBackup) return Backup(line);
  if (line.action == CommandLine::Action::kRestore) return Restore(line);
  signals.OnServe(*reopen_log);
  if (is_dev) return ServeForDevelopment(line, signals);
  if (const Status ready = bootstraps ? Bootstrap(line.server, line.bootstrap) : OkStatus(); !ready.ok()) {
    return FailToServe(line.server, ready);
  }
  return Serve(line.server, signals);
}

}  // namespace

int RunDecreed(int argc, char** argv, const paxos::FeatureLevel& speaks) {
  OpenStandardFiles();
  return FinishOutput("decreed", Run(std::vector<std::string>(argv + 1, argv + argc), speaks));
}

}  // namespace decree::rpc
