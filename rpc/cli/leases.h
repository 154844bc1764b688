#pragma once
// The commands of `decree lease`. Each returns its exit code.

#include <cstdint>
#include <functional>

#include "paxos/base/time.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

int GrantLease(Client& client, const Output& output, Duration ttl);
int RenewLease(Client& client, const Output& output, uint64_t id);
int KeepLeaseAlive(Client& client, const Output& output, uint64_t id);
int RevokeLease(Client& client, const Output& output, uint64_t id);
int ShowLease(Client& client, const Output& output, uint64_t id);
int ListLeases(Client& client, const Output& output);

// Runs `write` with a new lease if `ttl` is set, and otherwise with `lease`.
int WithLease(Client& client, const Output& output, uint64_t lease, Duration ttl,
              const std::function<int(uint64_t)>& write);

}  // namespace decree::rpc::cli
