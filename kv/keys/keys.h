#pragma once
// The keys of some state, as operations see them. That may be the batch being applied (overlay.h), a transaction's
// draft, or a view.

#include <functional>
#include <optional>
#include <string>

#include "kv/key_range.h"
#include "kv/keys/key_record.h"

namespace decree::kv {

struct Head {
  std::string key;
  KeyCounters counters;
};

// Returns false to stop. It may read keys, but not change any.
using HeadVisitor = std::function<bool(const std::string& key, const KeyCounters& counters)>;

class Keys {
 public:
  virtual ~Keys() = default;

  // The counters of the key's current record; nothing if there is no such key. Valid until the key is changed.
  virtual const std::optional<KeyCounters>& CountersOf(const std::string& key) = 0;
  // The value of a key that exists. Valid until the next call.
  virtual const std::string& ValueOf(const std::string& key) = 0;
  // Visits the keys of the range in order.
  virtual void VisitRange(const KeyRange& range, const HeadVisitor& visit) = 0;
};

class WritableKeys : public Keys {
 public:
  // Adds a change of the key, and links it to the previous one. A change that is `deleted` removes the key.
  virtual void Change(const std::string& key, KeyRecord record) = 0;
  // Deletes a key whose counters are known, without looking it up again.
  virtual void DeleteVisited(const Head& head, Revision revision) = 0;
};

}  // namespace decree::kv
