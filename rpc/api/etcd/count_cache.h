#pragma once
// Remembers how many keys recent ranges had. etcd reports the count of the whole remaining range with every page, so
// without this a paged list would take quadratic time.
//
// Not thread-safe.

#include <cstdint>
#include <deque>
#include <string>

namespace decree::rpc::etcd {

class CountCache {
 public:
  struct Entry {
    uint64_t revision = 0;
    std::string first;
    std::string end;
    uint64_t count = 0;
  };

  void Add(Entry entry) {
    constexpr size_t kEntriesMax = 256;
    if (entries_.size() == kEntriesMax) entries_.pop_front();
    entries_.push_back(std::move(entry));
  }

  // The entry with this revision and end that starts nearest to `first`, and not after it; null if there is none.
  const Entry* FindNearest(uint64_t revision, const std::string& first, const std::string& end) const {
    const Entry* nearest = nullptr;
    for (const Entry& entry : entries_) {
      if (entry.revision != revision || entry.end != end || entry.first > first) continue;
      if (nearest == nullptr || entry.first > nearest->first) nearest = &entry;
    }
    return nearest;
  }

 private:
  std::deque<Entry> entries_;
};

}  // namespace decree::rpc::etcd
