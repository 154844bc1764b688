#include "rpc/transport/memory_guard.h"

#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include <gperftools/malloc_extension_c.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>

#include "paxos/base/rare_case.h"
#include "paxos/base/status.h"
#include "paxos/base/thread_name.h"

// Null in programs linked with another allocator.
#pragma weak MallocExtension_ReleaseFreeMemory

namespace decree::rpc {
namespace {

constexpr Duration kMeasureEvery = Milliseconds(20);
// How long gRPC takes to release what belonged to connections that were reset.
constexpr Duration kSettle = Milliseconds(250);
// If memory grows by this much meanwhile, act at once.
constexpr size_t kGrowthMax = 16 << 20;
// If memory stays above the limit for this long, although all connections are reset again and again, they are not the
// cause.
constexpr Duration kHopeless = Seconds(5);

}  // namespace

MemoryGuard::MemoryGuard(size_t bytes_max, Actions actions)
    : bytes_max_(bytes_max), actions_(std::move(actions)), limit_(FirstLimit()) {}

void MemoryGuard::Start(const Clock& clock) {
  thread_ = std::jthread([this, &clock](const std::stop_token& stop) {
    NameThread("memory-guard");
    while (!stop.stop_requested()) {
      Look(clock.Now());
      std::this_thread::sleep_for(kMeasureEvery);
    }
  });
}

void MemoryGuard::Look(Time now) {
  if (now < looked_at_ + kMeasureEvery) return;
  looked_at_ = now;
  size_t held = actions_.measure();
  if (held <= FirstLimit()) limit_ = FirstLimit();
  if (held > limit_) {
    if (IsSettling(now, held)) return;
    actions_.trim();
    held = actions_.measure();
  }
  if (held > limit_) {
    Act(now, held);
  } else {
    first_reset_.reset();
  }
}

bool MemoryGuard::IsSettling(Time now, size_t held) const {
  return first_reset_.has_value() && now < last_reset_ + kSettle && held < held_then_ + kGrowthMax;
}

void MemoryGuard::Act(Time now, size_t held) {
  const std::string problem = StrCat("the memory limit of ", bytes_max_ >> 20, " MiB is nearly reached");
  last_reset_ = now;
  held_then_ = held;
  if (!first_reset_.has_value()) {
    RARE_CASE("the busiest connections were reset for their memory");
    first_reset_ = now;
    actions_.note(StrCat(problem, ": the busiest connections are reset"));
    actions_.reset_busiest();
  } else if (now < *first_reset_ + kHopeless) {
    RARE_CASE("all connections of clients were reset for their memory");
    actions_.note(StrCat(problem, ": all client connections are reset"));
    actions_.reset_all();
  } else {
    first_reset_.reset();
    limit_ = held + kReserve / 2;
    actions_.note(StrCat(problem, ", and resetting connections did not help; raise --memory, or use smaller caches"));
  }
}

size_t MemoryGuard::MeasureHeld() {
  // proc(5): the size of the process, its resident part, and what of that is shared with files, in pages.
  static const int file = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  char text[128]{};
  size_t size = 0;
  size_t resident = 0;
  size_t shared = 0;
  if (pread(file, text, sizeof(text) - 1, 0) <= 0) return 0;
  if (std::sscanf(text, "%zu %zu %zu", &size, &resident, &shared) != 3 || shared > resident) return 0;
  return (resident - shared) * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

void MemoryGuard::Trim() {
  if (MallocExtension_ReleaseFreeMemory != nullptr) {
    MallocExtension_ReleaseFreeMemory();
  } else {
    malloc_trim(0);
  }
}

}  // namespace decree::rpc
