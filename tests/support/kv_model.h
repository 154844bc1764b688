#pragma once
// What kv.proto promises about keys, written down a second time as plainly as possible: no store, no batches, no pages,
// and no code shared with the state machine, which is held against it. A difference stops the program.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "decree/v1/coordination.pb.h"
#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/view.h"

namespace decree::check {

template <typename Range>
bool IsIn(const Range& range, const std::string& key) {
  return key.starts_with(range.prefix()) && key >= range.first() && (range.end().empty() || key < range.end());
}
void ExpectSame(const google::protobuf::Message& found, const google::protobuf::Message& expected,
                const google::protobuf::Message& asked);

std::optional<int64_t> NumberIn(const std::string& value);

class KvModel {
 public:
  // Follows the next command of the log, to which the state machine has answered `result`. It believes what sessions
  // refuse, but carries out none of their requests twice.
  void Follow(std::string_view command, const v1::CommandResult& result);
  // Reads all pages of a range from a view of a state that was followed, and compares them.
  void ExpectRange(const kv::View& view, v1::RangeRequest request) const;
  // The same for a key's history, for a transaction that only reads, and for the records that a result tells.
  void ExpectHistory(const kv::View& view, v1::HistoryRequest request) const;
  void ExpectRead(const kv::View& view, const v1::Command& command) const;
  void ExpectRecords(const kv::View& view, const v1::CommandResult& result) const;

  // Call it before the commands of each slot.
  void AdvanceTo(paxos::LogTime time) { now_ns_ = std::max(now_ns_, time.value()); }
  size_t lease_count() const { return leases_.size(); }
  // The leases that have expired, in that order.
  const std::vector<uint64_t>& expired() const { return expired_; }
  // The events with their previous records that a watch of the prefix has in these revisions, inclusive.
  std::vector<v1::WatchEvent> EventsIn(const std::string& prefix, uint64_t first, uint64_t last) const;
  // The key under the prefix with the lowest create revision.
  v1::KeyValue HolderAt(const std::string& prefix, uint64_t revision) const;

  uint64_t revision() const { return revision_; }
  // What the key holds now. If there is no such key, all its numbers are 0.
  v1::KeyValue Get(const std::string& key) const { return GetAt(key, revision_ + 1); }

 private:
  class Transaction;

  v1::KeyValue GetAt(const std::string& key, uint64_t revision) const;
  uint32_t SubRevisionOf(const v1::KeyValue& kv) const;
  template <typename Range>
  std::vector<v1::KeyValue> List(const Range& range, uint64_t revision) const {
    std::vector<v1::KeyValue> kvs;
    for (const auto& [key, changes] : keys_) {
      if (!IsIn(range, key)) continue;
      if (v1::KeyValue kv = GetAt(key, revision); kv.version() > 0) kvs.push_back(std::move(kv));
    }
    return kvs;
  }
  std::vector<v1::KeyValue> Select(const v1::RangeRequest& request) const;

  // The refusal, if the guard fails.
  std::optional<v1::CommandResult> Guard(const v1::Command& command, uint64_t revision) const;
  // These write at the revision after `revision_`.
  v1::CommandResult Execute(const v1::Command& command);
  v1::CommandResult Transact(const v1::Command& command);
  v1::CommandResult Write(const v1::Command& command);
  v1::CommandResult DeleteRange(const v1::DeleteRangeOperation& del);
  v1::CommandResult Count(const v1::CounterOperation& counter);
  v1::CommandResult Append(const v1::AppendOperation& append);
  v1::CommandResult Look(const std::string& key, bool tells) const;
  v1::CommandResult Put(const v1::PutOperation& put);
  v1::CommandResult Set(const std::string& key, const std::string& value, bool tells,
                        std::optional<uint64_t> lease = {});
  // This one raises `revision_` by itself. `granted` is the id that the state machine has chosen.
  v1::CommandResult ExecuteOnLeases(const v1::Command& command, uint64_t granted);
  void Revoke(uint64_t lease, v1::CommandResult& result);
  bool IsAlive(uint64_t lease) const;
  v1::CommandResult Delete(const std::string& key, bool tells);
  void Change(const std::string& key, v1::KeyValue kv);

  uint64_t revision_ = 1;
  struct Term {
    uint64_t ttl_ms = 0;
    uint64_t renewed_ns = 0;
  };
  uint64_t now_ns_ = 0;
  std::map<uint64_t, Term> leases_;
  std::vector<uint64_t> expired_;
  std::map<uint64_t, std::vector<v1::KeyValue>> changes_;               // by revision and sub-revision
  std::map<std::string, std::map<uint64_t, v1::KeyValue>> keys_;        // by key and revision
  std::map<uint64_t, std::vector<v1::KeyValue>> deleted_;               // by ranges, by revision
  std::map<std::pair<uint64_t, uint64_t>, v1::CommandResult> answers_;  // by session and number
};

}  // namespace decree::check
