#pragma once
// Writes to the mirror's target in a fixed order, with many transactions under way.
//
// Each transaction requires the value of a marker key that the one before it wrote. So none overtakes another, and a
// second mirror stops the first by replacing the marker. All other commands are fenced, so that none takes effect after
// the cut-over has deleted the marker.
//
// Not thread-safe. kAborted asks for a new comparison of both sides, and kAlreadyExists means that another mirror has
// taken over. After any error, call `Claim` before writing again.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/status.h"

namespace decree::rpc::cli {

inline constexpr char kMirrorKey[] = "decree-mirror";

struct MirrorMarker {
  // The run that a failed `--finish` leaves, so that the mirror which it has displaced resumes.
  static constexpr uint64_t kVacant = 1;
  // The runs of `--finish` are above this.
  static constexpr uint64_t kFollowingMax = uint64_t{1} << 53;

  std::string source;    // etcd's cluster id, and the prefix
  uint64_t run = 0;      // random; 0 after another client's write was noticed
  uint64_t step = 0;     // counts the transactions of the run
  uint64_t applied = 0;  // the revision of etcd that the target equals; 0 if there is none

  std::string Encode() const;
  // Empty for anything else.
  static MirrorMarker Decode(const std::string& text);
};

class MirrorTarget {
 public:
  // `client` must have sessions, and outlive this object.
  MirrorTarget(Client& client, std::string source, bool discards_writes, bool finishes);

  // Takes over a target that is empty or was written only by mirrors of the same source. A new target's revision is
  // first raised far above `etcd_revision`.
  Status Claim(uint64_t etcd_revision);
  // Starts the operations, as one transaction if they fit.
  Status Write(std::vector<v1::TxnOperation> operations, uint64_t applied);
  // Waits for all writes, and checks that nothing else has changed the target.
  Status Flush();
  // Deletes the marker.
  Status Release();
  // Lets a displaced mirror resume. Returns false if this one has never claimed the target.
  bool Vacate();
  // Call it right before a command that is no transaction. Checks the marker, and returns a guard on it, unless the
  // cluster's feature level allows none on jumps, compactions and changes of users.
  StatusOr<std::optional<v1::Guard>> Fence();
  // Holds until the marker is deleted. Commands on leases take it at every feature level.
  const v1::Guard& guard() const { return guard_; }

 private:
  struct Pending {
    v1::TxnRequest request;
    Future<v1::TxnResponse> response;
  };

  Status CheckUnused(const v1::GetResponse& marker);
  // Returns the revision from which on any written key is another client's.
  StatusOr<uint64_t> ReplaceMarker(const v1::GetResponse& marker);
  // Fails if a key was written from `first` to `last`, and notes that in the marker.
  Status CheckNoWrites(uint64_t first, uint64_t last);
  Status RaiseRevision(uint64_t etcd_revision);
  Status Start(v1::TxnRequest request, uint64_t applied);
  Status SettleOldest();
  // Moves on to a revision whose changes are not this mirror's.
  Status NoteForeignRevisions(uint64_t last);
  // One key that was written in these revisions, or else an empty one. 0 leaves `last` open.
  StatusOr<std::string> FindWrittenKey(uint64_t first, uint64_t last);

  Client& client_;
  bool discards_writes_;
  MirrorMarker marker_;
  bool has_claimed_ = false;
  v1::Guard guard_;
  bool guards_everything_ = false;
  uint64_t revision_ = 0;  // of the last settled write
  std::deque<Pending> pending_;
  size_t pending_bytes_ = 0;
};

}  // namespace decree::rpc::cli
