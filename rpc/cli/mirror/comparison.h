#pragma once
// Compares etcd's keys at one revision with the target's. etcd's records go to a temporary file, so memory grows only
// by about 50 bytes per key, and a compaction of etcd cannot disturb the copy that follows.

#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "decree/client.h"
#include "rpc/cli/mirror/etcd_source.h"

namespace decree::rpc::cli {

// All keys if `prefix` is empty.
template <typename Request>
Request ForEtcdPrefix(const std::string& prefix, const std::string& prefix_end) {
  Request request;
  request.set_key(prefix.empty() ? std::string(1, '\0') : prefix);
  request.set_range_end(prefix_end.empty() ? std::string(1, '\0') : prefix_end);
  return request;
}

// Why Decree cannot store the key; empty if it can.
std::string LimitExceededBy(const etcdserverpb::KeyValue& kv);

class MirrorComparison {
 public:
  enum class Verdict : uint8_t { kSame, kMissing, kExtra, kDifferent, kOutOfOrder };
  struct Entry {
    uint64_t created = 0;         // in etcd; 0 for an extra key
    uint64_t created_target = 0;  // 0 for a missing key
    uint64_t offset = 0;
    uint32_t bytes = 0;
    Verdict verdict = Verdict::kSame;
  };

  // A `target_revision` of 0 is the newest. kFailedPrecondition lists the keys that exceed Decree's limits.
  static StatusOr<std::unique_ptr<MirrorComparison>> Run(EtcdSource& etcd, uint64_t etcd_revision, Client& client,
                                                         uint64_t target_revision, const std::string& prefix);

  // The keys that are not the same, in the order of their creation in etcd.
  const std::vector<Entry>& differences() const { return entries_; }
  uint64_t keys() const { return keys_; }
  StatusOr<etcdserverpb::KeyValue> Load(const Entry& entry) const;

 private:
  struct LeaseLoad {
    size_t keys = 0;
    size_t key_bytes = 0;
  };

  Status Scan(EtcdSource& etcd, uint64_t revision, const std::string& prefix, RangeReader& target);
  Status Add(const etcdserverpb::KeyValue& kv, uint64_t created_target, Verdict verdict);
  void CheckLimits(const etcdserverpb::KeyValue& kv);
  void KeepDifferences();

  std::unique_ptr<FILE, int (*)(FILE*)> file_{nullptr, std::fclose};
  uint64_t file_bytes_ = 0;
  std::vector<Entry> entries_;
  uint64_t keys_ = 0;
  std::map<uint64_t, LeaseLoad> leases_;
  uint64_t excesses_ = 0;
  std::string excess_list_;
};

}  // namespace decree::rpc::cli
