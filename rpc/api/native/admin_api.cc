#include "rpc/api/native/admin_api.h"

#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

template <typename Request, typename Response, typename Service>
void OfferAdminMethod(Methods& methods, const char* name, Access access, Service& service) {
  const Method method{.path = StrCat("/decree.v1.Admin/", name), .access = access, .default_timeout = Seconds(10)};
  OfferUnary<Request, Response>(methods, method, nullptr, [&service](const auto& call) { service.Serve(call); });
}

}  // namespace

void OfferAdminApi(Methods& methods, AdminService& admin, BackupService& backups, MemberChanges& members) {
  OfferAdminMethod<v1::NodeStatusRequest, v1::NodeStatusResponse>(methods, "NodeStatus", Access::kPublic, admin);
  OfferAdminMethod<v1::StatusRequest, v1::StatusResponse>(methods, "Status", Access::kPublic, admin);
  OfferAdminMethod<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(methods, "TransferLeadership",
                                                                                  Access::kAdmin, admin);
  OfferAdminMethod<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>(methods, "ClearAlarms", Access::kAdmin, admin);
  OfferAdminMethod<v1::ReadBackupRequest, v1::ReadBackupResponse>(methods, "ReadBackup", Access::kAdmin, backups);
  OfferAdminMethod<v1::ChangeMembersRequest, v1::ChangeMembersResponse>(methods, "ChangeMembers", Access::kAdmin,
                                                                        members);
}

}  // namespace decree::rpc
