// etcd's Cluster and Maintenance services.

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include <openssl/evp.h>

#include "etcd/admin.pb.h"
#include "paxos/base/checksum.h"
#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/etcd/range_query.h"
#include "rpc/api/etcd/version.h"
#include "rpc/common/backup/backup_file.h"
#include "rpc/transport/streamed_call.h"

namespace decree::rpc::etcd {
namespace {

using SnapshotCall = std::shared_ptr<StreamedCall<pb::Ignored, pb::SnapshotResponse>>;

void WithStatus(EtcdApi& api, const AnyCallPtr& call, std::function<void(v1::NodeStatusResponse&)> then) {
  api.admin.Serve(MakeSubCall<v1::NodeStatusResponse>(call, v1::NodeStatusRequest(), std::move(then)));
}

const paxos::Member* FindMember(const EtcdApi& api, uint64_t id) {
  return id > UINT32_MAX ? nullptr : api.replica.configuration().Find(paxos::NodeId(static_cast<uint32_t>(id)));
}

template <typename AnyCall>
void FinishWithMembers(EtcdApi& api, AnyCall& call, const google::protobuf::RepeatedPtrField<v1::Member>& members) {
  for (const v1::Member& native : members) {
    pb::Member& member = *call.response().add_members();
    member.set_id(native.id());
    member.set_name(StrCat("n", native.id()));
    member.add_peerurls(StrCat(api.has_peer_tls ? "https://" : "http://", native.peer_address()));
    member.add_clienturls(StrCat(api.has_client_tls ? "https://" : "http://", native.client_address()));
    member.set_islearner(!native.voter());
  }
  api.Finish(call, 0);
}

void ServeMemberList(EtcdApi& api, const CallPtr<pb::MemberListRequest, pb::MemberListResponse>& call) {
  const auto list = [&api, call] {
    WithStatus(api, call, [&api, call](const auto& status) { FinishWithMembers(api, *call, status.members()); });
  };
  call->request().linearizable() ? api.kv.WhenLinearizable(call, list) : list();
}

void ServeMemberRemove(EtcdApi& api, const CallPtr<pb::MemberRemoveRequest, pb::MemberRemoveResponse>& call) {
  const paxos::Member* const member = FindMember(api, call->request().id());
  if (member == nullptr) return call->Fail(Verbatim(absl::StatusCode::kNotFound, "etcdserver: member not found"));
  v1::ChangeMembersRequest request;
  request.mutable_remove()->set_node(member->id.value());
  api.admin.Serve(MakeSubCall<v1::ChangeMembersResponse>(
      call, request, [&api, call](const auto& changed) { FinishWithMembers(api, *call, changed.members()); }));
}

pb::AlarmResponse AlarmsOf(const v1::NodeStatusResponse& status, pb::AlarmType wanted) {
  pb::AlarmResponse response;
  const auto add = [&](uint32_t node, pb::AlarmType type) {
    if (wanted != pb::NONE && wanted != type) return;
    pb::AlarmMember& alarm = *response.add_alarms();
    alarm.set_memberid(node);
    alarm.set_alarm(type);
  };
  for (const v1::RaisedAlarm& alarm : status.alarms()) add(alarm.node(), pb::CORRUPT);
  if (status.refuses_writes() && status.alarms().empty()) add(status.node(), pb::NOSPACE);
  return response;
}

void ServeStatus(EtcdApi& api, const CallPtr<pb::StatusRequest, pb::StatusResponse>& call) {
  WithStatus(api, call, [&api, call](const v1::NodeStatusResponse& status) {
    pb::StatusResponse& response = call->response();
    api.FillHeader(api.kv.NewestRevision(), *response.mutable_header());
    response.set_version(kReportedVersion);
    response.set_storageversion(kReportedVersion);
    // etcdctl divides by the size.
    response.set_dbsize(std::max<int64_t>(status.store_bytes(), 4096));
    response.set_dbsizeinuse(response.dbsize());
    response.set_leader(status.leader());
    response.set_raftindex(status.chosen_index());
    response.set_raftappliedindex(status.applied_index());
    response.set_raftterm(response.header().raft_term());
    response.set_islearner(!api.replica.configuration().IsVoter(api.replica.self().node));
    response.mutable_downgradeinfo();
    if (status.leader() == 0) response.add_errors("etcdserver: no leader");
    const pb::AlarmResponse alarms = AlarmsOf(status, pb::NONE);
    for (const pb::AlarmMember& alarm : alarms.alarms()) {
      response.add_errors(StrCat("memberID:", alarm.memberid(), " alarm:", pb::AlarmType_Name(alarm.alarm())));
    }
    call->Finish();
  });
}

void ServeAlarm(EtcdApi& api, const CallPtr<pb::AlarmRequest, pb::AlarmResponse>& call) {
  if (call->request().action() == pb::AlarmRequest::ACTIVATE) {
    return call->Fail(Verbatim(absl::StatusCode::kUnimplemented, "only the nodes themselves raise alarms"));
  }
  WithStatus(api, call, [&api, call](const v1::NodeStatusResponse& status) {
    const pb::AlarmRequest& request = call->request();
    call->response() = AlarmsOf(status, request.alarm());
    const auto finish = [&api, call](const auto&) { api.Finish(*call, api.kv.NewestRevision()); };
    // NOSPACE ends by itself when there is space again.
    if (request.action() != pb::AlarmRequest::DEACTIVATE || request.alarm() != pb::CORRUPT) return finish(status);
    api.admin.Serve(MakeSubCall<v1::ClearAlarmsResponse>(call, v1::ClearAlarmsRequest(), finish));
  });
}

// Hashes the keys at one revision. The history is left out, because each node removes it in its own time.
void ServeHash(EtcdApi& api, const CallPtr<pb::HashKVRequest, pb::HashKVResponse>& call) {
  v1::RangeRequest request;
  request.set_revision(std::max<int64_t>(call->request().revision(), 0));
  request.set_packed(true);
  const auto hash = std::make_shared<uint64_t>(0);
  ReadPages(api, call, request, [&api, call, hash](const v1::RangeResponse& page, const auto& next) {
    for (const KeyView kv : PageKeys(page)) {
      const std::string counters = StrCat(kv.create_revision, " ", kv.mod_revision, " ", kv.version, " ", kv.lease);
      *hash = Checksum(kv.key, Checksum(kv.value, Checksum(counters, *hash)));
    }
    if (next != nullptr) return next();
    const auto oldest = static_cast<int64_t>(api.machine.state().oldest);
    call->response().set_hash(static_cast<uint32_t>(*hash));
    call->response().set_hash_revision(page.revision());
    call->response().set_compact_revision(oldest > 1 ? oldest : -1);
    api.Finish(*call, page.header().revision());
  });
}

void ServeMoveLeader(EtcdApi& api, const CallPtr<pb::MoveLeaderRequest, pb::HeaderResponse>& call) {
  const paxos::Member* const target = FindMember(api, call->request().targetid());
  const bool leads = api.kv.leadership().IsOwn();
  if (!leads || target == nullptr || !target->voter) {
    return call->Fail(Verbatim(absl::StatusCode::kFailedPrecondition,
                               leads ? "etcdserver: bad leader transferee" : "etcdserver: not leader"));
  }
  v1::TransferLeadershipRequest request;
  request.set_heir(target->id.value());
  api.admin.Serve(MakeSubCall<v1::TransferLeadershipResponse>(call, request, [call](const auto&) { call->Finish(); }));
}

void ServeNoOp(EtcdApi& api, const CallPtr<pb::Ignored, pb::HeaderResponse>& call) {
  api.Finish(*call, api.kv.NewestRevision());
}

// Streams a backup file, with the padding and the SHA-256 that etcd's clients check for.
class SnapshotSender : public std::enable_shared_from_this<SnapshotSender> {
 public:
  SnapshotSender(EtcdApi& api, SnapshotCall call) : api_(api), call_(std::move(call)) {
    CHECK_EQ(EVP_DigestInit_ex(sha_.get(), EVP_sha256(), nullptr), 1);
  }

  void ReadBlock() {
    api_.admin.Serve(MakeSubCall<v1::ReadBackupResponse>(
        call_, request_, [self = shared_from_this()](const auto& read) { self->OnBlock(read); }));
  }

 private:
  void OnBlock(const v1::ReadBackupResponse& read) {
    request_.set_backup(read.backup());
    request_.set_revision(read.next_revision());
    request_.set_sub_revision(read.next_sub_revision());
    v1::BackupBlock block;
    CHECK(block.ParseFromString(read.block()));
    changes_ += block.changes().changes_size();
    std::string& blob = *call_->response().mutable_blob();
    if (block.has_head()) {
      blob = BackupFraming::MagicOf(block.head());
      expected_bytes_ = block.head().bytes();
      api_.FillHeader(block.head().revision(), *call_->response().mutable_header());
    }
    blob += framing_.Frame(read.block());
    if (read.is_last()) {
      block.mutable_end()->set_changes(changes_);
      blob += framing_.Frame(block.SerializeAsString());
      blob += BackupFraming::EtcdPadding(bytes_ + blob.size());
    }
    bytes_ += blob.size();
    CHECK_EQ(EVP_DigestUpdate(sha_.get(), blob.data(), blob.size()), 1);
    call_->response().set_remaining_bytes(std::max(expected_bytes_, bytes_ + 1) - bytes_);
    call_->response().set_version(kReportedVersion);
    call_->SendPart(
        std::bind_front(read.is_last() ? &SnapshotSender::SendDigest : &SnapshotSender::ReadBlock, shared_from_this()));
  }

  void SendDigest() {
    std::string& blob = *call_->response().mutable_blob();
    blob.resize(EVP_MD_get_size(EVP_sha256()));
    CHECK_EQ(EVP_DigestFinal_ex(sha_.get(), reinterpret_cast<unsigned char*>(blob.data()), nullptr), 1);
    call_->Finish();
  }

  EtcdApi& api_;
  const SnapshotCall call_;
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> sha_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  v1::ReadBackupRequest request_;
  BackupFraming framing_;
  uint64_t changes_ = 0;
  uint64_t bytes_ = 0;
  uint64_t expected_bytes_ = 0;
};

}  // namespace

void EtcdApi::OfferAdmin() {
  Offer(EtcdMethod("etcdserverpb.Cluster/MemberList", Access::kPublic, {"/v3/cluster/member/list"}), ServeMemberList);
  Offer(EtcdMethod("etcdserverpb.Cluster/MemberRemove", Access::kAdmin, {"/v3/cluster/member/remove"}),
        ServeMemberRemove);
  Offer(EtcdMethod("etcdserverpb.Maintenance/Status", Access::kPublic, {"/v3/maintenance/status"}), ServeStatus);
  // The status lists the alarms too. Clearing them needs the role root, which the gate checks.
  Offer(EtcdMethod("etcdserverpb.Maintenance/Alarm", Access::kPublic, {"/v3/maintenance/alarm"}), ServeAlarm);
  for (Method hash : {EtcdMethod("etcdserverpb.Maintenance/Hash", Access::kAdmin, {"/v3/maintenance/hash"}),
                      EtcdMethod("etcdserverpb.Maintenance/HashKV", Access::kAdmin, {"/v3/maintenance/hashkv"})}) {
    hash.default_timeout = Duration::max();
    Offer(hash, ServeHash);
  }
  Offer(EtcdMethod("etcdserverpb.Maintenance/MoveLeader", Access::kAdmin, {"/v3/maintenance/transfer-leadership"}),
        ServeMoveLeader);
  Offer(EtcdMethod("etcdserverpb.Maintenance/Defragment", Access::kAdmin, {"/v3/maintenance/defragment"}), ServeNoOp);
  OfferStreamed<pb::Ignored, pb::SnapshotResponse>(
      methods, EtcdMethod("etcdserverpb.Maintenance/Snapshot", Access::kAdmin, {"/v3/maintenance/snapshot"}), admission,
      pools.ordinary, [this](const SnapshotCall& call) { std::make_shared<SnapshotSender>(*this, call)->ReadBlock(); });

  const auto reject = [this](const char* name, const char* path, const char* text) {
    OfferUnary<pb::Ignored, pb::Ignored>(
        methods, EtcdMethod(name, Access::kPublic, {path}), &admission,
        [text](const auto& call) { call->Fail(Verbatim(absl::StatusCode::kFailedPrecondition, text)); });
  };
  reject("etcdserverpb.Cluster/MemberAdd", "/v3/cluster/member/add",
         "this is a Decree cluster; run `decreed join` on the new host");
  reject("etcdserverpb.Cluster/MemberUpdate", "/v3/cluster/member/update",
         "this is a Decree cluster; use `decree member update-address`");
  reject("etcdserverpb.Cluster/MemberPromote", "/v3/cluster/member/promote",
         "this is a Decree cluster; use `decree member promote`");
  reject("etcdserverpb.Maintenance/Downgrade", "/v3/maintenance/downgrade",
         "this is a Decree cluster; its nodes can be downgraded until `decree upgrade finish`");
}

}  // namespace decree::rpc::etcd
