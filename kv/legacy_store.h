#pragma once
// Reads a store of version 0.1.0 (state format 4), to check the store that replaces it.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "kv/store/store.h"
#include "kv/view.h"
#include "paxos/base/ids.h"
#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"

namespace decree::kv {

class LegacyStore {
 public:
  // `files` must outlive the result. Fails if the store is damaged, has another format, or has another owner.
  static StatusOr<LegacyStore> Open(paxos::FileSystem& files, const std::string& path, const std::string& owner);

  paxos::Slot applied() const { return applied_; }
  uint64_t SizeBytes() const { return store_->SizeBytes(); }
  // kDataLoss, naming the first revision that differs, unless `view` has exactly the changes of this store.
  Status CheckEquals(const View& view) const;

 private:
  explicit LegacyStore(std::shared_ptr<Store> store) : store_(std::move(store)) {}

  std::shared_ptr<Store> store_;
  paxos::Slot applied_;
  uint64_t revision_ = 1;
};

}  // namespace decree::kv
