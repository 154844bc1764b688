#include "bench/load/store_target.h"

#include <algorithm>
#include <thread>

namespace decree::bench {
namespace {

constexpr Duration kAskTimeout = Milliseconds(500);
constexpr Duration kAskPause = Milliseconds(50);

}  // namespace

bool IsLed(const TargetOptions& options, Kind kind) {
  if (!IsRead(kind)) return true;
  return options.read_at.empty() ? kind != Kind::kStaleGet : options.read_at == "leader";
}

size_t StoreTarget::ChannelFor(Kind kind) {
  if (IsLed(options(), kind)) return ChannelTo(leader_);
  const std::vector<std::string>& all = options().endpoints;
  const auto named = std::ranges::find(all, options().read_at);
  return named == all.end() ? AnyChannel() : ChannelTo(static_cast<size_t>(named - all.begin()));
}

Status StoreTarget::Connect(Duration timeout) {
  const Time deadline = clock().Now() + timeout;
  RETURN_IF_ERROR(GrpcTarget::Connect(timeout));
  if (!options().needs_leader) return OkStatus();
  while (true) {
    Status why = absl::UnavailableError("the leader is not in --endpoints; add its address");
    for (size_t i = 0; i < endpoints(); ++i) {
      const StatusOr<bool> leads = Leads(i, kAskTimeout);
      if (!leads.ok()) {
        why = absl::UnavailableError(StrCat(options().endpoints[i], ": ", leads.status().message()));
      } else if (*leads) {
        leader_ = i;
        return OkStatus();
      }
    }
    if (clock().Now() >= deadline) return why;
    std::this_thread::sleep_for(kAskPause);
  }
}

void StoreTarget::Start(const Request& request, Waiter& waiter) {
  switch (request.kind) {
    case Kind::kGet:
    case Kind::kStaleGet:
      return StartGet(request, waiter);
    case Kind::kSwap:
      return StartSwap(request, waiter);
    case Kind::kAdd:
      return StartAdd(request, waiter);
    case Kind::kTxn:
      return StartTxn(request, waiter);
    case Kind::kRange:
    case Kind::kCount:
      return StartRange(request, waiter);
    default:
      return StartPut(request, waiter);
  }
}

// Goes on with whom the node named, or else with the next one.
bool StoreTarget::OnLeaderFailed(const Status& status, const std::string& named, size_t asked) {
  if (!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) return false;
  if (asked == leader_) leader_ = (leader_ + 1) % endpoints();
  for (size_t i = 0; i < endpoints(); ++i) {
    if (options().endpoints[i] != named) continue;
    leader_ = i;
    return i != asked;
  }
  return false;
}

}  // namespace decree::bench
