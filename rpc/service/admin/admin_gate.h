#pragma once
// The way to the administrative services for every protocol: requires the role root, and logs who changes what.
//
// Not thread-safe.

#include "rpc/service/admin/admin_service.h"
#include "rpc/service/admin/backup_service.h"
#include "rpc/service/admin/member_changes.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::rpc {

class AdminGate {
 public:
  // All references must outlive the gate.
  AdminGate(const kv::StateMachine& machine, KvService& kv, AdminService& admin, BackupService& backups,
            MemberChanges& members)
      : machine_(machine), kv_(kv), access_(kv.access()), admin_(admin), backups_(backups), members_(members) {}

  // The status holds no keys, and clients and new nodes need it before they can authenticate.
  void Serve(const CallPtr<v1::NodeStatusRequest, v1::NodeStatusResponse>& call) { admin_.Serve(call); }
  void Serve(const CallPtr<v1::StatusRequest, v1::StatusResponse>& call) { admin_.Serve(call); }

  void Serve(const CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>& call);
  void Serve(const CallPtr<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>& call);
  void Serve(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call);
  void Serve(const CallPtr<v1::ReadBackupRequest, v1::ReadBackupResponse>& call);
  // Needs a place in admission control.
  void Serve(const CallPtr<v1::JumpRevisionRequest, v1::JumpRevisionResponse>& call);

 private:
  const kv::StateMachine& machine_;
  KvService& kv_;
  AccessControl& access_;
  AdminService& admin_;
  BackupService& backups_;
  MemberChanges& members_;
};

}  // namespace decree::rpc
