// The syntax of the commands for watches, leases, locks and elections.

#include <memory>

#include "rpc/cli/leases.h"
#include "rpc/cli/locks.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/cli/watch.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc::cli {
namespace {

void AddWatchCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* const watch =
      AddCommand(app, "watch", "Print each change of a key or prefix, as REVISION, put or delete, KEY and VALUE",
                 {"decree watch colour", "decree watch --prefix jobs/ --from 17 --json",
                  "decree watch config --exec 'cat > app.conf'"});
  const auto job = std::make_shared<WatchJob>();
  CLI::Option* const key = AddKey(*watch, *job->watch.mutable_key(), "The key to watch");
  const CLI::Option* const prefix =
      OnlyOnce(AddPrefix(*watch, "--prefix", *job->watch.mutable_prefix(), "Watch all keys with this prefix"))
          ->excludes(key);
  watch
      ->add_option_function<uint64_t>(
          "--from", [job](uint64_t revision) { job->watch.set_from_revision(revision); },
          "Start at this revision instead of the next one")
      ->check(AtLeast(1));
  watch->add_option("--count", job->count, "Exit after this many events")->check(AtLeast(1));
  watch
      ->add_option_function<std::string>(
          "--only",
          [job](const std::string& kind) {
            job->watch.set_no_puts(kind != "put");
            job->watch.set_no_deletes(kind != "delete");
          },
          "Report only this kind of event")
      ->check(OneOf({"put", "delete"}));
  watch->add_flag_callback(
      "--previous", [job] { job->watch.set_with_previous(true); }, "Also print the previous value");
  OnlyOnce(watch->add_option(
               "--exec", job->command,
               "Run this shell command for each event instead of printing it, with the value on standard input, and "
               "DECREE_EVENT, DECREE_EVENT_KEY and DECREE_EVENT_REVISION set. Exits if the command fails"))
      ->type_name("COMMAND");
  watch->callback([&arguments, job, prefix] {
    if (job->watch.key().empty() && prefix->empty()) throw CLI::ValidationError("give KEY or --prefix");
    arguments.run = [&arguments, job](Client& client) { return RunWatch(client, arguments.output, *job); };
  });
}

void AddLeaseCommands(CLI::App& app, Arguments& arguments) {
  CLI::App* const lease = AddCommand(
      app, "lease", "Manage leases, which delete their keys when they expire",
      {"id=$(decree lease grant 30s)", "decree put workers/7 ready --lease $id", "decree lease keep-alive $id"});
  lease->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, const char* example,
                       const std::function<int(Client&)>& run) {
    return AddCommand(*lease, name, what, {example})->callback([&arguments, run] {
      arguments.has_session = true;
      arguments.run = run;
    });
  };
  const auto add_by_id = [&](const char* name, const char* what, int (*run)(Client&, const Output&, uint64_t)) {
    CLI::App* const command =
        add(name, what, StrCat("decree lease ", name, " $id").c_str(),
            [&arguments, run](Client& client) { return run(client, arguments.output, arguments.lease); });
    AddLeaseId(*command, "LEASE", arguments.lease, "The lease's id, in hexadecimal")->required();
  };
  CLI::App* const grant =
      add("grant", "Create a lease and print its id", "decree lease grant 30s",
          [&arguments](Client& client) { return GrantLease(client, arguments.output, arguments.ttl); });
  AddTtl(*grant, "TTL", arguments.ttl, "How long the lease lasts without a renewal")->required();
  add_by_id("renew", "Restart the TTL of a lease once", RenewLease);
  add_by_id("keep-alive", "Renew a lease until interrupted; fails when the lease is lost", KeepLeaseAlive);
  add_by_id("revoke", "End a lease now, and delete its keys", RevokeLease);
  add_by_id("show", "Print the remaining time and the keys of a lease", ShowLease);
  add("list", "Print all leases", "decree lease list",
      [&arguments](Client& client) { return ListLeases(client, arguments.output); });
}

std::shared_ptr<LockJob> AddLockOptions(CLI::App& command) {
  auto job = std::make_shared<LockJob>();
  AddPrefix(command, "NAME", job->name, "The name. No other keys may start with NAME/")->required();
  AddTtl(command, "--ttl", job->ttl, "How long others must wait if this process dies");
  AddDuration(command, "--wait", job->wait, "Exit with 4 after waiting this long; 0 does not wait. Default: no limit",
              Duration::zero(), std::chrono::hours(8760))
      ->default_str("");
  return job;
}

const CLI::Option* AddGuardedCommand(CLI::App& command) {
  return command.add_option("COMMAND")
      ->description(
          "After --, the command to run, with DECREE_TOKEN, DECREE_GUARD and DECREE_LEASE set. Its exit code is "
          "returned. It is stopped before the lease can expire. Without one, holds on until interrupted")
      ->expected(1, -1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->allow_extra_args();
}

void RunLockJob(Arguments& arguments, LockJob job, const CLI::App& command, const CLI::Option& words) {
  job.command = words.results();
  // Otherwise a forgotten argument would take the command's first word, and the command's options would be ours.
  if (arguments.words_after_dashes.value_or(0) != job.command.size() || arguments.words_after_dashes == 0U) {
    throw CLI::ValidationError(StrCat("give ", command.get_name() == "lock" ? "NAME" : "NAME and VALUE",
                                      " before --, and the whole command after it"));
  }
  if (command.count("--wait") == 0) job.wait = Duration::max();
  arguments.has_session = true;
  arguments.run = [&arguments, job = std::move(job)](Client& client) {
    return HoldLock(client, arguments.output, job);
  };
}

void AddLockCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* const lock =
      AddCommand(app, "lock", "Run a command while holding a lock",
                 {"decree lock nightly -- ./backup.sh", "decree lock nightly --wait 0 -- ./backup.sh",
                  "decree lock plan-lock -- sh -c 'decree put plan b --guard \"$DECREE_GUARD\"'"});
  const std::shared_ptr<LockJob> job = AddLockOptions(*lock);
  lock->callback(
      [&arguments, job, lock, words = AddGuardedCommand(*lock)] { RunLockJob(arguments, *job, *lock, *words); });
}

void AddElectCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* const elect =
      AddCommand(app, "elect", "Stand in a leader election, or observe its leader",
                 {"decree elect scheduler \"$HOSTNAME\" -- ./scheduler", "decree elect scheduler --observe"});
  const std::shared_ptr<LockJob> job = AddLockOptions(*elect);
  const CLI::Option* const value =
      elect->add_option("VALUE", job->value, "What observers see while this process leads");
  const CLI::Option* const words = AddGuardedCommand(*elect);
  CLI::Option* const observe =
      elect->add_flag("--observe")
          ->description("Print each leader as TOKEN<TAB>VALUE; the token is 0 while there is none");
  elect->add_option("--count", arguments.number, "With --observe, exit after this many lines")
      ->check(AtLeast(1))
      ->needs(observe);
  elect->callback([&arguments, job, elect, value, words, observe] {
    if (value->empty() == observe->empty()) throw CLI::ValidationError("give either VALUE or --observe");
    if (observe->empty()) return RunLockJob(arguments, *job, *elect, *words);
    arguments.run = [&arguments, job](Client& client) {
      return ObserveLock(client, arguments.output, job->name, arguments.number);
    };
  });
}

}  // namespace

void AddCoordinationCommands(CLI::App& app, Arguments& arguments) {
  AddWatchCommand(app, arguments);
  AddLeaseCommands(app, arguments);
  AddLockCommand(app, arguments);
  AddElectCommand(app, arguments);
}

}  // namespace decree::rpc::cli
