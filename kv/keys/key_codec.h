#pragma once
// Encodes the keys of the store; kv/README.md has the table.
//
// Every key begins with the number of its replicated log, 0 today. Clients' keys are arbitrary bytes. Where something
// follows them they are escaped, so that the bytes sort by (key, what follows).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace decree::kv {

// What a record of the store is, as its key tells.
enum class Kind : char {
  kAnswers = 'a',
  kChange = 'r',
  kHead = 'h',
  kLease = 'l',
  kLeasedKey = 'k',
  kMeta = 'm',
  kRemoved = 'g',
  kSession = 's',
  kSignpost = 'v',
};
// Nothing if no function below makes such a key.
std::optional<Kind> KindOf(std::string_view store_key);

// A store revision and the position of a change within it.
struct Revision {
  // Sorts behind all changes of a revision.
  static constexpr uint32_t kLastSub = UINT32_MAX;

  uint64_t main = 0;
  uint32_t sub = 0;

  friend auto operator<=>(const Revision&, const Revision&) = default;
};

// The key of a client key's head, which has the counters of its newest record. The second function gives the end of all
// heads.
std::string HeadKey(std::string_view key);
std::string HeadsEnd();
// The client's key inside a key made by `HeadKey`, as a view of it.
std::string_view KeyOfHead(std::string_view head_key);
// The key of the change that a revision has made. Changes sort by revision.
std::string ChangeKey(Revision revision);
// The key of a signpost, which points to the change that this revision made in the chain of the client key's changes.
// Older ones sort first.
std::string SignpostKey(std::string_view key, Revision revision);
// The end of this key's signposts, and the end of all signposts.
std::string SignpostsEnd(std::string_view key);
std::string SignpostsEnd();
// The client's key and the revision of a key made by SignpostKey.
std::string KeyOfSignpost(std::string_view signpost_key);
Revision RevisionOfSignpost(std::string_view signpost_key);

// The key of a session's record, and the end of all sessions.
std::string SessionKey(uint64_t session);
std::string SessionsEnd();
// The session of a key made by SessionKey.
uint64_t SessionOf(std::string_view session_key);

// The key of the block of a session's answers that begins with this number, and the end of all blocks.
std::string AnswersKey(uint64_t session, uint64_t first_number);
std::string AnswersEnd();
// The number and the session in a key made by `AnswersKey`.
uint64_t FirstNumberOf(std::string_view answers_key);
uint64_t SessionOfAnswers(std::string_view answers_key);

// The key of the count of changes that were removed from a part of the history, and the end of all such counts.
std::string RemovedKey(uint64_t part);
std::string RemovedEnd();
// The part of a key made by `RemovedKey`.
uint64_t PartOfRemoved(std::string_view removed_key);

// The key of a lease's record, the end of all such records, and the id in such a key.
std::string LeaseKey(uint64_t lease);
std::string LeasesEnd();
uint64_t LeaseOf(std::string_view lease_key);
// The key of the empty record that attaches a client's key to a lease, and the end of all such records.
std::string LeasedKey(uint64_t lease, std::string_view key);
std::string LeasedKeysEnd();

// Records that exist only once.
enum class Meta : char {
  kAuth = 'a',
  kCompaction = 'd',
  kConfiguration = 'c',
  kOwner = 'o',
  kRevisionJumps = 'j',
  kRevisionTimes = 't',
  kSessionLimits = 'l',
  kState = 's',
  kTombstonesKept = 'w',
};
std::string MetaKey(Meta which);

}  // namespace decree::kv
