#include "rpc/service/auth/access_control.h"

#include <algorithm>
#include <utility>

#include "kv/auth/auth_changes.h"
#include "kv/transaction_shape.h"
#include "paxos/base/planted_bug.h"
#include "rpc/service/auth/auth_errors.h"

namespace decree::rpc {
namespace {

std::vector<uint64_t> LeasesNamedBy(const v1::Command& command) {
  std::vector<uint64_t> leases;
  const auto add = [&leases](const v1::Command& operation) {
    for (const uint64_t lease :
         {operation.put().lease(), operation.compare_and_swap().lease(), operation.revoke_lease().lease()}) {
      if (lease != 0) leases.push_back(lease);
    }
  };
  add(command);
  kv::VisitParts(
      command.txn(), [](const v1::Comparison&) {}, add);
  return leases;
}

kv::Denial CheckKeysOfLeases(const kv::View& view, const kv::Rights& rights, kv::Right right,
                             const std::vector<uint64_t>& leases) {
  for (const uint64_t lease : leases) {
    for (const std::string& key : kv::StoredKeysOfLease(*view.snapshot(), lease)) {
      if (const kv::Denial denial = rights.CheckKey(right, key); denial != kv::Denial::kNone) return denial;
    }
  }
  return kv::Denial::kNone;
}

}  // namespace

RightsCheck NeedsUser() { return &kv::Rights::CheckUser; }
RightsCheck NeedsRoot() { return &kv::Rights::CheckRoot; }
RightsCheck NeedsRead(kv::KeyRange range) {
  return [range = std::move(range)](const kv::Rights& rights) { return rights.CheckRange(kv::Right::kRead, range); };
}

kv::Denial CheckRead(const kv::Rights& rights, const v1::GetRequest& request) {
  return rights.CheckKey(kv::Right::kRead, request.key());
}
kv::Denial CheckRead(const kv::Rights& rights, const v1::HistoryRequest& request) {
  return rights.CheckKey(kv::Right::kRead, request.key());
}
kv::Denial CheckRead(const kv::Rights& rights, const v1::RangeRequest& request) {
  return rights.CheckRange(kv::Right::kRead, kv::RangeOf(request));
}

v1::Principal AccessControl::PrincipalOf(const CallerIdentity& identity) {
  v1::Principal principal;
  principal.set_is_system(identity.is_system);
  if (identity.token.empty()) {
    // One byte more than any user's name, so that a longer name matches none.
    principal.set_user(identity.user.substr(0, kv::kAuthNameBytesMax + 1));
    return principal;
  }
  const TokenClaims* const claims = identity.token.size() < kTokenBytesMax
                                        ? tokens_.Use(identity.token, table().state().token_key(),
                                                      identity.presented_at, std::chrono::system_clock::now())
                                        : nullptr;
  if (claims != nullptr) principal.set_user(claims->user);
  principal.set_generation(claims != nullptr ? claims->generation : kv::kInvalidGeneration);
  return principal;
}

std::string AccessControl::NameOf(const CallerIdentity& identity) {
  const v1::StoredUser* const user = RightsOf(identity).user();
  return user != nullptr ? user->name() : identity.user;
}

std::optional<Failure> AccessControl::FindDenial(const CallerIdentity& identity, const RightsCheck& check) {
  if (!is_enabled()) return std::nullopt;
  if (!leadership_.KnowsRights() && !IsPlanted(PlantedBug::kUnknownRightsAllow)) return leadership_.RightsUnknown();
  const v1::Principal principal = PrincipalOf(identity);
  const kv::Denial denial = check(kv::Rights(table(), principal));
  return denial == kv::Denial::kNone ? std::nullopt : std::optional(DenialOf(denial, principal.user()));
}

void AccessControl::Refresh(Duration time_left, const std::function<void(const std::optional<Failure>&)>& done,
                            const Requester* requester) {
  const ReadRequest barrier{.time_left = std::min<Duration>(time_left, Seconds(60)), .requester = requester};
  if (reader_.MayReadNow(barrier).has_value()) return done(std::nullopt);
  reader_.Start(barrier, [done](const std::optional<Failure>& failure, const Assurance&) { done(failure); });
}

void AccessControl::AfterRefresh(const AnyCallPtr& call, const Then& then) {
  const auto done = [call, then](std::optional<Failure> failure) {
    if (!failure.has_value()) return then();
    failure->SetVerdict("");  // The request may not be a read.
    call->Fail(*failure);
  };
  Refresh(call->TimeLeft(), done, call.get());
}

void AccessControl::Require(const AnyCallPtr& call, const RightsCheck& check, const Then& then) {
  FindDenial(*call, check).has_value() ? RequireCurrent(call, check, then) : then();
}

void AccessControl::RequireCurrent(const AnyCallPtr& call, const RightsCheck& check, const Then& then) {
  AfterRefresh(call, [this, call, check, then] {
    const std::optional<Failure> denial = FindDenial(*call, check);
    denial.has_value() ? call->Fail(*denial) : then();
  });
}

void AccessControl::RequireLeases(const AnyCallPtr& call, kv::Right right, const std::vector<uint64_t>& leases,
                                  const Then& then) {
  if (!is_enabled()) return then();
  RequireCurrent(call, NeedsUser(), [=, this] { CheckLeases(call, right, leases, then); });
}

void AccessControl::CheckLeases(const AnyCallPtr& call, kv::Right right, const std::vector<uint64_t>& leases,
                                const Then& then) {
  const v1::Principal principal = PrincipalOf(call->Identity());
  std::vector<uint64_t> with_keys = leases;
  std::ranges::sort(with_keys);
  with_keys.erase(std::unique(with_keys.begin(), with_keys.end()), with_keys.end());
  std::erase_if(with_keys, [this](uint64_t lease) {
    const kv::LeaseRecord* const record = machine_.leases().Find(lease);
    return record == nullptr || record->keys == 0;
  });
  if (with_keys.empty() || kv::Rights(table(), principal).CheckRange(right, {}) == kv::Denial::kNone) return then();
  if (!leadership_.MayServe()) return call->Fail(leadership_.NoMember());
  const auto denial = std::make_shared<kv::Denial>();
  lookups_.Run([denial, view = machine_.view(), table = machine_.auth(), principal, right,
                with_keys] { *denial = CheckKeysOfLeases(*view, kv::Rights(*table, principal), right, with_keys); },
               [=, this] {
                 *denial == kv::Denial::kNone ? then()
                                              : call->Fail(DenialOf(*denial, principal.user(), "a key of the lease"));
               });
}

void AccessControl::RequireWrite(const AnyCallPtr& call, const std::shared_ptr<v1::Command>& command,
                                 const Then& then) {
  const auto check = [command](const kv::Rights& rights) { return rights.CheckCommand(*command); };
  Require(call, check, [this, call, command, then] {
    if (!is_enabled()) return then();
    *command->mutable_principal() = PrincipalOf(call->Identity());
    const std::vector<uint64_t> leases = LeasesNamedBy(*command);
    leases.empty() ? then() : RequireLeases(call, kv::Right::kWrite, leases, then);
  });
}

}  // namespace decree::rpc
