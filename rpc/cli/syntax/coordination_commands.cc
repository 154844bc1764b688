// The syntax of the commands for watches, leases, locks, elections and the other recipes.

#include <memory>

#include "rpc/cli/leases.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/locks.h"
#include "rpc/cli/recipes.h"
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

using RunJob = int (*)(Client&, const Output&, const LockJob&);

std::shared_ptr<LockJob> AddName(CLI::App& command) {
  auto job = std::make_shared<LockJob>();
  AddPrefix(command, "NAME", job->name, "The name. No other keys may start with NAME/")->required();
  return job;
}

void AddWait(CLI::App& command, LockJob& job) {
  AddDuration(command, "--wait", job.wait, "Exit with 4 after waiting this long; 0 does not wait. Default: no limit",
              Duration::zero(), std::chrono::hours(8760))
      ->default_str("");
  job.wait = Duration::max();
}

std::shared_ptr<LockJob> AddLockOptions(CLI::App& command) {
  std::shared_ptr<LockJob> job = AddName(command);
  AddTtl(command, "--ttl", job->ttl, "How long others must wait if this process dies");
  AddWait(command, *job);
  return job;
}

const CLI::Option* AddGuardedCommand(CLI::App& command, const char* without = "holds on until interrupted") {
  return command.add_option("COMMAND")
      ->description(
          StrCat("After --, the command to run, with DECREE_TOKEN, DECREE_GUARD and DECREE_LEASE set. Its exit code is "
                 "returned. It is stopped before the lease can expire. Without one, ",
                 without))
      ->expected(1, -1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->allow_extra_args();
}

void SetJob(Arguments& arguments, const LockJob& job, RunJob run) {
  const bool only_reads = run == WaitAtBarrier || run == PrintQueueSize || run == ListGroup || run == WatchGroup;
  arguments.output.needed_rights = StrCat(only_reads ? "read" : "readwrite", " on the prefix ", Escape(job.name), "/");
  arguments.has_session = true;
  arguments.run = [&arguments, job, run](Client& client) { return run(client, arguments.output, job); };
}

// `before` names the arguments that precede the command.
void SetGuardedJob(Arguments& arguments, LockJob job, const CLI::Option& words, RunJob run,
                   const char* before = "NAME") {
  job.command = words.results();
  // Otherwise a forgotten argument would take the command's first word, and the command's options would be ours.
  if (arguments.words_after_dashes.value_or(0) != job.command.size() || arguments.words_after_dashes == 0U)
    throw CLI::ValidationError(StrCat("give ", before, " before --, and the whole command after it"));
  SetJob(arguments, job, run);
}

// Adds a command that takes NAME, and runs no other command.
std::shared_ptr<LockJob> AddNamedJob(CLI::App& command, Arguments& arguments, RunJob run) {
  std::shared_ptr<LockJob> job = AddName(command);
  command.callback([&arguments, job, run] { SetJob(arguments, *job, run); });
  return job;
}

void AddLockCommand(CLI::App& app, Arguments& arguments) {
  CLI::App* const lock =
      AddCommand(app, "lock", "Run a command while holding a lock",
                 {"decree lock nightly -- ./backup.sh", "decree lock nightly --wait 0 -- ./backup.sh",
                  "decree lock schema --shared -- ./report.sh",
                  "decree lock plan-lock -- sh -c 'decree put plan b --guard \"$DECREE_GUARD\"'"});
  const std::shared_ptr<LockJob> job = AddLockOptions(*lock);
  const CLI::Option* const shared =
      lock->add_flag("--shared")->description("Take the lock for reading, together with other readers");
  lock->callback([&arguments, job, shared, words = AddGuardedCommand(*lock)] {
    SetGuardedJob(arguments, *job, *words, shared->empty() ? HoldLock : HoldSharedLock);
  });
}

void AddSemaphoreCommand(CLI::App& app, Arguments& arguments) {
  CLI::App& semaphore = *AddCommand(app, "semaphore", "Run a command while holding one of a fixed number of permits",
                                    {"decree semaphore downloads --permits 4 -- ./download.sh"});
  const std::shared_ptr<LockJob> job = AddLockOptions(semaphore);
  semaphore.add_option("--permits", job->count, "The number of permits; all clients must give the same")
      ->required()
      ->check(Between(1, 1'000'000));
  semaphore.callback(
      [&arguments, job, words = AddGuardedCommand(semaphore)] { SetGuardedJob(arguments, *job, *words, HoldPermit); });
}

void AddBarrierCommands(CLI::App& app, Arguments& arguments) {
  CLI::App& barrier =
      *AddCommand(app, "barrier", "Make processes wait for a signal, or for each other",
                  {"decree barrier set deploy", "decree barrier wait deploy", "decree barrier release deploy",
                   "decree barrier enter batch --count 3 -- ./step.sh"});
  barrier.require_subcommand(1);
  AddNamedJob(*AddCommand(barrier, "set", "Close a barrier", {"decree barrier set deploy"}), arguments, SetBarrier);
  AddNamedJob(*AddCommand(barrier, "release", "Open a barrier", {"decree barrier release deploy"}), arguments,
              ReleaseBarrier);
  CLI::App& wait =
      *AddCommand(barrier, "wait", "Wait while a barrier is set", {"decree barrier wait deploy --wait 5m"});
  AddWait(wait, *AddNamedJob(wait, arguments, WaitAtBarrier));
  CLI::App& enter = *AddCommand(
      barrier, "enter", "Double barrier: wait for --count members, run a command, and wait until all have finished",
      {"decree barrier enter batch --count 3 -- ./step.sh"});
  const std::shared_ptr<LockJob> job = AddLockOptions(enter);
  enter.add_option("--count", job->count, "The number of members; all must give the same")
      ->required()
      ->check(Between(1, 1'000'000));
  enter.callback([&arguments, job, words = AddGuardedCommand(enter, "exits once all have entered")] {
    SetGuardedJob(arguments, *job, *words, EnterBarrier);
  });
}

void AddQueueCommands(CLI::App& app, Arguments& arguments) {
  CLI::App& queue = *AddCommand(app, "queue", "Use a work queue that delivers each item at least once",
                                {"decree queue push jobs report-7", "decree queue take jobs -- ./work.sh"});
  queue.require_subcommand(1);
  CLI::App& push = *AddCommand(queue, "push", "Add an item, and print its id", {"decree queue push jobs report-7"});
  const std::shared_ptr<LockJob> item = AddNamedJob(push, arguments, PushItem);
  push.add_option("VALUE", item->value, "The item, or - to read it from standard input")->required();
  CLI::App& take = *AddCommand(
      queue, "take",
      "Run a command with the oldest free item on standard input, and DECREE_ITEM and DECREE_DELIVERIES set. The item "
      "is "
      "deleted if the command exits with 0, and otherwise delivered again",
      {"decree queue take jobs -- ./work.sh", "while decree queue take jobs --wait 0 -- ./work.sh; do :; done"});
  const std::shared_ptr<LockJob> job = AddLockOptions(take);
  take.callback([&arguments, job, words = AddGuardedCommand(take, "prints the item and deletes it")] {
    SetGuardedJob(arguments, *job, *words, TakeItem);
  });
  AddNamedJob(*AddCommand(queue, "size", "Print the numbers of waiting and taken items", {"decree queue size jobs"}),
              arguments, PrintQueueSize);
}

void AddGroupCommands(CLI::App& app, Arguments& arguments) {
  CLI::App& group = *AddCommand(
      app, "group", "Keep track of the live members of a group",
      {"decree group join web \"$HOSTNAME\" --value 10.0.0.7:80 -- ./server", "decree group list web --watch"});
  group.require_subcommand(1);
  CLI::App& join =
      *AddCommand(group, "join", "Be a member while a command runs; waits while another client has that name",
                  {"decree group join web \"$HOSTNAME\" --value 10.0.0.7:80 -- ./server"});
  const std::shared_ptr<LockJob> member = AddLockOptions(join);
  AddPrefix(join, "MEMBER", member->member, "This member's name")->required();
  OnlyOnce(join.add_option("--value", member->value, "What others see of this member, such as its address"));
  join.callback([&arguments, member, words = AddGuardedCommand(join)] {
    SetGuardedJob(arguments, *member, *words, JoinGroup, "NAME and MEMBER");
  });
  CLI::App& list =
      *AddCommand(group, "list", "Print the members, as MEMBER<TAB>VALUE", {"decree group list web --watch"});
  const std::shared_ptr<LockJob> job = AddName(list);
  const CLI::Option* const watch = list.add_flag("--watch")->description(
      "Print a join line for each member, and then each join, update and leave; with --json, each new list");
  list.callback([&arguments, job, watch] { SetJob(arguments, *job, watch->empty() ? ListGroup : WatchGroup); });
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
  elect->callback([&arguments, job, value, words, observe] {
    if (value->empty() == observe->empty()) throw CLI::ValidationError("give either VALUE or --observe");
    if (observe->empty()) return SetGuardedJob(arguments, *job, *words, HoldLock, "NAME and VALUE");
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
  AddSemaphoreCommand(app, arguments);
  AddBarrierCommands(app, arguments);
  AddQueueCommands(app, arguments);
  AddGroupCommands(app, arguments);
}

}  // namespace decree::rpc::cli
