#pragma once
// Process-wide settings of gRPC, which each of our programs makes once before it uses gRPC.

namespace decree::rpc {

// Sends gRPC's own log lines to our verbose log, and turns off its lock-order checks. With `logs_errors`, its errors
// become rate-limited warnings: they are the only trace of a caller's failed TLS handshake.
void SetUpGrpc(bool logs_errors = false);

}  // namespace decree::rpc
