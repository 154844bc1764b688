#include "rpc/server/directory/rebuild.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "decree/client.h"
#include "kv/store/store_home.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

constexpr Duration kAnswerWithin = Seconds(5);

std::vector<std::string> KnownEndpoints(const paxos::LogIdentity& self, const paxos::Configuration& members) {
  std::vector<std::string> endpoints;
  for (const paxos::Member& member : members.members) {
    if (member.id != self.node) endpoints.push_back(member.client_address);
  }
  return endpoints;
}

const v1::Member* FindMember(const v1::NodeStatusResponse& status, uint32_t node) {
  const auto found =
      std::find_if(status.members().begin(), status.members().end(), [&](const auto& m) { return m.id() == node; });
  return found == status.members().end() ? nullptr : &*found;
}

// Null if nothing is known to be wrong with the node's log.
const char* FaultBeyondState(paxos::NodeId self, const paxos::NotesRecord& notes) {
  if (notes.is_old_copy) return "the directory was found to be an old copy";
  const bool contradicts = notes.alarms.contains({.node = self, .kind = paxos::AlarmKind::kTwoValues});
  return contradicts ? "this node's log contradicts the other members' logs" : nullptr;
}

}  // namespace

std::string WhyNoSource(const v1::NodeStatusResponse& status, const paxos::LogIdentity& self, paxos::Slot slot) {
  const uint32_t node = status.node();
  if (status.cluster() != self.cluster) return StrCat("the node belongs to cluster '", status.cluster(), "'");
  if (node == self.node.value()) return "the address is this node's own";
  if (FindMember(status, node) == nullptr) return StrCat("n", node, " was removed");
  if (FindMember(status, self.node.value()) == nullptr)
    return StrCat("n", node, " does not know the member n", self.node.value());
  const bool is_wrong = std::any_of(status.alarms().begin(), status.alarms().end(), [&](const auto& alarm) {
    return alarm.node() == node && alarm.kind() == paxos::AlarmName(paxos::AlarmKind::kWrongState);
  });
  if (is_wrong) return StrCat("the state of n", node, " is wrong");
  const bool has_state = status.applied_index() > 0 && status.applied_index() >= slot.value();
  return has_state ? "" : StrCat("n", node, " is too far behind");
}

Status FindStateOfOthers(const paxos::LogIdentity& self, const paxos::Configuration& members, paxos::Slot slot,
                         const std::vector<std::string>& endpoints, const TlsOptions& tls) {
  std::string answers;
  for (const std::string& endpoint : endpoints.empty() ? KnownEndpoints(self, members) : endpoints) {
    ASSIGN_OR_RETURN(
        const std::unique_ptr<Client> client,
        Client::Create({.endpoints = {endpoint}, .timeout = kAnswerWithin, .sessions = false, .tls = tls}));
    const StatusOr<v1::NodeStatusResponse> status = client->NodeStatus(0);
    const std::string reason = status.ok() ? WhyNoSource(*status, self, slot) : std::string(status.status().message());
    if (reason.empty()) return OkStatus();
    answers += StrCat("; ", endpoint, ": ", reason);
  }
  return absl::FailedPreconditionError(StrCat("no other node can supply a snapshot", answers,
                                              ". Start the others first, or give their addresses with --endpoints"));
}

StatusOr<std::string> RebuildStore(const ServerOptions& server, paxos::FileSystem& files, const FindState& find_state) {
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::SegmentLog> log, OpenDataDirectory(server, files, nullptr));
  const paxos::NodeId self = log->identity().node;
  const paxos::RecoveredLog& found = log->recovered();
  if (const char* const fault = FaultBeyondState(self, found.notes)) {
    return absl::FailedPreconditionError(
        StrCat(server.data, ": ", fault, ", which a rebuild cannot repair. Nothing was changed. ",
               "Move the directory away, and replace the node (`decreed join --replace n", self.value(), "`)"));
  }
  // Only the store tells so if the log was not cut off there yet.
  const paxos::Slot installed = kv::StoreHome::FindInstalled(files, StorePath(server.data));
  if (installed > found.trim_point && !log->DropUpTo(installed)) {
    return absl::ResourceExhaustedError(StrCat(server.data, ": the disk is full. Free some space, and try again"));
  }
  const paxos::Slot needed = std::max(found.trim_point, log->identity().founding.restored.slot);
  const bool is_log_whole = needed == paxos::kNoSlot;
  if (!is_log_whole) {
    const paxos::Configuration& members =
        found.members.has_value() ? found.members->configuration : log->identity().first_known();
    const Status known = find_state(log->identity(), members, needed);
    if (!known.ok()) {
      return absl::FailedPreconditionError(StrCat(server.data, ": the log has been trimmed, and ",
                                                  std::string(known.message()),
                                                  ". Nothing was changed, because this may be the last copy of the "
                                                  "data. If it is, save it with `decreed backup`"));
    }
  }
  RETURN_IF_ERROR(kv::StoreHome::Abandon(files, StorePath(server.data),
                                         is_log_whole ? kv::StoreHome::Next::kEmpty : kv::StoreHome::Next::kNone));
  return StrCat(
      "Deleted the local store. At its next start, n", self.value(), " ",
      is_log_whole ? "rebuilds it from its log." : "downloads a snapshot from another node before it serves requests.");
}

}  // namespace decree::rpc
