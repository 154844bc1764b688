#pragma once
// Follows the log, and knows what the one restricted user (sim_tenant.h) may do after each change of rights.

#include <algorithm>
#include <span>
#include <string_view>
#include <vector>

#include <glog/logging.h>

#include "decree/v1/log.pb.h"

namespace decree::sim {

inline constexpr char kTenant[] = "tenant";
inline constexpr char kTenantPrefix[] = "tenant/";

class RightsModel {
 public:
  struct State {
    bool is_enabled = false;
    bool has_read = false;
    bool has_write = false;

    bool may_read() const { return !is_enabled || has_read; }
  };

  // Checks the verdict on the next command. Returns false if the command does not concern the keys' model.
  bool Follow(std::string_view bytes, const v1::CommandResult& result) {
    v1::Command command;
    if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return true;
    const bool is_denied = result.refusal() == v1::CommandResult::REFUSAL_PERMISSION_DENIED ||
                           result.refusal() == v1::CommandResult::REFUSAL_NO_CREDENTIALS;
    const State now = states_.back();
    if (command.put().key().starts_with(kTenantPrefix) && !command.principal().is_system()) {
      CHECK_EQ(is_denied, now.is_enabled && !(now.has_write && command.principal().user() == kTenant))
          << "rights: wrong verdict on a write";
    } else {
      CHECK(!is_denied || (now.is_enabled && !command.has_principal())) << "rights: a valid command was denied";
    }
    if (command.has_auth() && result.refusal() == v1::CommandResult::REFUSAL_NONE) Change(command.auth().change());
    return !is_denied && !command.has_auth();
  }

  size_t changes() const { return states_.size() - 1; }
  // Whether a read may have this verdict if it began after that many changes.
  bool Explains(bool is_served, size_t changes) const {
    return std::ranges::any_of(std::span(states_).subspan(changes),
                               [is_served](const State& state) { return state.may_read() == is_served; });
  }

 private:
  void Change(const v1::ChangeAuthRequest& change) {
    using Request = v1::ChangeAuthRequest;
    State next = states_.back();
    if (change.action() == Request::ACTION_ENABLE || change.action() == Request::ACTION_DISABLE)
      next.is_enabled = change.action() == Request::ACTION_ENABLE;
    if (change.has_permission()) {
      const bool grants = change.action() == Request::ACTION_GRANT_PERMISSION;
      next.has_read = grants && change.permission().read();
      next.has_write = grants && change.permission().write();
    }
    states_.push_back(next);
  }

  std::vector<State> states_{State()};
};

}  // namespace decree::sim
