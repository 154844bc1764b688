#include "rpc/service/forwarder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <glog/logging.h>

namespace decree::rpc {

using paxos::NodeId;

namespace {

uint64_t MicrosecondsUntil(Time then, Time now) {
  const auto left = std::chrono::duration_cast<std::chrono::microseconds>(then - now).count();
  return static_cast<uint64_t>(std::max<int64_t>(left, 1));
}

ForwardEnd EndOf(v1::ForwardAnswer& answer) {
  ForwardEnd end;
  if (answer.has_error()) {
    end.kind = ForwardEnd::Kind::kFailure;
    end.failure = Failure::FromRequestError(std::move(*answer.mutable_error()));
    return end;
  }
  end.result = std::move(*answer.mutable_result());
  return end;
}

}  // namespace

uint64_t Forwarder::Forward(NodeId node, std::shared_ptr<const std::string> command, Time answer_by, OnEnd done,
                            Kind kind, const Sender& sender) {
  CHECK(IsConnected(node)) << 'n' << node;
  Peer& peer = peers_[node];
  const uint64_t number = next_number_++;
  const size_t bytes = command->size();
  peer.writes.emplace(number, Write{.command = std::move(command),
                                    .bytes = bytes,
                                    .answer_by = answer_by,
                                    .done = std::move(done),
                                    .kind = kind,
                                    .sender = sender});
  peer.unsent.push_back(number);
  SendNext(node);
  return number;
}

void Forwarder::SendNext(NodeId node) {
  Peer& peer = peers_[node];
  const Time now = loop_.Now();
  while (!peer.unsent.empty() && peer.sent < kSentMax && (peer.sent == 0 || peer.sent_bytes < kSentBytesMax)) {
    const uint64_t number = peer.unsent.front();
    peer.unsent.pop_front();
    const auto found = peer.writes.find(number);
    if (found == peer.writes.end()) continue;  // It was withdrawn.
    Write& write = found->second;
    v1::ForwardedWrite wire;
    wire.set_number(number);
    wire.set_time_left_us(MicrosecondsUntil(write.answer_by, now));
    wire.set_client(write.sender.origin.client);
    wire.set_connection(write.sender.origin.connection);
    wire.set_may_be_shed(write.sender.may_be_shed);
    write.kind == Kind::kCommand ? wire.set_command(*write.command) : wire.set_member_change(*write.command);
    if (!transport_.Send(node, std::move(wire))) return peer.unsent.push_front(number);
    write.command.reset();
    write.was_sent = true;
    ++peer.sent;
    peer.sent_bytes += write.bytes;
  }
}

Forwarder::Write Forwarder::Take(Peer& peer, uint64_t number) {
  Write write = std::move(peer.writes.extract(number).mapped());
  if (write.was_sent) {
    --peer.sent;
    peer.sent_bytes -= write.bytes;
  }
  return write;
}

void Forwarder::OnAnswers(NodeId node, v1::ForwardAnswers& answers) {
  Peer& peer = peers_[node];
  for (v1::ForwardAnswer& answer : *answers.mutable_answers()) {
    const auto found = peer.writes.find(answer.number());
    // The peer's number may be wrong.
    if (found == peer.writes.end() || !found->second.was_sent) continue;
    const Write write = Take(peer, answer.number());
    if (write.done != nullptr) write.done(EndOf(answer));
  }
  SendNext(node);
}

void Forwarder::OnBroken(Peer& peer) {
  peer.unsent.clear();
  peer.sent = 0;
  peer.sent_bytes = 0;
  for (auto& [number, write] : std::exchange(peer.writes, {})) {
    if (write.done == nullptr) continue;
    ForwardEnd end;
    end.kind = write.was_sent ? ForwardEnd::Kind::kLost : ForwardEnd::Kind::kNotSent;
    write.done(std::move(end));
  }
}

bool Forwarder::Withdraw(uint64_t number) {
  for (auto& [id, peer] : peers_) {
    const auto found = peer.writes.find(number);
    if (found == peer.writes.end()) continue;
    if (!found->second.was_sent) {
      peer.writes.erase(found);
      return false;
    }
    found->second.done = nullptr;
    return true;
  }
  return false;
}

void Forwarder::GiveUpAllBut(NodeId node) {
  for (auto& [id, peer] : peers_) {
    if (id == node) continue;
    std::vector<uint64_t> numbers;
    for (const auto& [number, write] : peer.writes) {
      if (!write.was_sent || !write.sender.awaits_outcome || write.done == nullptr) numbers.push_back(number);
    }
    peer.unsent.clear();
    // A callback may withdraw other writes, so take all first.
    std::vector<Write> abandoned;
    for (const uint64_t number : numbers) abandoned.push_back(Take(peer, number));
    for (const Write& write : abandoned) {
      if (write.done != nullptr)
        write.done({.kind = write.was_sent ? ForwardEnd::Kind::kLost : ForwardEnd::Kind::kNotSent});
    }
  }
}

Forwarder::Room Forwarder::RoomAt(NodeId node) const {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return {};
  const Peer& peer = found->second;
  return {.writes = kSentMax - std::min(kSentMax, peer.writes.size()),
          .bytes = kSentBytesMax - std::min(kSentBytesMax, peer.sent_bytes)};
}

size_t Forwarder::outstanding() const {
  size_t count = 0;
  for (const auto& [id, peer] : peers_) count += peer.writes.size();
  return count;
}

}  // namespace decree::rpc
