#pragma once
// A fair counting semaphore. Each lease holds one permit.
//
//   auto permit = decree::Semaphore::Acquire(lease, "downloads", 4);
//   if (!permit.ok()) ...
//
// A permit is a `Lock`: it has a fencing token, and is held until it is released or its lease ends.

#include <cstdint>
#include <memory>
#include <string>

#include "decree/lock.h"

namespace decree {

class Semaphore {
 public:
  // Waits until fewer than `permits` others are ahead. Fails with kDeadlineExceeded after the time limit of `options`,
  // which may be zero, and with kFailedPrecondition if the semaphore is in use with another number of permits.
  static Result<std::unique_ptr<Lock>> Acquire(Lease& lease, const std::string& name, uint32_t permits,
                                               const CallOptions& options = {});
};

}  // namespace decree
