#pragma once
// Serves etcd's v3 API. Each method converts its request, passes it to the node's own services as a `SubCall`, and
// converts the response. Admission, forwarding, deadlines and fairness are therefore those of the native API.
//
// Not thread-safe.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "rpc/api/api_parts.h"
#include "rpc/api/etcd/conversions.h"
#include "rpc/api/etcd/count_cache.h"
#include "rpc/api/etcd/errors.h"
#include "rpc/api/etcd/read_choice.h"
#include "rpc/common/read_token.h"
#include "rpc/service/admin/admin_gate.h"
#include "rpc/service/auth/auth_service.h"
#include "rpc/service/sub_call.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc::etcd {

// What the Cluster, Maintenance and Auth services need beside `ApiParts`.
struct AdminParts {
  const paxos::Replica& replica;
  const kv::StateMachine& machine;
  AdminGate& admin;
  AuthService& auth;
  bool has_client_tls = false;
  bool has_peer_tls = false;
};

// `name` is SERVICE/METHOD with its package.
inline Method EtcdMethod(const char* name, Access access, std::vector<std::string> http_paths) {
  return {.path = StrCat("/", name),
          .access = access,
          .request_bytes_max = 2 << 20,
          .default_timeout = Seconds(7),
          .clients_never_retry = true,
          .translate = Translate,
          .http_paths = std::move(http_paths)};
}

// Must outlive all calls.
class EtcdApi : public ApiParts, public AdminParts {
 public:
  EtcdApi(const ApiParts& parts, const AdminParts& admin_parts) : ApiParts(parts), AdminParts(admin_parts) {
    OfferKv();
    OfferWatch();
    OfferLease();
    OfferLocks();
    OfferAdmin();
    OfferAuth();
  }

  void FillHeader(uint64_t revision, pb::ResponseHeader& header) {
    // Clients take a falling term for a stale node.
    term_ = std::max(term_, replica.ballot().round);
    header.set_cluster_id(kv.leadership().ClusterId());
    header.set_member_id(replica.self().node.value());
    header.set_revision(static_cast<int64_t>(revision));
    header.set_raft_term(term_);
  }

  template <typename AnyCall>
  void Finish(AnyCall& call, uint64_t revision) {
    FillHeader(revision, *call.response().mutable_header());
    call.Finish();
  }

  // The call's metadata overrides `is_serializable`. If it is malformed, fails the call and returns false.
  template <typename Request>
  [[nodiscard]] bool SetReadMode(CallBase& call, bool is_serializable, Request& request) const {
    if (const std::string chosen = call.Identity().read_mode; !chosen.empty()) {
      const std::optional<ReadChoice> choice = ParseReadChoice(chosen, kv.leadership().ClusterTag());
      if (!choice.has_value()) {
        call.Fail(Verbatim(absl::StatusCode::kInvalidArgument, kReadChoiceError));
        return false;
      }
      request.set_read(choice->mode);
      *request.mutable_freshness() = choice->freshness;
    } else if (is_serializable && kv.NewestRevision() == machine.state().revision) {
      request.set_read(v1::READ_MODE_STALE);
    } else if (is_serializable) {
      // The read sees the writes that this node has acknowledged, unless the node cannot get them.
      request.set_read(v1::READ_MODE_AT_LEAST);
      request.mutable_freshness()->set_at_least(ReadToken{kv.leadership().ClusterTag(), kv.NewestRevision()}.Encode());
    }
    return true;
  }

  // When a call stops waiting for memory.
  Time DeadlineOf(const CallBase& call) const { return loop.Now() + std::min(call.TimeLeft(), Seconds(60)); }
  CountCache& counts() { return counts_; }

 private:
  template <typename Request, typename Response>
  void Offer(Method method, void (*serve)(EtcdApi&, const CallPtr<Request, Response>&)) {
    const bool needs_root = method.access == Access::kAdmin;
    OfferUnary<Request, Response>(methods, std::move(method), &admission, [this, serve, needs_root](const auto& call) {
      if (!needs_root) return serve(*this, call);
      kv.access().Require(call, NeedsRoot(), [this, serve, call] { serve(*this, call); });
    });
  }

  void OfferKv();
  void OfferWatch();
  void OfferLease();
  void OfferLocks();
  void OfferAdmin();
  void OfferAuth();

  CountCache counts_;
  uint64_t term_ = 1;
};

}  // namespace decree::rpc::etcd
