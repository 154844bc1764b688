#pragma once
// `decree semaphore`, `barrier`, `queue`, `group`, `lock --shared` and `put --sequential`. Each function returns the
// exit code.

#include <cstdint>
#include <string>

#include "rpc/cli/locks.h"

namespace decree::rpc::cli {

int HoldSharedLock(Client& client, const Output& output, const LockJob& job);
int HoldPermit(Client& client, const Output& output, const LockJob& job);

int SetBarrier(Client& client, const Output& output, const LockJob& job);
int ReleaseBarrier(Client& client, const Output& output, const LockJob& job);
int WaitAtBarrier(Client& client, const Output& output, const LockJob& job);
int EnterBarrier(Client& client, const Output& output, const LockJob& job);

int PushItem(Client& client, const Output& output, const LockJob& job);
int TakeItem(Client& client, const Output& output, const LockJob& job);
int PrintQueueSize(Client& client, const Output& output, const LockJob& job);

int JoinGroup(Client& client, const Output& output, const LockJob& job);
int ListGroup(Client& client, const Output& output, const LockJob& job);
int WatchGroup(Client& client, const Output& output, const LockJob& job);

int PutSequentialKey(Client& client, const Output& output, const std::string& prefix, const std::string& value,
                     uint64_t lease);

}  // namespace decree::rpc::cli
