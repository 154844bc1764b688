#pragma once
// Serves decree.v1.Admin. Its calls bypass admission control, so that an operator can reach an overloaded node.

#include "rpc/service/admin/admin_service.h"
#include "rpc/service/admin/backup_service.h"
#include "rpc/service/admin/member_changes.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

// Adds the methods to the table. The services must outlive all calls.
void OfferAdminApi(Methods& methods, AdminService& admin, BackupService& backups, MemberChanges& members);

}  // namespace decree::rpc
