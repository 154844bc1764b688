#pragma once
// Serves decree.v1.Admin and decree.v1.Auth.

#include "rpc/limits/admission.h"
#include "rpc/service/admin/admin_gate.h"
#include "rpc/service/auth/auth_service.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

// The services must outlive all calls. Status and repairs bypass admission control, so that they work under overload.
void OfferAdminApi(Methods& methods, Admission& admission, AdminGate& admin, AuthService& auth);

}  // namespace decree::rpc
