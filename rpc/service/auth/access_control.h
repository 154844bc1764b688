#pragma once
// Authenticates callers, and checks their rights (kv/auth/rights.h) against this node's state.
//
// That state may lag. A denial is therefore confirmed on a current state before it is reported, a read is checked again
// once it is fresh enough, and a write carries its principal into the log, where it is checked again when applied.
//
// Not thread-safe.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kv/state_machine.h"
#include "rpc/loop/executor.h"
#include "rpc/service/auth/token_table.h"
#include "rpc/service/call.h"
#include "rpc/service/kv/reader.h"

namespace decree::rpc {

// Says what a request needs.
using RightsCheck = std::function<kv::Denial(const kv::Rights&)>;
RightsCheck NeedsUser();
RightsCheck NeedsRoot();
RightsCheck NeedsRead(kv::KeyRange range);

kv::Denial CheckRead(const kv::Rights& rights, const v1::GetRequest& request);
kv::Denial CheckRead(const kv::Rights& rights, const v1::HistoryRequest& request);
kv::Denial CheckRead(const kv::Rights& rights, const v1::RangeRequest& request);

class AccessControl {
 public:
  using Then = std::function<void()>;

  // All references must outlive this object. `lookups` reads the keys of leases.
  AccessControl(kv::StateMachine& machine, const Leadership& leadership, Reader& reader, Executor& lookups)
      : machine_(machine), leadership_(leadership), reader_(reader), lookups_(lookups) {}

  const kv::AuthTable& table() const { return *machine_.auth(); }
  // Whether requests need a check. A node that does not know the rights yet denies them all.
  bool is_enabled() const { return table().is_enabled() || !leadership_.KnowsRights(); }
  // Valid until the next slot is applied. Only for a state that is known to be current.
  kv::Rights RightsOf(const CallerIdentity& identity) { return {table(), PrincipalOf(identity)}; }
  v1::Principal PrincipalOf(const CallerIdentity& identity);
  // The user for the log: the authenticated one, else the certificate's name, else empty.
  std::string NameOf(const CallerIdentity& identity);

  // The error if the state, as it is now, denies the request.
  std::optional<Failure> FindDenial(const CallerIdentity& identity, const RightsCheck& check);
  template <typename Check>
  std::optional<Failure> FindDenial(const Requester& caller, const Check& check) {
    return is_enabled() ? FindDenial(caller.Identity(), RightsCheck(check)) : std::nullopt;
  }

  // These run `then` if the caller may proceed, possibly before they return. Otherwise they fail the call.
  void Require(const AnyCallPtr& call, const RightsCheck& check, const Then& then);
  // Always checks a current state, for a request that nothing checks again.
  void RequireCurrent(const AnyCallPtr& call, const RightsCheck& check, const Then& then);
  // Needs the right on every key that is attached to these leases. Checks a current state, because applying a
  // renewal or attaching a key does not check the lease's other keys again.
  void RequireLeases(const AnyCallPtr& call, kv::Right right, const std::vector<uint64_t>& leases, const Then& then);
  // Also sets the command's principal.
  void RequireWrite(const AnyCallPtr& call, const std::shared_ptr<v1::Command>& command, const Then& then);

  // Calls `done` once the state has every acknowledged change, or with the reason why it has not.
  // `requester`: see `ReadRequest`.
  void Refresh(Duration time_left, const std::function<void(const std::optional<Failure>&)>& done,
               const Requester* requester = nullptr);
  // See `TokenTable::SetLifetime`.
  void ExtendTokensInUse(Duration lifetime) { tokens_.SetLifetime(lifetime); }

 private:
  void CheckLeases(const AnyCallPtr& call, kv::Right right, const std::vector<uint64_t>& leases, const Then& then);
  void AfterRefresh(const AnyCallPtr& call, const Then& then);

  kv::StateMachine& machine_;
  const Leadership& leadership_;
  Reader& reader_;
  Executor& lookups_;
  TokenTable tokens_;
};

}  // namespace decree::rpc
