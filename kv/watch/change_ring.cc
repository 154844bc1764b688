#include "kv/watch/change_ring.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

namespace decree::kv {

ChangePtr DecodeRecordedChange(std::string_view bytes) {
  StatusOr<KeyChange> change = DecodeKeyChange(bytes);
  CHECK(change.ok()) << change.status();
  return std::make_shared<const RecordedChange>(RecordedChange{std::string(change->key), std::move(change->record)});
}

void ChangeRing::Add(const std::string& key, const KeyRecord& record) {
  bytes_ += changes_.emplace_back(std::make_shared<const RecordedChange>(RecordedChange{key, record}))->bytes();
  for (; bytes_ > bytes_max_; changes_.pop_front()) {
    bytes_ -= changes_.front()->bytes();
    first_ = changes_.front()->revision();
    ++first_.sub;
  }
}

std::deque<ChangePtr>::const_iterator ChangeRing::From(Revision from) const {
  return std::partition_point(changes_.begin(), changes_.end(),
                              [from](const ChangePtr& change) { return change->revision() < from; });
}

ChangePtr ChangeRing::Find(Revision revision) const {
  const auto found = From(revision);
  return found != end() && (*found)->revision() == revision ? *found : nullptr;
}

}  // namespace decree::kv
