// Makes the program's waits independent of the wall clock.
//
// abseil, and gRPC with it, waits until a time of the wall clock. When a time service sets that back, as after a boot
// with a wrong clock, the wait grows by as much. gRPC's one thread for timers sleeps on, and with it all alarms,
// deadlines and reconnections: the node would not be reached any more, perhaps for hours, and not even end when told
// to.
//
// abseil asks the kernel by `syscall`, and of several functions with this name the program's own is called. This one
// turns such a wait into one until the same moment of the monotonic clock, and passes on everything else.

#include <dlfcn.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdarg>
#include <ctime>

namespace {

using SystemCall = long (*)(long number, ...);

// Not a static local that is initialised by a call: its guard may wait, and so call this again.
std::atomic<SystemCall> of_libc{nullptr};

SystemCall OfLibc() {
  SystemCall found = of_libc.load(std::memory_order_relaxed);
  if (found == nullptr) {
    found = reinterpret_cast<SystemCall>(dlsym(RTLD_NEXT, "syscall"));
    of_libc.store(found, std::memory_order_relaxed);
  }
  return found;
}

timespec Now(clockid_t clock) {
  timespec now = {};
  clock_gettime(clock, &now);
  return now;
}

timespec ToMonotonic(const timespec& wall_time) {
  constexpr long kSecond = 1'000'000'000;
  const timespec wall = Now(CLOCK_REALTIME);
  const timespec steady = Now(CLOCK_MONOTONIC);
  timespec moment = {.tv_sec = wall_time.tv_sec - wall.tv_sec + steady.tv_sec,
                     .tv_nsec = wall_time.tv_nsec - wall.tv_nsec + steady.tv_nsec};
  for (; moment.tv_nsec < 0; moment.tv_nsec += kSecond) --moment.tv_sec;
  for (; moment.tv_nsec >= kSecond; moment.tv_nsec -= kSecond) ++moment.tv_sec;
  return moment.tv_sec < 0 ? timespec() : moment;
}

}  // namespace

extern "C" long syscall(long number, ...) noexcept {
  va_list arguments;
  va_start(arguments, number);
  // A call has up to six; the kernel looks at those that it has.
  const long a = va_arg(arguments, long);
  const long b = va_arg(arguments, long);
  const long c = va_arg(arguments, long);
  const long d = va_arg(arguments, long);
  const long e = va_arg(arguments, long);
  const long f = va_arg(arguments, long);
  va_end(arguments);
  const bool is_wait = number == SYS_futex && (b & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET;
  if (!is_wait || (b & FUTEX_CLOCK_REALTIME) == 0 || d == 0) return OfLibc()(number, a, b, c, d, e, f);
  const timespec until = ToMonotonic(*reinterpret_cast<const timespec*>(d));
  return OfLibc()(number, a, b & ~static_cast<long>(FUTEX_CLOCK_REALTIME), c, &until, e, f);
}
