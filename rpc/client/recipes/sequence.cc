#include "decree/sequence.h"

#include <algorithm>
#include <random>
#include <utility>

#include "absl/strings/numbers.h"
#include "rpc/client/core/resuming_stream.h"

namespace decree {

Result<v1::KeyValue> PutSequential(Client& client, const std::string& prefix, const std::string& value, uint64_t lease,
                                   const CallOptions& options) {
  const std::string counter_key = prefix + "next";
  const rpc::SteadyTime until = rpc::WaitDeadlineOf({.timeout = options.timeout.value_or(client.options().timeout)});
  CallOptions linearizable = options;
  linearizable.read = v1::READ_MODE_LINEARIZABLE;
  rpc::Jitter jitter(std::random_device{}());
  for (int conflicts = 1;; ++conflicts) {
    ASSIGN_OR_RETURN(const v1::GetResponse counter, client.Get(counter_key, linearizable));
    int64_t last = 0;
    if (counter.found() && !(absl::SimpleAtoi(counter.kv().value(), &last) && last >= 0 && last < INT64_MAX))
      return absl::FailedPreconditionError(
          "sequential put: the key PREFIXnext is not a counter; choose another prefix");
    v1::KeyValue created;
    created.set_key(StrCat(prefix, absl::Dec(last + 1, absl::kZeroPad20)));
    v1::TxnRequest txn = MakeTxn({Subject::Key(counter_key).mod_revision() == counter.kv().mod_revision()},
                                 Operations().PutIfAbsent(created.key(), value).Put(counter_key, StrCat(last + 1)));
    txn.mutable_then(0)->mutable_put_if_absent()->set_lease(lease);
    ASSIGN_OR_RETURN(const v1::TxnResponse written, client.Txn(std::move(txn), options));
    if (written.succeeded() && written.results(0).put_if_absent().created()) {
      created.set_value(value);
      created.set_lease(lease);
      created.set_version(1);
      created.set_create_revision(written.header().revision());
      created.set_mod_revision(written.header().revision());
      return created;
    }
    const rpc::SteadyTime now = std::chrono::steady_clock::now();
    if (now >= until) return absl::AbortedError("sequential put: other writers took every number until the timeout");
    if (!written.succeeded()) rpc::SleepUntil(now + jitter.UpTo(Milliseconds(std::min(conflicts, 20))), options.stop);
  }
}

}  // namespace decree
