#pragma once
// Counts the completed requests of one method, whether they came as unary calls or in pipelines, and logs slow ones.
//
// Not thread-safe.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "paxos/base/duration_histogram.h"
#include "rpc/common/failure.h"
#include "rpc/service/call.h"

namespace decree::rpc {

struct MethodCounts {
  static constexpr size_t kNoRead = v1::ReadMode_ARRAYSIZE;

  // By read mode. The last entry is for requests that are not reads.
  std::array<DurationHistogram, kNoRead + 1> durations;
  std::map<std::pair<absl::StatusCode, v1::ErrorDetail::Reason>, uint64_t> errors;
};

class MethodMetrics {
 public:
  // Requests that take at least `slow_after` are logged, at most one a second in the whole process.
  MethodMetrics(std::string label, Duration slow_after) : label_(std::move(label)), slow_after_(slow_after) {}

  // `failure` is null if the request succeeded.
  void Record(const RequestTrace& trace, const Requester& requester, const Failure* failure, Time now) {
    // The leader counts a redirected request.
    if (failure != nullptr && failure->detail.reason() == v1::ErrorDetail::REASON_NOT_LEADER) return;
    const Duration taken = now - trace.arrived;
    counts_.durations[trace.read.has_value() ? static_cast<size_t>(*trace.read) : MethodCounts::kNoRead].Add(taken);
    if (failure != nullptr) CountError(*failure);
    if (taken >= slow_after_) LogSlow(trace, requester, failure, now);
  }

  const MethodCounts& counts() const { return counts_; }

 private:
  void CountError(const Failure& failure);
  void LogSlow(const RequestTrace& trace, const Requester& requester, const Failure* failure, Time now) const;

  const std::string label_;
  const Duration slow_after_;
  MethodCounts counts_;
};

}  // namespace decree::rpc
