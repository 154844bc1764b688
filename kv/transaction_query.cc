#include "kv/transaction_query.h"

#include <optional>
#include <string>

#include <glog/logging.h>

#include "absl/container/node_hash_map.h"

#include "kv/keys/stored_heads.h"
#include "kv/operations/key_operations.h"
#include "kv/operations/transaction.h"

namespace decree::kv {
namespace {

class ViewKeys final : public Keys {
 public:
  explicit ViewKeys(const View& view) : view_(view), heads_(view.snapshot()) {}

  const std::optional<KeyCounters>& CountersOf(const std::string& key) override {
    const auto [found, is_new] = counters_.try_emplace(key);
    if (is_new) found->second = view_.CountersOf(key);
    return found->second;
  }
  const std::string& ValueOf(const std::string& key) override { return value_ = view_.Get(key).value().value; }
  void VisitRange(const KeyRange& range, const HeadVisitor& visit) override { heads_.VisitRange(range, visit); }

 private:
  const View& view_;
  StoredHeads heads_;
  absl::node_hash_map<std::string, std::optional<KeyCounters>> counters_;
  std::string value_;
};

}  // namespace

v1::CommandResult ReadTransaction(const View& view, v1::Command command) {
  ViewKeys keys(view);
  v1::CommandResult result;
  if (PassesGuard(command, keys, result)) {
    LeaseQuota no_leases;
    Transaction(*command.mutable_txn(), keys, no_leases, view.state().revision + 1, result).Run();
  }
  CHECK(!result.changed()) << "a transaction that writes was taken for a read";
  result.set_revision(view.state().revision);
  result.set_store_epoch(view.state().epoch);
  return result;
}

}  // namespace decree::kv
