#pragma once
// Decides what one caller may do. Every check of a permission ends here: at the node that takes a request, and again
// at each replica when a write is applied.

#include <cstdint>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/auth/auth_table.h"

namespace decree::kv {

// The `Principal::generation` of a token that is forged, expired or malformed.
inline constexpr uint64_t kInvalidGeneration = UINT64_MAX;

enum class Denial { kNone, kNoCredentials, kInvalidToken, kUnknownUser, kNeedsRead, kNeedsWrite, kNeedsRoot };

v1::CommandResult::Refusal RefusalFor(Denial denial);

// Thread-safe. `table` must outlive it.
class Rights {
 public:
  Rights(const AuthTable& table, const v1::Principal& principal);

  // True for the role root, for the node itself, and for everyone while authentication is off.
  bool is_unlimited() const { return is_unlimited_; }
  // Null unless authentication is on and the caller is a valid user.
  const v1::StoredUser* user() const { return user_; }

  // Any valid user passes.
  Denial CheckUser() const { return identity_; }
  Denial CheckRoot() const { return Demand(false, Denial::kNeedsRoot); }
  Denial CheckRange(Right right, const KeyRange& range) const;
  Denial CheckKey(Right right, const std::string& key) const;
  // Covers the guard and both branches of a transaction, but neither the session nor the keys of leases.
  Denial CheckCommand(const v1::Command& command) const;

  // A session's responses contain records, so it belongs to the user that opened it. Empty without a user.
  std::string SessionOwner() const;
  bool MayUseSessionOf(const std::string& owner) const;

 private:
  Denial Demand(bool is_granted, Denial otherwise) const;
  Denial CheckWrite(const KeyRange& range, bool also_reads) const;
  Denial CheckOperation(const v1::Command& command) const;

  const AuthTable& table_;
  const v1::StoredUser* user_ = nullptr;
  Denial identity_ = Denial::kNone;
  bool is_unlimited_ = false;
};

}  // namespace decree::kv
