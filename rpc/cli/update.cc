#include "rpc/cli/update.h"

#include <chrono>
#include <iostream>
#include <random>
#include <thread>

#include "kv/limits.h"
#include "rpc/cli/child_process.h"
#include "rpc/cli/writes.h"
#include "rpc/client/policy/backoff.h"

namespace decree::rpc::cli {
namespace {

// What the command prints for this input. That is given as a file, so that neither side has to wait for the other.
StatusOr<std::string> Filter(const std::string& command, const std::string& input) {
  std::string value;
  // One byte more than a value may have, so that the error can tell.
  ASSIGN_OR_RETURN(const int code, RunShell(command, {}, input, &value, kv::kValueBytesMax + 1));
  RETURN_IF_ERROR(kv::CheckValue(value));
  if (code == 0) return value;
  return absl::AbortedError(StrCat("--with: the command exited with ", code, ", so nothing was written"));
}

}  // namespace

int Update(Client& client, const Output& output, v1::CompareAndSwapRequest swap, const std::string& command) {
  const auto deadline = std::chrono::steady_clock::now() + client.options().timeout;
  Jitter jitter(std::random_device{}());
  for (int conflicts = 1;; ++conflicts) {
    const Result<v1::GetResponse> old = client.Get(swap.key());
    if (!old.ok()) return Fail(output, old.status());
    StatusOr<std::string> value = Filter(command, old->kv().value());
    if (!value.ok()) return Fail(output, value.status());
    swap.set_value(*std::move(value));
    swap.set_lease(old->kv().lease());
    swap.set_expected_mod_revision(old->kv().mod_revision());
    const Result<v1::CompareAndSwapResponse> response = client.CompareAndSwap(swap);
    const bool has_lost = response.ok() && !response->swapped();
    if (!has_lost) return PrintSwap(output, response);
    if (std::chrono::steady_clock::now() >= deadline) {
      if (!output.json)
        std::cerr << "decree: concurrent writes changed the key " << conflicts
                  << " times, until --timeout; nothing was written\n";
      return PrintSwap(output, response);
    }
    std::this_thread::sleep_for(Backoff({.max = Milliseconds(200)}, conflicts, jitter));
  }
}

}  // namespace decree::rpc::cli
