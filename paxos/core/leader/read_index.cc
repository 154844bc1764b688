#include "paxos/core/leader/read_index.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::paxos {

void UnconfirmedReads::Add(Reader reader, Slot index, uint64_t probe) {
  CHECK_GE(probe, last_probe());
  waiting_.push_back({.reader = reader, .index = index, .probe = probe});
}

std::vector<UnconfirmedReads::Confirmed> UnconfirmedReads::Take(uint64_t confirmed_probe) {
  std::vector<Confirmed> confirmed;
  while (!waiting_.empty() && waiting_.front().probe <= confirmed_probe) {
    confirmed.push_back({.reader = waiting_.front().reader, .index = waiting_.front().index});
    waiting_.pop_front();
  }
  return confirmed;
}

std::vector<Reader> UnconfirmedReads::TakeAll() {
  std::vector<Reader> readers;
  for (const Waiting& waiting : waiting_) readers.push_back(waiting.reader);
  waiting_.clear();
  return readers;
}

void AskedReads::Add(Asked read) {
  next_.push_back(read);
  ++size_;
}

Time AskedReads::NextRoundAt() const {
  // More would shorten the wait by little.
  constexpr int kPerRoundTrip = 8;
  if (next_.empty() || rounds_.size() == kRoundsMax) return kTimeNever;
  if (rounds_.empty()) return Time::min();
  return rounds_.rbegin()->second.asked_at + std::max(gap_min_, last_took_ / kPerRoundTrip);
}

std::optional<ReadIndexRequest> AskedReads::BeginRound(Time now) {
  if (now < NextRoundAt()) return std::nullopt;
  if (!rounds_.empty()) RARE_CASE("a read index was asked for while others were on their way");
  const ReadIndexRequest request{.request = ++last_request_, .proof = std::ranges::max(next_, {}, &Asked::proof).proof};
  rounds_.emplace(request.request, Round{.asked_at = now, .reads = std::exchange(next_, {})});
  return request;
}

std::optional<AskedReads::Round> AskedReads::EndRound(const ReadIndexAnswer& answer, Time now) {
  auto ended = rounds_.extract(answer.request);
  if (ended.empty()) {
    RARE_CASE("a read index arrived for an earlier round");
    return std::nullopt;
  }
  last_took_ = now - ended.mapped().asked_at;
  size_ -= ended.mapped().reads.size();
  return std::move(ended.mapped());
}

std::vector<AskedReads::Asked> AskedReads::TakeAll() {
  std::vector<Asked> reads;
  for (const auto& [request, round] : rounds_) reads.insert(reads.end(), round.reads.begin(), round.reads.end());
  reads.insert(reads.end(), next_.begin(), next_.end());
  rounds_.clear();
  next_.clear();
  size_ = 0;
  return reads;
}

std::optional<Time> AskedReads::asked_at() const {
  return rounds_.empty() ? std::nullopt : std::optional(rounds_.begin()->second.asked_at);
}

}  // namespace decree::paxos
