#pragma once
// The errors about users and roles. They name no keys, because errors may be logged.

#include <optional>
#include <string>

#include "kv/auth/rights.h"
#include "rpc/common/failure.h"

namespace decree::rpc {

// `keys` says what the caller lacks a permission for.
Failure DenialOf(kv::Denial denial, const std::string& user, const char* keys = "the keys of this request");
// Nothing if the refusal is not about users or roles.
std::optional<Failure> AuthRefusalOf(v1::CommandResult::Refusal refusal);

}  // namespace decree::rpc
