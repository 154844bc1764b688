#include "rpc/client/policy/distances.h"

#include <algorithm>
#include <utility>

namespace decree::rpc {
namespace {

constexpr Duration kIntervalMax = Seconds(5);
// Load only ever makes a round trip longer, so the shortest of a few tells the distance.
constexpr size_t kRoundTripsKept = 4;

}  // namespace

std::vector<size_t> Distances::TakeDue(Time now) {
  std::vector<size_t> due;
  if (now < due_at_) return due;
  due_at_ = now + interval_;
  interval_ = std::min(2 * interval_, kIntervalMax);
  for (size_t endpoint = 0; endpoint < nodes_.size(); ++endpoint) {
    if (!std::exchange(nodes_[endpoint].is_probed, true)) due.push_back(endpoint);
  }
  return due;
}

void Distances::OnProbed(size_t endpoint, std::optional<Duration> round_trip) {
  Node& node = nodes_[endpoint];
  if (!round_trip.has_value()) {
    node = {};
    return;
  }
  node.is_probed = false;
  node.round_trips.push_back(*round_trip);
  if (node.round_trips.size() > kRoundTripsKept) node.round_trips.pop_front();
  node.shortest = std::ranges::min(node.round_trips);
}

std::optional<size_t> Distances::Nearest(const std::function<bool(size_t endpoint)>& is_usable) {
  const auto is_candidate = [&](size_t endpoint) {
    return !nodes_[endpoint].round_trips.empty() && is_usable(endpoint);
  };
  if (nearest_.has_value() && !is_candidate(*nearest_)) nearest_.reset();
  for (size_t endpoint = 0; endpoint < nodes_.size(); ++endpoint) {
    const bool is_nearer = !nearest_.has_value() || nodes_[endpoint].shortest < nodes_[*nearest_].shortest * 3 / 4;
    if (is_nearer && is_candidate(endpoint)) nearest_ = endpoint;
  }
  return nearest_;
}

}  // namespace decree::rpc
