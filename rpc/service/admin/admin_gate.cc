#include "rpc/service/admin/admin_gate.h"

#include <utility>

#include "rpc/service/auth/audit.h"
#include "rpc/service/kv/commands.h"

namespace decree::rpc {

void AdminGate::Serve(const CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>& call) {
  access_.Require(call, NeedsRoot(), [this, call] {
    // Clients find the leader by asking the other nodes first.
    const bool leads = kv_.leadership().IsOwn();
    admin_.Serve(leads ? Audited(access_, call, StrCat("transfer-leadership heir=", call->request().heir())) : call);
  });
}

// An alarm may prevent reads, so the local state decides.
void AdminGate::Serve(const CallPtr<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>& call) {
  if (!machine_.has_state()) return call->Fail(AskAnother("this node has no state yet; ask another node"));
  access_.Require(call, NeedsRoot(), [this, call] { admin_.Serve(Audited(access_, call, "clear-alarms")); });
}

void AdminGate::Serve(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call) {
  const auto serve = [this, call] {
    const v1::ChangeMembersRequest& request = call->request();
    members_.Serve(request.dry_run() ? call : Audited(access_, call, "change-members " + request.ShortDebugString()));
  };
  // The leader does not check a forwarded change again. It must decide by itself, to replace a node during an alarm.
  kv_.leadership().IsOwn() ? access_.Require(call, NeedsRoot(), serve)
                           : access_.RequireCurrent(call, NeedsRoot(), serve);
}

void AdminGate::Serve(const CallPtr<v1::ReadBackupRequest, v1::ReadBackupResponse>& call) {
  if (call->request().backup() != 0) return access_.Require(call, NeedsRoot(), [this, call] { backups_.Serve(call); });
  access_.RequireCurrent(call, NeedsRoot(), [this, call] { backups_.Serve(Audited(access_, call, "backup")); });
}

void AdminGate::Serve(const CallPtr<v1::JumpRevisionRequest, v1::JumpRevisionResponse>& call) {
  access_.Require(call, NeedsRoot(), [this, call] {
    const auto audited = Audited(access_, call, "jump-revision");
    v1::Command command = GuardedCommandFor(call->request());
    SetJump(kv_.leadership().Level(), call->request().revision_min(), command);
    kv_.Write(audited, std::move(command), /*no_forwarding=*/false, [audited](const WriteEnd& end) {
      if (end.failure.has_value()) return audited->Fail(*end.failure);
      audited->response().set_revision(end.result.revision());
      audited->Finish();
    });
  });
}

}  // namespace decree::rpc
