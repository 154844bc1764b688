#pragma once
// Speed targets for scenarios that a test sets up anyway. A missed target never fails the test, because a busy machine
// could cause it. bench/scripts/timing.sh runs these tests on their own and collects the lines.

#include <chrono>
#include <iostream>
#include <string_view>

namespace decree::check {

// Prints "timing: WHAT | MEASURED | TARGET", both in seconds.
inline void ReportTiming(std::string_view what, double measured_seconds, double target_seconds) {
  std::cout << "timing: " << what << " | " << measured_seconds << " | " << target_seconds << '\n';
}

inline void ReportTiming(std::string_view what, std::chrono::duration<double> measured,
                         std::chrono::duration<double> target) {
  ReportTiming(what, measured.count(), target.count());
}

}  // namespace decree::check
