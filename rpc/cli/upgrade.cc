#include "rpc/cli/upgrade.h"

#include <algorithm>
#include <iostream>

#include "rpc/cli/json_output.h"
#include "rpc/cli/node_answers.h"

namespace decree::rpc::cli {

int FinishUpgrade(Client& client, const Output& output, const v1::ChangeMembersRequest& request) {
  uint32_t level_before = 0;
  if (!output.json) {
    for (const NodeAnswer& node : AskAll(client)) {
      if (node.status.ok()) level_before = std::max(level_before, node.status->level().number());
    }
  }
  const StatusOr<v1::ChangeMembersResponse> response = client.ChangeMembers(request);
  if (!response.ok()) return Fail(output, response.status());
  const v1::FeatureLevel& level = response->level();
  if (output.json) {
    PrintJson(std::cout,
              {{"changed", !request.dry_run()}, {"feature_level", level.number()}, {"version", level.version()}});
    return kDone;
  }
  if (level.number() <= level_before) {
    std::cout << "No upgrade is pending: the cluster is at feature level " << level.number() << ".\n";
    return kDone;
  }
  std::cout << (request.dry_run() ? "Nothing was changed. The cluster would be" : "The cluster is")
            << " at feature level " << level.number();
  if (!level.version().empty()) std::cout << ", which needs version " << level.version() << " or later";
  std::cout << ".\n";
  return kDone;
}

}  // namespace decree::rpc::cli
