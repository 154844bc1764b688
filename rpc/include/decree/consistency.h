#pragma once
// Remembers the newest state that a client has seen, and makes its reads ask for no less, whichever node serves them.
//
// Every client has one, so it reads its own writes and never goes back in time. Its writes follow each other and its
// reads in any case, because each takes a place in the log behind all that was answered before it. These are the four
// session guarantees of Terry et al., "Session Guarantees for Weakly Consistent Replicated Data", 1994.
//
// Several clients may share one object, and `token` carries the guarantees to another process. To keep them apart for
// each user of a client, read with `monotonic` off, and call `Observe` and `ApplyTo` on that user's object.
//
// If the cluster is restored from a backup or founded anew, reads that need no leader fail with REASON_FOREIGN_TOKEN
// until `Reset`: what was seen may be gone.
//
// Thread-safe.

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "decree/result.h"
#include "decree/v1/kv.pb.h"

namespace decree {

class Consistency {
 public:
  void Observe(const v1::ResponseHeader& header);
  // For a token from elsewhere. kInvalidArgument: it is none. kFailedPrecondition: it is of another cluster.
  CallStatus Observe(std::string_view token);
  // Empty before anything was seen.
  std::string token() const;
  // Forgets what was seen.
  void Reset();

  // Makes a read ask for what was seen: a stale one becomes at-least, and any other keeps its mode as well.
  template <typename Request>
  void ApplyTo(Request& request) const {
    request.set_read(Strengthen(request.read(), *request.mutable_freshness()));
  }

 private:
  v1::ReadMode Strengthen(v1::ReadMode mode, v1::Freshness& freshness) const;

  mutable std::mutex mutex_;
  std::optional<uint32_t> cluster_;  // Nodes before version 0.5.0 tell only the revision.
  uint64_t revision_ = 0;
};

}  // namespace decree
