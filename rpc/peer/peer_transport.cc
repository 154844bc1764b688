#include "rpc/peer/peer_transport.h"

#include <algorithm>
#include <utility>
#include <variant>

#include <glog/logging.h>

#include "rpc/peer/codec.h"
#include "rpc/peer/peer_frame.h"

namespace decree::rpc {
namespace {

bool AreSame(const paxos::Accept& a, const paxos::Accept& b) {
  return a.ballot == b.ballot && a.chosen_index == b.chosen_index && a.asked == b.asked && a.inquiry == b.inquiry &&
         std::equal(a.entries.begin(), a.entries.end(), b.entries.begin(), b.entries.end(),
                    [](const paxos::SlotEntry& x, const paxos::SlotEntry& y) {
                      return x.slot == y.slot && x.entry == y.entry;
                    });
}

}  // namespace

PeerTransport::PeerTransport(EventLoop& loop, const PeerIdentity& own, const PeerLinkOptions& options)
    : options_(options),
      control_(loop, own, v1::STREAM_KIND_CONTROL, options),
      bulk_(loop, own, v1::STREAM_KIND_BULK, options) {}

void PeerTransport::Follow(const PeerPlaces& places, const paxos::Replica& replica) {
  control_.Follow(places, replica);
  bulk_.Follow(places, replica);
  members_.clear();
  for (const auto& [id, place] : places) {
    if (place.is_member) members_.push_back(id);
  }
}

void PeerTransport::Send(paxos::Envelope envelope) {
  PeerLink* const found = (paxos::IsBulk(envelope.message) ? bulk_ : control_).Find(envelope.to);
  if (found == nullptr) return;
  PeerLink& link = *found;
  auto* const accept = std::get_if<paxos::Accept>(&envelope.message);
  if (accept != nullptr && accept->entries.size() > 1 &&
      paxos::MessageBytes(envelope.message) > options_.frame_bytes_max) {
    return SendInParts(std::move(envelope), link);
  }
  Hand(link, Serialise(envelope), envelope);
}

void PeerTransport::Hand(PeerLink& link, const grpc::Slice& element, const paxos::Envelope& envelope) {
  if (link.Send(element)) return;
  VLOG(2) << "dropped: " << envelope << " reason=\"" << (link.is_open() ? "too much waits to be sent" : "no stream")
          << '"';
}

void PeerTransport::SendInParts(paxos::Envelope envelope, PeerLink& link) {
  // Repeating the message whole might exceed the peer's limit again each time.
  for (paxos::Accept& part : paxos::SplitByEntry(std::move(std::get<paxos::Accept>(envelope.message)))) {
    envelope.message = std::move(part);
    Hand(link, EncodeElement(ToWire(envelope)), envelope);
  }
}

grpc::Slice PeerTransport::Serialise(const paxos::Envelope& envelope) {
  const auto* const accept = std::get_if<paxos::Accept>(&envelope.message);
  if (accept == nullptr) return EncodeElement(ToWire(envelope));
  const bool is_same = last_accept_.has_value() && last_accept_->envelope.to_life == envelope.to_life &&
                       AreSame(std::get<paxos::Accept>(last_accept_->envelope.message), *accept);
  if (!is_same) last_accept_ = {.envelope = envelope, .element = EncodeElement(ToWire(envelope))};
  return last_accept_->element;
}

void PeerTransport::Close() {
  control_.Close();
  bulk_.Close();
}

uint32_t PeerTransport::connected() const {
  return static_cast<uint32_t>(std::count_if(members_.begin(), members_.end(), [this](paxos::NodeId id) {
    return control_.Find(id)->is_open() && bulk_.Find(id)->is_open();
  }));
}

std::optional<paxos::Rejection> PeerTransport::Refusal() const {
  for (const paxos::NodeId id : members_) {
    if (control_.Find(id)->refusal().has_value()) return control_.Find(id)->refusal();
  }
  return {};
}

std::vector<std::pair<paxos::NodeId, std::string>> PeerTransport::Problems() const {
  std::vector<std::pair<paxos::NodeId, std::string>> problems;
  for (const paxos::NodeId id : members_) {
    std::string problem = control_.Find(id)->Problem();
    if (problem.empty()) problem = bulk_.Find(id)->Problem();
    if (!problem.empty()) problems.emplace_back(id, std::move(problem));
  }
  return problems;
}

}  // namespace decree::rpc
