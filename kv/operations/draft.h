#pragma once
// The keys as they will be if a transaction goes through. Its changes stay here until it is known not to be refused.

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kv/keys/changed_heads.h"
#include "kv/keys/keys.h"
#include "kv/operations/budget.h"

namespace decree::kv {

// A key is changed at most once, and its value is not asked for afterwards.
class Draft final : public WritableKeys {
 public:
  struct KeyChange {
    std::string key;
    std::optional<KeyCounters> before;
    KeyRecord record;
  };

  // Both must outlive the draft, and `before` must not change meanwhile.
  Draft(Keys& before, Budget& budget) : before_(before), budget_(budget) {}

  const std::optional<KeyCounters>& CountersOf(const std::string& key) override;
  const std::string& ValueOf(const std::string& key) override;
  // Charges each key, and stops where the budget is exceeded.
  void VisitRange(const KeyRange& range, const HeadVisitor& visit) override;
  void Change(const std::string& key, KeyRecord record) override;
  void DeleteVisited(const Head& head, Revision revision) override;

  // In the order of their sub-revisions.
  std::span<const KeyChange> changes() const { return changes_; }
  // Makes the changes, and is of no use afterwards. `keys` must be as they were before.
  void Commit(WritableKeys& keys);

 private:
  void Add(KeyChange change);

  Keys& before_;
  Budget& budget_;
  ChangedHeads heads_;
  std::vector<KeyChange> changes_;
};

}  // namespace decree::kv
