#pragma once
// The durable memory of one node: an append-only log of records in segment files, the promise file,
// and the identity of the directory they are in. The rules are in paxos/README.md, "Durability".
//
// Passive and synchronous, for one thread. A write that finds no room can be tried again. Any other write or sync that
// fails ends the process (end_process.h): the kernel may have dropped the pages, so nothing that follows could be
// trusted. What is wrong with the files found at start is returned as an error that names file, offset and remedy.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "paxos/base/progress.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/protocol/record.h"
#include "paxos/core/protocol/types.h"
#include "paxos/fs/file_check.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/files/identity.h"
#include "paxos/log/files/members_file.h"

namespace decree::paxos {

struct LogOptions {
  // A group that is larger gets a segment of its own size.
  uint64_t segment_bytes = 16 << 20;
  // By how much more than a group needs a segment's file grows, within `segment_bytes`.
  uint64_t zero_ahead_bytes = 256 << 10;
  // So much is kept of the newest records when the log is trimmed, for peers that were away for a little while.
  uint64_t tail_bytes = 64 << 20;
  // How much may be kept for peers that lack more.
  uint64_t keep_bytes_max = uint64_t{2} << 30;
};

// What Open found, and DropUpTo has left of it.
struct RecoveredLog {
  Ballot promised;
  // The highest slot that a ChosenIndexRecord names; kNoSlot if none.
  Slot chosen_index;
  // Slots up to here were trimmed away; kNoSlot if none were.
  Slot trim_point;
  // The last slot of which the log has a record, or had one before it was trimmed; kNoSlot if there is none.
  Slot last_slot;
  // The incarnations of the first members; empty before they have met.
  Roster roster;
  // A torn last write was cut off.
  bool torn_tail = false;
  // How many processes have opened the directory, this one included; 0: not counted.
  uint64_t starts = 0;
  NotesRecord notes;
  std::optional<KnownMembers> members = {};  // as last given to KeepMembers
};

class SegmentLog {
 public:
  // Makes a fresh directory at `path`, durable on return. It must be absent, or hold nothing but what
  // an earlier Format that was cut short has left.
  static Status Format(FileSystem& files, const std::string& path, const LogIdentity& identity);
  // Reads who owns a directory without locking it. kNotFound: it is not formatted.
  static StatusOr<LogIdentity> ReadIdentity(FileSystem& files, const std::string& path);

  // Locks and recovers the directory. The caller compares `identity()` with what it expects.
  static StatusOr<std::unique_ptr<SegmentLog>> Open(FileSystem& files, const std::string& path,
                                                    const LogOptions& options, const OnProgress& on_progress = {});
  virtual ~SegmentLog() = default;

  virtual const LogIdentity& identity() const = 0;
  virtual const RecoveredLog& recovered() const = 0;

  // Writes all batches as one group and syncs it; on return they are durable. RosterRecords,
  // PromisedRecords and NotesRecords go to files of their own, before the group is written. False: the disk is full,
  // and none of them counts; they must come again, first of all, with the next call.
  [[nodiscard]] virtual bool Append(std::span<const RecordBatch> batches) = 0;

  // The ballot in the promise file. After an Append that found the disk full, it covers the ballots of those batches
  // too, because the file is overwritten in place.
  virtual Ballot durable_promise() const = 0;
  // Saves a copy of the configuration (members_file.h), unless the disk is full.
  virtual void KeepMembers(const KnownMembers& members) = 0;

  // The newest durable one; whatever becomes of the process, the next one finds it, or a higher one.
  virtual Group last_group() const = 0;

  // The newest record of each slot in [first, last], in slot order, until `bytes_max` is reached (at
  // least one, if there is any). A missing slot is left out. `Vote::chosen` is set for ChosenRecords;
  // an AcceptedRecord at or below a chosen index is chosen too, which only the caller knows.
  virtual StatusOr<std::vector<Vote>> Read(Slot first, Slot last, size_t bytes_max) = 0;

  // The lowest slot of those that end with `last`, without a gap, and take no more than `bytes_max` on disk;
  // last.Next() if there is none.
  virtual Slot TailStart(Slot last, size_t bytes_max) const = 0;

  // Call it when nothing is waiting: it syncs the durable watermark, which takes milliseconds.
  virtual void OnIdle() = 0;
  virtual bool HasIdleWork() const = 0;
  // Work on the log's files for which nobody should wait, or null if there is none: to be run once, on any thread,
  // while the file system is there. `may_grow`: whether a file may be made ahead of its use.
  virtual std::function<void()> TakeBackgroundWork(bool may_grow) = 0;
  // One for each segment but the last.
  virtual std::vector<FileCheck> FileChecks() const = 0;
  // Removes the oldest segments that nobody needs, as far as the tail stays: the state machine holds the effects of all
  // slots up to `durable` durably (rule 11), and nobody else will ask for one up to `held`. More is kept for others
  // only while there is room. Returns the trim point: slots up to it are no longer in the log.
  virtual Slot Trim(Slot durable, Slot held) = 0;
  // Whether Trim would remove any.
  virtual bool HasToTrim(Slot durable, Slot held) const = 0;
  // The state machine has been given the effects of all slots up to this one, durably: nothing up to there counts any
  // more, and nothing that is missing there either. False: the disk has no room to note that, and only this process
  // knows it. To be called again by the next one, and before the state is given up, for nothing else would tell.
  virtual bool DropUpTo(Slot slot) = 0;
  // What the records take on disk. The zeros for those to come are not counted.
  virtual uint64_t SizeBytes() const = 0;
};

}  // namespace decree::paxos
