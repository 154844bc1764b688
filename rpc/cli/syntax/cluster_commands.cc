// The syntax of the commands for operators.

#include "rpc/cli/alarms.h"
#include "rpc/cli/health.h"
#include "rpc/cli/members.h"
#include "rpc/cli/status.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/cli/upgrade.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc::cli {
namespace {

constexpr char kHealthExitCodes[] =
    "Exit codes: 0 healthy; 1 unavailable, or rejecting writes; 3 degraded: the cluster serves requests,\n"
    "but has a problem such as a failed node.\n\n";

void AddCompact(CLI::App& app, Arguments& arguments) {
  CLI::App* const compact =
      AddCommand(app, "compact", "Discard old revisions now, without waiting for automatic compaction",
                 {"decree compact", "decree compact --revision 5000"});
  compact->add_option("--revision", arguments.number, "The oldest revision to keep; default: the latest")
      ->check(AtLeast(1));
  compact->callback([&arguments] {
    arguments.run = [&arguments](Client& client) { return Compact(client, arguments.output, arguments.number); };
  });
}

void AddOutcome(CLI::App& app, Arguments& arguments) {
  CLI::App* const outcome = AddCommand(app, "outcome", "Report whether a write with an unknown outcome was executed",
                                       {"decree outcome 4194304 17", "decree outcome 4194304 17 --settle"});
  outcome->add_option("SESSION", arguments.session, "The session id from the write's error message")
      ->required()
      ->check(AtLeast(1));
  outcome->add_option("NUMBER", arguments.number, "The request number from the write's error message")
      ->required()
      ->check(AtLeast(1));
  outcome->add_flag("--settle", arguments.settle,
                    "Make the outcome final: if the write has not been executed yet, it never will be");
  const CLI::Option* const close = outcome->add_flag("--close", arguments.settle)->group("");
  outcome->callback([&arguments, close] {
    arguments.run = [&arguments, close](Client& client) {
      if (close->count() > 0) Warn(arguments.output, "--close is deprecated, write --settle");
      return Outcome(client, arguments.output, arguments.session, arguments.number, arguments.settle);
    };
  });
}

void AddLeader(CLI::App& app, Arguments& arguments) {
  CLI::App* const leader = AddCommand(app, "leader", "Transfer leadership", {"decree leader transfer"});
  leader->require_subcommand(1);
  CLI::App* const transfer = AddCommand(*leader, "transfer", "Transfer leadership to another node",
                                        {"decree leader transfer", "decree leader transfer n2"});
  AddNode(*transfer, "NODE", arguments.node, "The new leader, such as n2 or 2; default: the most up-to-date follower");
  transfer->callback([&arguments] {
    arguments.run = [&arguments](Client& client) {
      return TransferLeadership(client, arguments.output, arguments.node);
    };
  });
}

// `fill` completes the request from the arguments.
CLI::App* AddMemberChange(CLI::App& member, Arguments& arguments, const char* name, const char* what,
                          const std::vector<std::string>& examples,
                          const std::function<void(v1::ChangeMembersRequest&)>& fill) {
  CLI::App* const command = AddCommand(member, name, what, examples);
  AddNode(*command, "NODE", arguments.node, "The member, such as n2 or 2, as shown by `decree member list`")
      ->required();
  command->add_flag_callback(
      "--dry-run", [&arguments] { arguments.change.set_dry_run(true); },
      "Check the change and print the result without applying it");
  command->callback([&arguments, fill] {
    fill(arguments.change);
    arguments.run = [&arguments](Client& client) { return ChangeMembers(client, arguments.output, arguments.change); };
  });
  return command;
}

void AddRisk(CLI::App& command, Arguments& arguments) {
  command.add_flag_callback(
      "--accept-risk", [&arguments] { arguments.change.set_accept_risk(true); },
      "Apply the change even if one more node failure would then stop the cluster");
}

void AddAlarm(CLI::App& app, Arguments& arguments) {
  CLI::App* const alarm = AddCommand(app, "alarm", "List and clear alarms, which report faults that need an operator",
                                     {"decree alarm list", "decree alarm clear"});
  alarm->require_subcommand(1);
  AddCommand(*alarm, "list", "List the active alarms and the remedy for each; exits with 3 if there are any",
             {"decree alarm list", "decree alarm list --json"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ListAlarms(client, arguments.output); };
      });
  AddCommand(*alarm, "clear", "Clear all alarms; an alarm whose cause remains is raised again", {"decree alarm clear"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ClearAlarms(client, arguments.output); };
      });
}

void AddMember(CLI::App& app, Arguments& arguments) {
  CLI::App* const member = AddCommand(app, "member", "List and change the members of the cluster",
                                      {"decree member list", "decree member remove n3 --dry-run"});
  member->require_subcommand(1);
  AddCommand(*member, "list", "List the members with their addresses and voting rights",
             {"decree member list", "decree member list --json"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ListMembers(client, arguments.output); };
      });
  AddCommand(*member, "add", "Print the command that joins a new machine to the cluster", {"decree member add"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ExplainHowToAdd(client, arguments.output); };
      });
  AddRisk(*AddMemberChange(*member, arguments, "promote",
                           "Promote a learner to a voting member; a node that joined normally does this by itself",
                           {"decree member promote n4"},
                           [&arguments](auto& change) { change.mutable_promote()->set_node(arguments.node); }),
          arguments);
  AddRisk(*AddMemberChange(*member, arguments, "remove", "Remove a member from the cluster; its process then exits",
                           {"decree member remove n3 --dry-run", "decree member remove n3"},
                           [&arguments](auto& change) { change.mutable_remove()->set_node(arguments.node); }),
          arguments);
  CLI::App* const replace =
      AddMemberChange(*member, arguments, "replace", "Remove a voting member and promote a learner in one step",
                      {"decree member replace n3 --by n4"}, [&arguments](auto& change) {
                        change.mutable_replace()->set_node(arguments.node);
                        change.mutable_replace()->set_by(arguments.by);
                      });
  AddNode(*replace, "--by", arguments.by, "The learner to promote, such as n4 or 4")->required();
  AddRisk(*replace, arguments);
  CLI::App* const move = AddMemberChange(
      *member, arguments, "update-address", "Change a member's addresses; restart the member afterwards",
      {"decree member update-address n2 --peer-address 10.0.0.9:7101 --client-address 10.0.0.9:7001"},
      [&arguments](auto& change) {
        if (arguments.peer_address.empty() && arguments.client_address.empty()) {
          throw CLI::ValidationError("update-address", "give --peer-address, --client-address or both");
        }
        change.mutable_move()->set_node(arguments.node);
        change.mutable_move()->set_peer_address(arguments.peer_address);
        change.mutable_move()->set_client_address(arguments.client_address);
      });
  move->add_option("--peer-address", arguments.peer_address, "The new address for connections from other nodes")
      ->check(Address());
  move->add_option("--client-address", arguments.client_address, "The new address for connections from clients")
      ->check(Address());
}

void AddUpgrade(CLI::App& app, Arguments& arguments) {
  CLI::App* const upgrade = AddCommand(app, "upgrade", "Finish a rolling upgrade", {"decree upgrade finish"});
  upgrade->require_subcommand(1);
  CLI::App* const finish = AddCommand(
      *upgrade, "finish", "Raise the feature level once every node runs the new version; this prevents a downgrade",
      {"decree upgrade finish --dry-run", "decree upgrade finish"});
  finish->add_flag_callback(
      "--dry-run", [&arguments] { arguments.change.set_dry_run(true); },
      "Check whether the upgrade can be finished, without finishing it");
  finish->callback([&arguments] {
    arguments.change.mutable_finish_upgrade();
    arguments.run = [&arguments](Client& client) { return FinishUpgrade(client, arguments.output, arguments.change); };
  });
}

void AddHealth(CLI::App& app, Arguments& arguments) {
  CLI::App* const health =
      AddCommand(app, "health", "Check the health of every member",
                 {"decree health", "decree health --json", "decree health >/dev/null || echo unhealthy"});
  health->footer(kHealthExitCodes + health->get_footer());
  health->callback(
      [&arguments] { arguments.run = [&arguments](Client& client) { return PrintHealth(client, arguments.output); }; });
}

void AddStatus(CLI::App& app, Arguments& arguments) {
  CLI::App* const status = AddCommand(app, "status", "Show the role, progress and problems of the nodes in --endpoints",
                                      {"decree status", "decree status --watch 1s", "decree status --json"});
  status->footer(
      "Columns: CHOSEN is the last log slot that the node knows to be chosen, LAG the number of slots that it\n"
      "has yet to apply, PEERS its connected peers, DISK the size of its data, and FREE the free disk space.\n\n" +
      (kHealthExitCodes + status->get_footer()));
  const CLI::Option* const watch =
      AddDuration(*status, "--watch", arguments.watch, "Repeat until interrupted; the interval is optional",
                  Milliseconds(100), Seconds(3600))
          ->expected(0, 1);
  status->callback([&arguments, watch] {
    arguments.run = [&arguments, watch](Client& client) {
      return ShowStatus(client, arguments.output, watch->count() == 0 ? std::nullopt : std::optional(arguments.watch));
    };
  });
}

}  // namespace

void AddClusterCommands(CLI::App& app, Arguments& arguments) {
  AddStatus(app, arguments);
  AddHealth(app, arguments);
  AddAlarm(app, arguments);
  AddLeader(app, arguments);
  AddMember(app, arguments);
  AddUpgrade(app, arguments);
  AddCompact(app, arguments);
  AddOutcome(app, arguments);
}

}  // namespace decree::rpc::cli
