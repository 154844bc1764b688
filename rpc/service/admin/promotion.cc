#include "rpc/service/admin/promotion.h"

#include <optional>

namespace decree::rpc {
namespace {

constexpr Duration kAskEvery = Seconds(1);
constexpr Duration kAskPatience = Seconds(5);

}  // namespace

Promotion::Promotion(Scheduler& loop, const paxos::Replica& replica, const paxos::LogIdentity& identity,
                     MemberChanges& changes)
    : loop_(loop), replica_(replica), identity_(identity), changes_(changes), timer_(loop.timers(), [this] { Ask(); }) {
  if (identity_.joined.has_value()) timer_.Set(loop_.Now());
}

void Promotion::AskLater() { timer_.Set(loop_.Now() + kAskEvery); }

void Promotion::Ask() {
  const paxos::Member* const self = replica_.configuration().Find(identity_.node);
  // Where it has got to in the log it may not have joined yet.
  if (self == nullptr) return AskLater();
  if (self->voter) return;
  v1::ChangeMembersRequest request;
  if (identity_.replaces != paxos::kNoNode) {
    request.mutable_replace()->set_node(identity_.replaces.value());
    request.mutable_replace()->set_by(identity_.node.value());
  } else {
    request.mutable_promote()->set_node(identity_.node.value());
  }
  changes_.Start(request, kAskPatience, [this](const std::optional<Failure>& failure, const auto&) {
    if (failure.has_value()) why_ = failure->text;
    AskLater();
  });
}

std::vector<std::string> Promotion::Problems() const {
  if (!identity_.joined.has_value() || replica_.configuration().IsVoter(identity_.node)) return {};
  return {StrCat("n", identity_.node.value(), " has joined, but is not a voting member yet: ", why_)};
}

}  // namespace decree::rpc
