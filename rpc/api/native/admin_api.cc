#include "rpc/api/native/admin_api.h"

#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

template <typename Request, typename Response, typename Service>
void OfferAdminMethod(Methods& methods, const char* name, Access access, Service& service,
                      Admission* admission = nullptr) {
  const Method method{.path = StrCat("/decree.v1.", name),
                      .access = access,
                      .request_bytes_max = admission != nullptr ? size_t{16} << 10 : Method().request_bytes_max,
                      .default_timeout = Seconds(10)};
  OfferUnary<Request, Response>(methods, method, admission, [&service](const auto& call) { service.Serve(call); });
}

}  // namespace

void OfferAdminApi(Methods& methods, Admission& admission, AdminGate& admin, AuthService& auth) {
  OfferAdminMethod<v1::NodeStatusRequest, v1::NodeStatusResponse>(methods, "Admin/NodeStatus", Access::kPublic, admin);
  OfferAdminMethod<v1::StatusRequest, v1::StatusResponse>(methods, "Admin/Status", Access::kPublic, admin);
  OfferAdminMethod<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(methods, "Admin/TransferLeadership",
                                                                                  Access::kAdmin, admin);
  OfferAdminMethod<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>(methods, "Admin/ClearAlarms", Access::kAdmin,
                                                                    admin);
  OfferAdminMethod<v1::ReadBackupRequest, v1::ReadBackupResponse>(methods, "Admin/ReadBackup", Access::kAdmin, admin);
  OfferAdminMethod<v1::ChangeMembersRequest, v1::ChangeMembersResponse>(methods, "Admin/ChangeMembers", Access::kAdmin,
                                                                        admin);
  OfferAdminMethod<v1::JumpRevisionRequest, v1::JumpRevisionResponse>(methods, "Admin/JumpRevision", Access::kAdmin,
                                                                      admin, &admission);
  OfferAdminMethod<v1::AuthenticateRequest, v1::AuthenticateResponse>(methods, "Auth/Authenticate", Access::kPublic,
                                                                      auth, &admission);
  OfferAdminMethod<v1::GetAuthRequest, v1::GetAuthResponse>(methods, "Auth/Get", Access::kPublic, auth, &admission);
  OfferAdminMethod<v1::ChangeAuthRequest, v1::ChangeAuthResponse>(methods, "Auth/Change", Access::kAdmin, auth,
                                                                  &admission);
}

}  // namespace decree::rpc
