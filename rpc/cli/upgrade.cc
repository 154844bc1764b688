#include "rpc/cli/upgrade.h"

#include <iostream>

#include "rpc/cli/json_output.h"

namespace decree::rpc::cli {

int FinishUpgrade(Client& client, const Output& output, const v1::ChangeMembersRequest& request) {
  const StatusOr<v1::ChangeMembersResponse> response = client.ChangeMembers(request);
  if (!response.ok()) return Fail(output, response.status());
  const v1::FeatureLevel& level = response->level();
  if (output.json) {
    PrintJson(std::cout,
              {{"changed", !request.dry_run()}, {"feature_level", level.number()}, {"version", level.version()}});
    return kDone;
  }
  if (request.dry_run()) std::cout << "Nothing was changed. It is possible now:\n";
  std::cout << "Every member speaks feature level " << level.number();
  if (level.version().empty()) {
    std::cout << ": there is no upgrade to finish. First install a newer version on every node.\n";
  } else {
    std::cout << ", and has to run version " << level.version() << " or a later one.\n";
  }
  return kDone;
}

}  // namespace decree::rpc::cli
