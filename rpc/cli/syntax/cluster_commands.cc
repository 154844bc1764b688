// The syntax of the commands for operators.

#include "rpc/cli/alarms.h"
#include "rpc/cli/health.h"
#include "rpc/cli/members.h"
#include "rpc/cli/status.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/cli/upgrade.h"
#include "rpc/options/checks.h"

namespace decree::rpc::cli {
namespace {

void AddCompact(CLI::App& app, Arguments& arguments) {
  CLI::App* const compact =
      AddCommand(app, "compact", "Lets go of old revisions; the cluster does so by itself, if it is not told otherwise",
                 {"decree compact", "decree compact --revision 5000"});
  compact->add_option("--revision", arguments.number, "The oldest that is kept; default: the newest that there is")
      ->check(AtLeast(1));
  compact->callback([&arguments] {
    arguments.run = [&arguments](Client& client) { return Compact(client, arguments.output, arguments.number); };
  });
}

void AddOutcome(CLI::App& app, Arguments& arguments) {
  CLI::App* const outcome = AddCommand(
      app, "outcome", "Tells what became of a write that may have been carried out; its error names both numbers",
      {"decree outcome 4194304 17", "decree outcome 4194304 17 --settle"});
  outcome->add_option("SESSION", arguments.session, "The first number")->required()->check(AtLeast(1));
  outcome->add_option("NUMBER", arguments.number, "The second")->required()->check(AtLeast(1));
  outcome->add_flag("--settle", arguments.settle,
                    "Settles it: if it has not been carried out by now, it never will be");
  outcome->callback([&arguments] {
    arguments.run = [&arguments](Client& client) {
      return Outcome(client, arguments.output, arguments.session, arguments.number, arguments.settle);
    };
  });
}

void AddLeader(CLI::App& app, Arguments& arguments) {
  CLI::App* const leader = AddCommand(app, "leader", "Commands about leadership", {"decree leader transfer"});
  leader->require_subcommand(1);
  CLI::App* const transfer = AddCommand(
      *leader, "transfer", "Makes the leader hand over to this node, or else to the most advanced of the others",
      {"decree leader transfer", "decree leader transfer n2"});
  AddNode(*transfer, "NODE", arguments.node, "Its name or number, as in `decree status`");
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
  AddNode(*command, "NODE", arguments.node, "Its name or number, as in `decree member list`")->required();
  command->add_flag_callback(
      "--dry-run", [&arguments] { arguments.change.set_dry_run(true); }, "Changes nothing, and tells what it would do");
  command->callback([&arguments, fill] {
    fill(arguments.change);
    arguments.run = [&arguments](Client& client) { return ChangeMembers(client, arguments.output, arguments.change); };
  });
  return command;
}

void AddRisk(CLI::App& command, Arguments& arguments) {
  command.add_flag_callback(
      "--accept-risk", [&arguments] { arguments.change.set_accept_risk(true); },
      "Even if the loss of one more node would then stop the cluster");
}

void AddAlarm(CLI::App& app, Arguments& arguments) {
  CLI::App* const alarm = AddCommand(app, "alarm", "Shows and ends what only an operator can put right",
                                     {"decree alarm list", "decree alarm clear"});
  alarm->require_subcommand(1);
  AddCommand(*alarm, "list", "Shows the alarms, and what to do about each",
             {"decree alarm list", "decree alarm list --json"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ListAlarms(client, arguments.output); };
      });
  AddCommand(*alarm, "clear", "Ends them, once you have seen to their causes; one whose cause is there comes back",
             {"decree alarm clear"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ClearAlarms(client, arguments.output); };
      });
}

void AddMember(CLI::App& app, Arguments& arguments) {
  CLI::App* const member = AddCommand(app, "member", "Shows and changes the members of the cluster",
                                      {"decree member list", "decree member remove n3 --dry-run"});
  member->require_subcommand(1);
  AddCommand(*member, "list", "Shows the members", {"decree member list", "decree member list --json"})
      ->callback([&arguments] {
        arguments.run = [&arguments](Client& client) { return ListMembers(client, arguments.output); };
      });
  AddCommand(*member, "add", "Tells how a machine joins", {"decree member add"})->callback([&arguments] {
    arguments.run = [&arguments](Client& client) { return ExplainHowToAdd(client, arguments.output); };
  });
  AddRisk(*AddMemberChange(*member, arguments, "promote",
                           "Gives a member that only learns its vote; one that has joined asks for it by itself",
                           {"decree member promote n4"},
                           [&arguments](auto& change) { change.mutable_promote()->set_node(arguments.node); }),
          arguments);
  AddRisk(*AddMemberChange(*member, arguments, "remove", "Removes a member, whose process then ends by itself",
                           {"decree member remove n3 --dry-run", "decree member remove n3"},
                           [&arguments](auto& change) { change.mutable_remove()->set_node(arguments.node); }),
          arguments);
  CLI::App* const replace = AddMemberChange(*member, arguments, "replace",
                                            "Gives the vote of a member to one that only learns, and removes it",
                                            {"decree member replace n3 --by n4"}, [&arguments](auto& change) {
                                              change.mutable_replace()->set_node(arguments.node);
                                              change.mutable_replace()->set_by(arguments.by);
                                            });
  AddNode(*replace, "--by", arguments.by, "The one that gets it")->required();
  AddRisk(*replace, arguments);
  CLI::App* const move = AddMemberChange(
      *member, arguments, "update-address", "Tells all where a member is reached from its next start on",
      {"decree member update-address n2 --peer-address 10.0.0.9:7101 --client-address 10.0.0.9:7001"},
      [&arguments](auto& change) {
        if (arguments.peer_address.empty() && arguments.client_address.empty()) {
          throw CLI::ValidationError("update-address", "give --peer-address, --client-address or both");
        }
        change.mutable_move()->set_node(arguments.node);
        change.mutable_move()->set_peer_address(arguments.peer_address);
        change.mutable_move()->set_client_address(arguments.client_address);
      });
  move->add_option("--peer-address", arguments.peer_address, "Where other nodes call it")->check(Address());
  move->add_option("--client-address", arguments.client_address, "Where clients call it")->check(Address());
}

void AddUpgrade(CLI::App& app, Arguments& arguments) {
  CLI::App* const upgrade = AddCommand(app, "upgrade", "Ends the upgrade to a new version", {"decree upgrade finish"});
  upgrade->require_subcommand(1);
  CLI::App* const finish =
      AddCommand(*upgrade, "finish",
                 "Lets the cluster use what is new, once every node runs the new version; there is no way back",
                 {"decree upgrade finish --dry-run", "decree upgrade finish"});
  finish->add_flag_callback(
      "--dry-run", [&arguments] { arguments.change.set_dry_run(true); }, "Changes nothing, and tells if it can be");
  finish->callback([&arguments] {
    arguments.change.mutable_finish_upgrade();
    arguments.run = [&arguments](Client& client) { return FinishUpgrade(client, arguments.output, arguments.change); };
  });
}

void AddHealth(CLI::App& app, Arguments& arguments) {
  CLI::App* const health =
      AddCommand(app, "health", "Tells in a line for each node how it is; exits with 0 if all is well",
                 {"decree health", "decree health --json", "decree health --endpoints 10.0.0.1:7001 || page-somebody"});
  health->callback(
      [&arguments] { arguments.run = [&arguments](Client& client) { return PrintHealth(client, arguments.output); }; });
}

void AddStatus(CLI::App& app, Arguments& arguments) {
  CLI::App* const status = AddCommand(app, "status", "Shows the state of every node, and what is wrong",
                                      {"decree status", "decree status --watch 1s", "decree status --json"});
  status->footer(
      "CHOSEN is the last slot of the log that a node knows to be chosen, LAG how many slots it has yet to apply,\n"
      "PEERS how many of the others it is connected to, DISK what its data takes, and FREE what is free there.\n" +
      status->get_footer());
  const CLI::Option* const watch =
      AddDuration(*status, "--watch", arguments.watch, "Repeats it this often", Milliseconds(100), Seconds(3600))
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
