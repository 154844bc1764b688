#pragma once
// The store as it will be after the batch being built: a command sees the effects of earlier commands in the same
// batch.
//
// Everything written is folded into the running digest, so replicas with equal digests have made the same changes.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"

#include "kv/keys/changed_heads.h"
#include "kv/keys/key_record.h"
#include "kv/keys/keys.h"
#include "kv/keys/newest_records.h"
#include "kv/keys/stored_heads.h"
#include "kv/store/staged_writes.h"

namespace decree::kv {

class Overlay final : public WritableKeys {
 public:
  // `digest` covers everything written before. `writes` and `newest` must outlive the overlay.
  Overlay(StagedWrites& writes, NewestRecords& newest, uint64_t digest)
      : writes_(writes), newest_(newest), digest_(digest) {}

  // ---- Keys ----

  const std::optional<KeyCounters>& CountersOf(const std::string& key) override;
  const std::string& ValueOf(const std::string& key) override;
  void VisitRange(const KeyRange& range, const HeadVisitor& visit) override;
  void Change(const std::string& key, KeyRecord record) override;
  void DeleteVisited(const Head& head, Revision revision) override;
  // `observer` sees each change, with the lease that the key had before. It may write records, but not keys.
  using Observer = std::function<void(const std::string& key, uint64_t former_lease, const KeyRecord& record)>;
  void SetObserver(Observer observer) { observer_ = std::move(observer); }
  // Hands over what was read ahead from the store as it is now; null if nothing was.
  void SetAhead(std::shared_ptr<StoredHeads> ahead) { stored_heads_ = std::move(ahead); }

  // ---- Sessions (sessions.h) ----

  // Adds a block of answers (answer_block.h) that begins with this number.
  void PutAnswers(uint64_t session, uint64_t first_number, const std::string& block);
  // A block that must exist.
  std::string Answers(uint64_t session, uint64_t first_number) const;
  void RemoveAnswers(uint64_t session, uint64_t first_number);
  // Not digested, because replicas write these records at different times.
  void PutSession(uint64_t session, const std::string& bytes);
  void RemoveSession(uint64_t session);

  // ----

  // These write and digest a record of the store.
  void Put(const std::string& key, const std::string& value);
  void Remove(const std::string& key);
  // Folds a result into the digest without writing it.
  void Digest(std::string_view bytes);
  uint64_t digest() const { return digest_; }

  // Not digested, because replicas may apply different numbers of slots at a time.
  void PutMeta(Meta which, const std::string& bytes);
  size_t bytes() const { return bytes_; }
  // Ends the batch, and begins an empty one. Before that, the staged writes must not go to the store.
  void Flush();

 private:
  void PutUndigested(const std::string& key, const std::string& value);

  // A key's state in the batch, as read or changed.
  struct Seen {
    std::optional<KeyCounters> counters;
    std::optional<KeyRecord> record;  // may be missing if the value was not needed so far
    bool is_changed = false;
  };

  Seen& See(const std::string& key);
  ChangedHeads ReadStagedHeads() const;

  StagedWrites& writes_;
  NewestRecords& newest_;
  Observer observer_;
  size_t bytes_ = 0;
  uint64_t digest_;
  // Both are made when the batch's first range needs them.
  std::shared_ptr<StoredHeads> stored_heads_;
  std::optional<ChangedHeads> staged_heads_;
  std::vector<std::string> changed_since_;  // what `staged_heads_` lacks; most batches have no further range
  absl::node_hash_map<std::string, Seen> keys_;
};

}  // namespace decree::kv
