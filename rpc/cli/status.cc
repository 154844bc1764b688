#include "rpc/cli/status.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"

#include "rpc/cli/health.h"
#include "rpc/cli/json_output.h"
#include "rpc/common/status_json.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

// ---- For people ----

// In units of 1024, as `df -h` writes them.
std::string Bytes(uint64_t bytes) {
  constexpr std::string_view kUnits = "BKMGT";
  size_t unit = 0;
  for (; bytes >= 10 << 10 && unit + 1 < kUnits.size(); ++unit) bytes >>= 10;
  return StrCat(bytes, std::string(1, kUnits[unit]));
}

using Row = std::vector<std::string>;

// It fits into 80 columns; --json has the rest.
Row Heading() { return {"ENDPOINT", "NODE", "ROLE", "UPTIME", "CHOSEN", "LAG", "PEERS", "DISK", "FREE"}; }

Row RowOf(const NodeAnswer& answer, uint64_t newest_chosen) {
  const v1::NodeStatusResponse& status = *answer.status;
  return {answer.endpoint,
          NodeName(status),
          status.role(),
          DurationText(status.uptime_ms()),
          StrCat(status.chosen_index()),
          StrCat(LagOf(status, newest_chosen)),
          StrCat(status.peers_connected(), "/", status.members_size() - 1),
          Bytes(status.log_bytes() + status.store_bytes()),
          Bytes(status.disk_free_bytes())};
}

void PrintSnapshots(const std::vector<NodeAnswer>& answers) {
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok() || !answer.status->has_snapshot()) continue;
    const v1::SnapshotProgress& snapshot = answer.status->snapshot();
    const uint64_t total = std::max(snapshot.total_bytes(), snapshot.received_bytes());
    std::cout << NodeName(*answer.status) << " is downloading a snapshot from n" << snapshot.source();
    if (total > 0) {
      std::cout << " at slot " << snapshot.slot() << ": " << 100 * snapshot.received_bytes() / total << " % of "
                << Bytes(total);
    }
    std::cout << '\n';
  }
}

constexpr uint64_t kSlowWorkShownForMs = 10 * 60 * 1000;

// What has kept the clients of a node waiting lately.
void PrintSlowWork(const std::vector<NodeAnswer>& answers) {
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    for (const v1::SlowWork& slow : answer.status->slow_work()) {
      if (slow.last_ms_ago() > kSlowWorkShownForMs) continue;
      std::cout << "slow in " << NodeName(*answer.status) << ": " << slow.what() << ", " << slow.count()
                << (slow.count() == 1 ? " time, " : " times, up to ") << slow.longest_ms() << " ms, last "
                << slow.last_ms_ago() / 1000 << " s ago\n";
    }
  }
}

// Who leads, and the versions of the nodes.
void PrintSummary(const std::vector<NodeAnswer>& answers) {
  std::map<std::string, std::vector<std::string>> versions;
  uint32_t leader = 0;
  bool has_answered = false;
  bool can_finish_upgrade = true;
  for (const NodeAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const v1::NodeStatusResponse& status = *answer.status;
    versions[status.version()].push_back(NodeName(status));
    leader = std::max(leader, status.leader());
    can_finish_upgrade &= status.speaks() > status.level().number();
    if (status.role() != "leader") continue;
    has_answered = true;
    std::cout << NodeName(status) << " leads with ballot " << status.ballot_round() << '.' << status.ballot_node()
              << ", lease " << status.lease_state() << ", at revision " << status.revision() << '\n';
  }
  if (leader != 0 && !has_answered) std::cout << 'n' << leader << " is the leader, but is not in --endpoints\n";
  if (versions.empty()) return;
  for (const auto& [version, nodes] : versions) {
    std::cout << (version == versions.begin()->first ? "version " : " and ") << version;
    if (versions.size() > 1) std::cout << " (" << absl::StrJoin(nodes, ", ") << ')';
  }
  if (can_finish_upgrade) {
    std::cout << "; its new features are enabled by `decree upgrade finish`, or automatically after "
                 "--finish-upgrade-after (default: a day). A downgrade is impossible after that";
  }
  std::cout << '\n';
}

void PrintTable(const std::vector<NodeAnswer>& answers) {
  const uint64_t newest_chosen = NewestChosen(answers);
  std::vector<Row> rows{Heading()};
  for (const NodeAnswer& answer : answers) {
    if (answer.status.ok()) {
      rows.push_back(RowOf(answer, newest_chosen));
    } else {
      rows.push_back({answer.endpoint, WhySilent(answer)});
    }
  }
  std::vector<size_t> widths(rows[0].size());
  for (const Row& row : rows) {
    // A row with only a reason does not widen its column.
    const size_t cells = row.size() == widths.size() ? row.size() : 1;
    for (size_t i = 0; i < cells; ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const Row& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - row[i].size() + 2, ' ');
    }
    std::cout << line << '\n';
  }
  PrintSummary(answers);
  PrintSnapshots(answers);
  PrintSlowWork(answers);
  PrintProblems(JudgeCluster(answers));
}

// ---- For programs ----

void PrintAsJson(const std::vector<NodeAnswer>& answers) {
  const uint64_t newest_chosen = NewestChosen(answers);
  json rows = json::array();
  for (const NodeAnswer& answer : answers) {
    json row;
    if (answer.status.ok()) {
      row = StatusToJson(*answer.status, newest_chosen);
    } else {
      row["error"] = WhySilent(answer);
    }
    row["endpoint"] = answer.endpoint;
    rows.push_back(std::move(row));
  }
  PrintJson(std::cout, rows);
}

}  // namespace

int ShowStatus(Client& client, const Output& output, std::optional<Duration> watch) {
  while (true) {
    const std::vector<NodeAnswer> answers = AskAll(client);
    // Clears the screen and moves the cursor to its top.
    if (watch.has_value() && !output.json && isatty(STDOUT_FILENO) != 0) std::cout << "\033[H\033[2J";
    output.json ? PrintAsJson(answers) : PrintTable(answers);
    std::cout.flush();
    if (!watch.has_value()) return ExitCodeOf(JudgeCluster(answers).verdict);
    // Nobody reads the output any more.
    if (!std::cout) return kDone;
    std::this_thread::sleep_for(*watch);
  }
}

}  // namespace decree::rpc::cli
