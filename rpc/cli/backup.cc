#include "rpc/cli/backup.h"

#include <algorithm>
#include <iostream>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "paxos/base/time.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/node_answers.h"
#include "rpc/cli/progress.h"
#include "rpc/common/backup/backup_file.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

// So often each node may fail, and so long each may be read for others.
constexpr int kRounds = 3;
constexpr Duration kPatience = Seconds(300);
constexpr Duration kPause = Seconds(1);

// Those that could be read, as indexes of the client's endpoints: the leader has enough to do, and comes last.
std::vector<size_t> NodesToRead(Client& client, std::string& why_not) {
  why_not.clear();
  std::vector<size_t> nodes;
  std::vector<size_t> leaders;
  for (size_t endpoint = 0; endpoint < client.options().endpoints.size(); ++endpoint) {
    const StatusOr<v1::NodeStatusResponse> status = client.NodeStatus(endpoint);
    if (!status.ok() || !status->is_serving()) {
      why_not += StrCat("; ", status.ok() ? StrCat("n", status->node(), " has no leader or no usable store")
                                          : std::string(status.status().message()));
      continue;
    }
    (status->role() == "leader" ? leaders : nodes).push_back(endpoint);
  }
  nodes.insert(nodes.end(), leaders.begin(), leaders.end());
  return nodes;
}

Status ReadAll(Client& client, size_t node, BackupFileWriter& writer, v1::BackupHead& head) {
  v1::ReadBackupRequest request;
  std::unique_ptr<Progress> progress;
  for (bool is_last = false; !is_last;) {
    ASSIGN_OR_RETURN(const v1::ReadBackupResponse response, client.ReadBackup(node, request));
    v1::BackupBlock block;
    if (!block.ParseFromString(response.block()) || block.has_head() != (progress == nullptr)) {
      return absl::InternalError("the node sent a malformed backup block");
    }
    RETURN_IF_ERROR(writer.Write(block));
    if (block.has_head()) {
      head = block.head();
      progress = std::make_unique<Progress>("changes", head.bytes());
    }
    is_last = response.is_last();
    progress->Update(writer.changes(), writer.bytes(), is_last);
    request.set_backup(response.backup());
    request.set_revision(response.next_revision());
    request.set_sub_revision(response.next_sub_revision());
  }
  return writer.Finish();
}

StatusOr<v1::BackupHead> ReadAnyNode(Client& client, BackupFileWriter& writer) {
  Status error;
  const auto limit = std::chrono::steady_clock::now() + kPatience;
  for (int round = 0; round < kRounds && std::chrono::steady_clock::now() < limit;) {
    bool is_one_busy = false;
    std::vector<size_t> nodes;
    std::string why_not;
    RetryUntilTimeout(client, [&] { return !(nodes = NodesToRead(client, why_not)).empty(); });
    if (nodes.empty() && error.ok()) {
      return absl::UnavailableError(StrCat("no node can serve a backup", why_not,
                                           ". See `decree health`. If most nodes are permanently lost, run `decreed "
                                           "backup` on the data directory of a surviving one"));
    }
    if (nodes.empty()) break;
    for (const size_t node : nodes) {
      v1::BackupHead head;
      const Status status = ReadAll(client, node, writer, head);
      if (status.ok()) return head;
      if (writer.has_failed()) return status;
      error = status;
      is_one_busy |= absl::IsResourceExhausted(status);
      if (absl::IsResourceExhausted(status)) continue;
      std::cerr << "decree: " << client.options().endpoints[node] << ": " << status.message()
                << "; restarting the backup\n";
    }
    if (!is_one_busy) ++round;
    std::this_thread::sleep_for(kPause);
  }
  return error;
}

void Tell(const Output& output, std::ostream& out, const char* done, const v1::BackupHead& head, uint64_t changes) {
  if (output.json) {
    return PrintJson(out, {{"cluster", head.cluster()},
                           {"revision", head.revision()},
                           {"oldest_revision", head.oldest_revision()},
                           {"store_epoch", head.store_epoch()},
                           {"slot", head.slot()},
                           {"changes", changes}});
  }
  out << done << " cluster '" << head.cluster() << "' at revision " << head.revision() << " (epoch "
      << head.store_epoch() << "), with " << changes << " changes; its history starts at revision "
      << head.oldest_revision() << '\n';
}

}  // namespace

int Backup(Client& client, const Output& output, const std::string& file) {
  StatusOr<std::unique_ptr<BackupFileWriter>> writer = BackupFileWriter::Open(file);
  if (!writer.ok()) return Fail(output, writer.status());
  const StatusOr<v1::BackupHead> head = ReadAnyNode(client, **writer);
  if (!head.ok()) return Fail(output, head.status());
  // Standard output may already be taken by the backup.
  Tell(output, file == "-" ? std::cerr : std::cout, "backed up", *head, (*writer)->changes());
  return kDone;
}

int VerifyBackup(const Output& output, const std::string& file) {
  StatusOr<std::unique_ptr<BackupFileReader>> reader = BackupFileReader::Open(file);
  if (!reader.ok()) return Fail(output, reader.status());
  Progress progress("changes", (*reader)->head().bytes());
  for (bool is_last = false; !is_last;) {
    const StatusOr<std::optional<v1::BackupChanges>> changes = (*reader)->Next();
    if (!changes.ok()) return Fail(output, changes.status());
    is_last = !changes->has_value();
    progress.Update((*reader)->changes(), (*reader)->bytes(), is_last);
  }
  Tell(output, std::cout, "valid: a backup of", (*reader)->head(), (*reader)->changes());
  return kDone;
}

}  // namespace decree::rpc::cli
