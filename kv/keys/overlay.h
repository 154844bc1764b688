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

#include "kv/keys/head_cursor.h"
#include "kv/keys/key_record.h"
#include "kv/keys/newest_records.h"
#include "kv/store/staged_writes.h"

namespace decree::kv {

class Overlay {
 public:
  // `digest` covers everything written before. `writes` and `newest` must outlive the overlay.
  Overlay(StagedWrites& writes, NewestRecords& newest, uint64_t digest)
      : writes_(writes), newest_(newest), digest_(digest) {}

  // The counters of the key's current record; nothing if there is no such key. Valid until the key is changed.
  const std::optional<KeyCounters>& CountersOf(const std::string& key);
  // The key's current record with its value; nothing if there is no such key. Valid until the key is changed.
  const std::optional<KeyRecord>& RecordOf(const std::string& key);
  // Adds a change of the key, and links it to the previous one. A change that is `deleted` removes the key.
  void Change(const std::string& key, KeyRecord record);

  // ---- Ranges ----

  // Visits the keys of the range in order, those of the store merged with what is staged, until `visit` returns
  // false.
  void VisitRange(const KeyRange& range, const std::function<bool(Head)>& visit) const;
  // Deletes a key that was just visited, without looking it up again.
  void DeleteVisited(const Head& head, Revision revision);
  // Hands over what was read ahead from the store as it is now.
  using RangesAhead = std::vector<std::shared_ptr<const HeadsAhead>>;
  void SetAhead(RangesAhead ahead) { ahead_ = std::move(ahead); }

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

  // Folds a result into the digest without writing it.
  void Digest(std::string_view bytes);
  uint64_t digest() const { return digest_; }

  // Not digested, because replicas may apply different numbers of slots at a time.
  void PutMeta(Meta which, const std::string& bytes);
  size_t bytes() const { return bytes_; }
  // Ends the batch, and begins an empty one. Before that, the staged writes must not go to the store.
  void Flush();

 private:
  void Put(const std::string& key, const std::string& value);
  void PutUndigested(const std::string& key, const std::string& value);
  void Remove(const std::string& key);

  // A key's state in the batch, as read or changed.
  struct Seen {
    std::optional<KeyCounters> counters;
    std::optional<KeyRecord> record;  // may be missing if the value was not needed so far
    bool is_changed = false;
  };

  Seen& See(const std::string& key);

  StagedWrites& writes_;
  NewestRecords& newest_;
  size_t bytes_ = 0;
  uint64_t digest_;
  RangesAhead ahead_;
  absl::node_hash_map<std::string, Seen> keys_;
};

}  // namespace decree::kv
