#include "tests/sim/sim_tenant.h"

#include <array>
#include <tuple>

#include <glog/logging.h>

#include "kv/key_range.h"

namespace decree::sim {
namespace {

using AuthChange = v1::ChangeAuthRequest;

constexpr uint32_t kTenantClient = 110;
constexpr std::array<std::tuple<AuthChange::Action, const char*, const char*>, 6> kAuthSetup{{
    {AuthChange::ACTION_ADD_USER, "root", ""},
    {AuthChange::ACTION_GRANT_ROLE, "root", "root"},
    {AuthChange::ACTION_ADD_USER, kTenant, ""},
    {AuthChange::ACTION_ADD_ROLE, "", kTenant},
    {AuthChange::ACTION_GRANT_ROLE, kTenant, kTenant},
    {AuthChange::ACTION_ENABLE, "", ""},
}};

}  // namespace

void SimTenant::Begin() {
  world_.has_users = true;
  watcher_.Step();
  Step();
}

void SimTenant::Stop() {
  is_stopped_ = true;
  watcher_.Stop();
}

void SimTenant::Step() {
  if (is_stopped_) return;
  world_.queue.After(random_.Between(Milliseconds(5), Milliseconds(200)), [this] { Step(); });
  if (setup_steps_ < kAuthSetup.size() || random_.Chance(0.3)) ChangeRights();
  random_.Chance(0.7) ? Write() : Read();
}

AuthChange SimTenant::DrawChange() {
  AuthChange change;
  if (setup_steps_ < kAuthSetup.size()) {
    const auto& [action, user, role] = kAuthSetup.at(setup_steps_);
    change.set_action(action);
    change.set_user(user);
    change.set_role(role);
  } else if (random_.Chance(0.1)) {
    change.set_action(random_.Chance(0.7) ? AuthChange::ACTION_ENABLE : AuthChange::ACTION_DISABLE);
  } else {
    const uint64_t access = random_.Below(4);
    change.set_action(access == 0 ? AuthChange::ACTION_REVOKE_PERMISSION : AuthChange::ACTION_GRANT_PERMISSION);
    change.set_role(kTenant);
    change.mutable_permission()->set_first(kTenantPrefix);
    change.mutable_permission()->set_end(kv::PrefixEnd(kTenantPrefix));
    change.mutable_permission()->set_read((access & 1) != 0);
    change.mutable_permission()->set_write((access & 2) != 0);
  }
  return change;
}

void SimTenant::ChangeRights() {
  v1::Command command;
  *command.mutable_auth()->mutable_change() = DrawChange();
  if (command.auth().change().action() == AuthChange::ACTION_ENABLE)
    command.mutable_auth()->set_token_key(std::string(32, 'k'));
  // A late copy of an earlier change may raise the count, so take it from before this one is proposed.
  const auto on_end = [this, step = setup_steps_,
                       before = world_.oracle.rights().changes()](const paxos::ProposalEnd& end) {
    v1::CommandResult result;
    if (end.kind != paxos::ProposalEnd::Kind::kApplied || !result.ParseFromString(end.answer)) return;
    setup_steps_ = std::max(setup_steps_, step + 1);
    if (result.refusal() != v1::CommandResult::REFUSAL_NONE) return;
    world_.trace.Count("rights changed");
    acknowledged_ = std::max(acknowledged_, before + 1);
    if (!is_stopped_) Read();
  };
  // Only the leader takes it.
  for (const auto& node : nodes_) {
    node->Do([bytes = world_.AsSystem(command), on_end](paxos::Node& process) {
      process.Propose(bytes, kTimeNever, on_end);
    });
  }
}

void SimTenant::Read() {
  v1::GetRequest request;
  request.set_key(kTenantPrefix);
  const auto respond = [this, changes = acknowledged_](const rpc::Failure* failure, const v1::GetResponse&) {
    if (failure != nullptr && failure->code != absl::StatusCode::kPermissionDenied) return;
    if (failure != nullptr) world_.trace.Count("read denied");
    CHECK(world_.oracle.rights().Explains(failure == nullptr, changes))
        << "rights: a read ignored an acknowledged change";
  };
  world_.queue.After(random_.Between(Duration(1), Milliseconds(1)), [=, this] {
    SimNode& node = *nodes_[random_.Below(nodes_.size())];
    node.Do([&node, request, respond](paxos::Node&) {
      node.service().Serve<v1::GetRequest, v1::GetResponse>(
          request, {.client = kTenantClient, .timeout = Seconds(2), .user = kTenant}, respond);
    });
  });
}

void SimTenant::Write() {
  v1::PutRequest request;
  request.set_key(StrCat(kTenantPrefix, random_.Below(3)));
  SimNode& node = *nodes_[random_.Below(nodes_.size())];
  node.Do([&node, request](paxos::Node&) {
    node.service().Serve<v1::PutRequest, v1::PutResponse>(
        request, {.client = kTenantClient, .timeout = Seconds(2), .user = kTenant},
        [](const rpc::Failure*, const v1::PutResponse&) {});
  });
}

}  // namespace decree::sim
