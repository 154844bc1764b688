#include "paxos/log/segment_log.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/end_process.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "paxos/log/files/block.h"
#include "paxos/log/files/notes_file.h"
#include "paxos/log/files/promise_file.h"
#include "paxos/log/files/roster_file.h"
#include "paxos/log/files/trim_file.h"
#include "paxos/log/files/watermark_file.h"
#include "paxos/log/log_directory.h"
#include "paxos/log/segments/segment.h"
#include "paxos/log/segments/segment_index.h"
#include "paxos/log/segments/segment_scan.h"
#include "paxos/log/segments/segment_set.h"
#include "paxos/log/segments/slot_index.h"
#include "paxos/log/segments/spare_segment.h"

namespace decree::paxos {
namespace {

constexpr int kFullEverySeconds = 10;

// A write or sync that fails leaves the log in a state that nobody knows.
void Require(const Status& status) {
  if (status.ok()) return;
  EndProcess(StrCat("the log cannot be written: ", std::string(status.message()),
                    ". The node exits; repair the disk, then restart it"));
}

// Whether there was room. Any other error ends the process.
bool HasRoom(const Status& written) {
  if (!absl::IsResourceExhausted(written)) Require(written);
  if (written.ok()) return true;
  RARE_CASE("a write of the log found no room");
  LOG_EVERY_T(ERROR, kFullEverySeconds) << "the disk is full; writes to the log wait for free space: " << written;
  return false;
}

class FileSegmentLog final : public SegmentLog {
 public:
  FileSegmentLog(FileSystem& files, const std::string& path, const LogOptions& options, std::unique_ptr<FileLock> lock,
                 LogIdentity identity, PromiseFile promise, WatermarkFile watermark, NotesFile notes)
      : files_(files),
        path_(path),
        options_(options),
        lock_(std::move(lock)),
        identity_(std::move(identity)),
        promise_(std::move(promise)),
        watermark_(std::move(watermark)),
        notes_(std::move(notes)),
        segments_(files),
        spare_(files, path, options.segment_bytes) {}

  // Reads everything there is. To be called once, first.
  Status Recover(const OnProgress& on_progress);

  const LogIdentity& identity() const override { return identity_; }
  const RecoveredLog& recovered() const override { return recovered_; }
  bool Append(std::span<const RecordBatch> batches) override;
  Ballot durable_promise() const override { return promise_.ballot(); }
  void KeepMembers(const KnownMembers& members) override;
  Group last_group() const override { return last_group_; }
  StatusOr<std::vector<Vote>> Read(Slot first, Slot last, size_t bytes_max) override;
  Slot TailStart(Slot last, size_t bytes_max) const override;
  void OnIdle() override;
  bool HasIdleWork() const override { return !watermark_.IsSynced(); }
  std::function<void()> TakeBackgroundWork(bool may_grow) override;
  std::vector<FileCheck> FileChecks() const override;
  Slot Trim(Slot durable, Slot held) override;
  bool HasToTrim(Slot durable, Slot held) const override {
    return MarkFor(durable, held).first_segment != segments_.first_number();
  }
  bool DropUpTo(Slot slot) override;
  uint64_t SizeBytes() const override { return segments_.SizeBytes(); }

 private:
  Status OpenSegments();
  Status ScanSegments(const OnProgress& on_progress);
  void NoteRecord(uint64_t segment, const ScannedRecord& record);
  // Takes in what the segment's index says; false if it has none that is sound.
  bool TakeIndex(const Segment& segment, const SegmentHeader& next);
  // The segment is written to no more.
  void WriteIndex(uint64_t segment);
  Status WriteRecovered();

  // False if there is no space, which only a copy-on-write file system needs for it.
  bool RaisePromise(Ballot ballot) { return ballot <= promise_.ballot() || HasRoom(promise_.Write(ballot)); }
  Status StartSegment();
  bool WriteGroup(const std::vector<const Record*>& records, uint64_t bytes);
  Status WriteToSegment(uint64_t offset, std::string group);
  StatusOr<Vote> ReadRecord(Slot slot, const RecordPosition& position);
  // Which of the oldest segments may go: the mark that says so.
  TrimMark MarkFor(Slot durable, Slot held) const;
  // Makes durable what is to be trimmed, and what still counts of it; then it goes.
  Status WriteMark(const TrimMark& mark);
  void TrimTo(const TrimMark& mark);

  FileSystem& files_;
  const std::string path_;
  const LogOptions options_;
  const std::unique_ptr<FileLock> lock_;
  const LogIdentity identity_;
  PromiseFile promise_;
  WatermarkFile watermark_;
  NotesFile notes_;
  RecoveredLog recovered_;

  SegmentSet segments_;  // never empty
  SpareSegment spare_;
  SlotIndex index_;  // of the slots above the trim point
  Slot trim_point_;
  uint64_t file_end_ = 0;           // of the last segment: zeros up to there
  Group last_group_;                // the newest durable one
  Group next_group_;                // higher by one, or by more if a group was cut off
  bool needs_new_segment_ = false;  // a torn write lies behind the last record
};

// ---- Recovery ----

Status FileSegmentLog::Recover(const OnProgress& on_progress) {
  RETURN_IF_ERROR(OpenSegments());
  RETURN_IF_ERROR(ScanSegments(on_progress));
  for (uint64_t number = segments_.first_number(); number <= segments_.last_number(); ++number) {
    const SegmentContents& contents = segments_.ContentsOf(number);
    recovered_.promised = std::max(recovered_.promised, contents.highest_ballot);
    recovered_.chosen_index = std::max(recovered_.chosen_index, contents.chosen_index);
  }
  if (!IsPlanted(PlantedBug::kPromiseForgottenAtStart)) {
    recovered_.promised = std::max(recovered_.promised, promise_.ballot());
  }
  ASSIGN_OR_RETURN(recovered_.roster, ReadRoster(files_, path_, identity_));
  recovered_.trim_point = trim_point_;
  recovered_.last_slot = std::max(index_.last(), trim_point_);
  recovered_.torn_tail = needs_new_segment_;
  recovered_.starts = notes_.starts();
  recovered_.notes = notes_.notes();
  recovered_.members = ReadMembers(files_, path_, identity_);
  return WriteRecovered();
}

Status FileSegmentLog::OpenSegments() {
  ASSIGN_OR_RETURN(const TrimMark mark, ReadTrimMark(files_, path_, identity_));
  trim_point_ = mark.trim_point;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(path_));
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    const size_t segment_end = name.find(kIndexSuffix);
    const std::optional<uint64_t> number = Segment::NumberOf(name.substr(0, segment_end));
    if (!number.has_value()) continue;
    if (*number >= mark.first_segment) {
      if (segment_end == std::string::npos) numbers.push_back(*number);
    } else {
      RARE_CASE("a trim that was cut short was finished at start");
      RETURN_IF_ERROR(files_.Remove(StrCat(path_, "/", name)));
    }
  }
  std::sort(numbers.begin(), numbers.end());
  if (numbers.empty()) return DamagedError(path_, "it has no segment");
  for (size_t i = 0; i < numbers.size(); ++i) {
    const uint64_t expected = mark.first_segment + i;
    if (numbers[i] != expected) return DamagedError(StrCat(path_, "/", Segment::FileName(expected)), "it is missing");
    ASSIGN_OR_RETURN(Segment segment, Segment::Open(files_, path_, identity_, expected));
    segments_.Add(std::move(segment));
  }
  return OkStatus();
}

Status FileSegmentLog::ScanSegments(const OnProgress& on_progress) {
  const uint64_t first = segments_.first_number();
  const uint64_t tail_segment = segments_.last_number();
  // All groups of segments that were trimmed count as read: this one may have none yet.
  last_group_ = segments_.HeaderOf(first).first_group.Previous();
  for (uint64_t number = first; number < tail_segment; ++number) {
    if (on_progress) on_progress("reading the log", number - first, tail_segment - first + 1);
    const SegmentHeader& next = segments_.HeaderOf(number + 1);
    ASSIGN_OR_RETURN(const Segment* const segment, segments_.Open(number));
    if (TakeIndex(*segment, next)) continue;
    RARE_CASE("a segment was read at start, because it had no sound index");
    const auto note = [&](const ScannedRecord& record) { NoteRecord(number, record); };
    RETURN_IF_ERROR(ScanWholeSegment(*segment, next.previous_end, next.first_group, note, last_group_));
    segments_.ContentsOf(number).end = next.previous_end;
    segments_.ContentsOf(number).last_group = last_group_;
    WriteIndex(number);
  }
  const auto note = [&](const ScannedRecord& record) { NoteRecord(tail_segment, record); };
  ASSIGN_OR_RETURN(const TailScan tail, ScanLastSegment(segments_.last(), watermark_.group(), note, last_group_));
  segments_.ContentsOf(tail_segment).end = tail.end;
  segments_.ContentsOf(tail_segment).last_group = last_group_;
  ASSIGN_OR_RETURN(file_end_, segments_.last().file().Size());
  next_group_ = tail.next_group;
  needs_new_segment_ = tail.torn;
  return OkStatus();
}

void FileSegmentLog::NoteRecord(uint64_t segment, const ScannedRecord& record) {
  const RecordHeader& header = record.header;
  SegmentContents& contents = segments_.ContentsOf(segment);
  if (header.type == RecordType::kChosenIndex) return contents.NoteChosenIndex(header.slot);
  contents.NoteVote(header.slot, header.ballot);
  if (header.slot <= trim_point_) return;
  index_.Set(header.slot, {.segment = static_cast<uint32_t>(segment),
                           .bytes = static_cast<uint32_t>(header.RecordBytes()),
                           .offset = record.offset});
}

bool FileSegmentLog::TakeIndex(const Segment& segment, const SegmentHeader& next) {
  const std::optional<SegmentIndex> found = ReadSegmentIndex(files_, segment, next.previous_end);
  if (!found.has_value()) return false;
  // What is cut short, or does not follow on, is damage, which a scan names.
  const StatusOr<uint64_t> size = segment.file().Size();
  if (!size.ok() || *size < next.previous_end || segment.header().first_group <= last_group_) return false;
  const uint64_t number = segment.header().number;
  for (const SegmentIndex::Record& record : found->records) {
    if (record.slot <= trim_point_) continue;
    index_.Set(record.slot, {.segment = static_cast<uint32_t>(number), .bytes = record.bytes, .offset = record.offset});
  }
  segments_.ContentsOf(number) = found->contents;
  last_group_ = std::max(last_group_, found->contents.last_group);
  return true;
}

void FileSegmentLog::WriteIndex(uint64_t segment) {
  const SegmentContents& contents = segments_.ContentsOf(segment);
  SegmentIndex index{.contents = contents, .records = {}};
  for (Slot slot = contents.first_slot; slot != kNoSlot && slot <= contents.last_slot;
       slot = index_.NextAt(slot.Next())) {
    const RecordPosition* const position = index_.Find(slot);
    if (position == nullptr || position->segment != segment) continue;
    index.records.push_back({.slot = slot, .offset = position->offset, .bytes = position->bytes});
  }
  const Status written = WriteSegmentIndex(files_, segments_.At(segment), index);
  LOG_IF(WARNING, !written.ok()) << "cannot write a log segment's index, so the next start will scan the segment: "
                                 << written;
}

Status FileSegmentLog::WriteRecovered() {
  RETURN_IF_ERROR(promise_.Write(recovered_.promised));
  if (last_group_ > watermark_.group()) RETURN_IF_ERROR(watermark_.Note(last_group_));
  return watermark_.Sync();
}

// ---- Writing ----

bool FileSegmentLog::Append(std::span<const RecordBatch> batches) {
  Ballot promised;
  Ballot voted;
  std::vector<const Record*> records;
  uint64_t bytes = 0;
  for (const RecordBatch& batch : batches) {
    for (const Record& record : batch.records) {
      if (BelongsInLog(record)) {
        records.push_back(&record);
        bytes += EncodedBytes(record);
        if (const auto* const vote = std::get_if<AcceptedRecord>(&record)) voted = std::max(voted, vote->ballot);
      } else if (const auto* const roster = std::get_if<RosterRecord>(&record)) {
        if (!HasRoom(WriteRoster(files_, path_, identity_, roster->incarnations))) return false;
      } else if (const auto* const notes = std::get_if<NotesRecord>(&record)) {
        if (!HasRoom(notes_.Write(*notes))) return false;
      } else {
        promised = std::max(promised, std::get<PromisedRecord>(record).ballot);
      }
    }
  }
  if (!RaisePromise(promised)) return false;
  if (records.empty() || WriteGroup(records, bytes)) return true;
  // A promise that an Accept has raised would otherwise wait for the vote's record.
  RaisePromise(voted);
  return false;
}

void FileSegmentLog::KeepMembers(const KnownMembers& members) {
  if (HasRoom(WriteMembers(files_, path_, identity_, members))) recovered_.members = members;
}

// A sync of a file that has grown writes its metadata too, and takes half as long again. So it grows by more than this
// group, in zeros for those to come.
Status FileSegmentLog::WriteToSegment(uint64_t offset, std::string group) {
  File& file = segments_.last().file();
  const uint64_t end = offset + group.size();
  if (end <= file_end_) return file.Write(offset, group);
  const uint64_t grown = std::max(end, std::min(end + options_.zero_ahead_bytes, options_.segment_bytes));
  group.resize(static_cast<size_t>(grown - offset), '\0');
  if (const Status written = file.Write(offset, group); !absl::IsResourceExhausted(written)) {
    file_end_ = grown;
    return written;
  }
  group.resize(static_cast<size_t>(end - offset));
  RETURN_IF_ERROR(file.Write(offset, group));
  file_end_ = end;
  return OkStatus();
}

bool FileSegmentLog::WriteGroup(const std::vector<const Record*>& records, uint64_t bytes) {
  const uint64_t end = segments_.ContentsOf(segments_.last_number()).end;
  const bool is_full = end + bytes > options_.segment_bytes && end > kSegmentHeaderBytes;
  if ((needs_new_segment_ || is_full) && !HasRoom(StartSegment())) return false;

  const Segment& segment = segments_.last();
  SegmentContents& contents = segments_.ContentsOf(segments_.last_number());
  const uint64_t start = contents.end;
  std::string group;
  group.reserve(static_cast<size_t>(bytes));
  for (size_t i = 0; i < records.size(); ++i) {
    EncodeRecord(*records[i],
                 {.seed = segment.seed(),
                  .offset = start + group.size(),
                  .group = next_group_,
                  .index = static_cast<uint32_t>(i),
                  .ends_group = i + 1 == records.size()},
                 group);
  }
  CHECK_EQ(group.size(), bytes);
  if (!HasRoom(WriteToSegment(start, std::move(group)))) return false;
  Require(segment.file().Sync());

  for (const Record* const record : records) {
    const uint64_t record_bytes = EncodedBytes(*record);
    const Slot slot = SlotOf(*record);
    if (std::holds_alternative<ChosenIndexRecord>(*record)) {
      contents.NoteChosenIndex(slot);
    } else {
      CHECK_GT(slot, trim_point_) << "rule 11: a record of a slot that was trimmed away";
      const auto* const accepted = std::get_if<AcceptedRecord>(record);
      contents.NoteVote(slot, accepted == nullptr ? Ballot() : accepted->ballot);
      index_.Set(slot, {.segment = static_cast<uint32_t>(segments_.last_number()),
                        .bytes = static_cast<uint32_t>(record_bytes),
                        .offset = contents.end});
    }
    contents.end += record_bytes;
  }
  contents.last_group = last_group_ = next_group_;
  // The watermark may lag behind the log, so the group counts even if there is no space for this.
  HasRoom(watermark_.Note(last_group_));
  next_group_ = Group(next_group_.value() + 1);
  return true;
}

Status FileSegmentLog::StartSegment() {
  const uint64_t last = segments_.last_number();
  std::optional<BlankFile> blank = spare_.Take();
  if (!blank.has_value()) {
    ASSIGN_OR_RETURN(blank, Segment::CreateBlank(files_, path_));
  }
  const SegmentHeader header{
      .number = last + 1, .first_group = next_group_, .previous_end = segments_.ContentsOf(last).end};
  ASSIGN_OR_RETURN(Segment segment, Segment::Create(files_, path_, identity_, header, *std::move(blank)));
  ASSIGN_OR_RETURN(file_end_, segment.file().Size());
  WriteIndex(last);
  segments_.Add(std::move(segment));
  needs_new_segment_ = false;
  return spare_.Refill();
}

std::function<void()> FileSegmentLog::TakeBackgroundWork(bool may_grow) {
  if (std::function<void()> removal = spare_.TakeRemoval(may_grow)) return removal;
  // The work slows the log's own syncs, so it is spread evenly, and only a little ahead of them. That way a cluster
  // that writes little does not take the room, either.
  const uint64_t end = segments_.ContentsOf(segments_.last_number()).end;
  return may_grow && end > options_.zero_ahead_bytes ? spare_.TakeWork(end + end / 4) : nullptr;
}

void FileSegmentLog::OnIdle() {
  if (!watermark_.IsSynced()) Require(watermark_.Sync());
}

// ---- Reading ----

StatusOr<std::vector<Vote>> FileSegmentLog::Read(Slot first, Slot last, size_t bytes_max) {
  std::vector<Vote> votes;
  size_t bytes = 0;
  for (Slot slot = index_.NextAt(first); slot != kNoSlot && slot <= last && bytes < bytes_max;
       slot = index_.NextAt(Slot(slot.value() + 1))) {
    const RecordPosition& position = *index_.Find(slot);
    if (!votes.empty() && bytes + position.bytes > bytes_max) break;
    ASSIGN_OR_RETURN(Vote vote, ReadRecord(slot, position));
    bytes += position.bytes;
    votes.push_back(std::move(vote));
  }
  return votes;
}

Slot FileSegmentLog::TailStart(Slot last, size_t bytes_max) const {
  Slot start = last.Next();
  for (size_t bytes = 0; start > Slot(1); start = start.Previous()) {
    const RecordPosition* const position = index_.Find(start.Previous());
    if (position == nullptr || bytes + position->bytes > bytes_max) break;
    bytes += position->bytes;
  }
  return start;
}

StatusOr<Vote> FileSegmentLog::ReadRecord(Slot slot, const RecordPosition& position) {
  ASSIGN_OR_RETURN(const Segment* const segment, segments_.Open(position.segment));
  const std::string where = StrCat(segment->path(), " at offset ", position.offset);
  ASSIGN_OR_RETURN(const std::string bytes, segment->file().Read(position.offset, position.bytes));
  const auto header = DecodeHeader(bytes, segment->seed(), position.offset);
  if (!header || header->slot != slot || header->RecordBytes() != position.bytes) {
    return DamagedError(where, StrCat("the record of slot ", slot.value(), " is missing"));
  }
  const std::string_view body = std::string_view(bytes).substr(kRecordHeaderBytes);
  if (!IsBodyIntact(*header, body, segment->seed(), position.offset)) {
    return DamagedError(where, StrCat("the checksum of slot ", slot.value(), " is wrong"));
  }
  return DecodeVote(*header, body.substr(0, header->body_bytes));
}

std::vector<FileCheck> FileSegmentLog::FileChecks() const {
  std::vector<FileCheck> checks;
  for (uint64_t number = segments_.first_number(); number < segments_.last_number(); ++number) {
    const SegmentHeader& next = segments_.HeaderOf(number + 1);
    checks.push_back({.bytes = next.previous_end, .run = [&files = files_, path = path_, identity = identity_, next] {
                        return RereadSegmentBefore(files, path, identity, next);
                      }});
  }
  return checks;
}

// ---- Trimming ----

TrimMark FileSegmentLog::MarkFor(Slot durable, Slot held) const {
  TrimMark mark{.first_segment = segments_.first_number(), .trim_point = trim_point_};
  uint64_t bytes_left = 0;
  while (mark.first_segment < segments_.last_number()) {
    const SegmentContents& oldest = segments_.ContentsOf(mark.first_segment);
    if (oldest.last_slot > durable) break;
    if (bytes_left == 0) bytes_left = SizeBytes();
    if (oldest.last_slot > held && bytes_left <= options_.keep_bytes_max) break;
    if (bytes_left - oldest.end < options_.tail_bytes) break;
    bytes_left -= oldest.end;
    mark.trim_point = std::max(mark.trim_point, oldest.last_slot);
    ++mark.first_segment;
  }
  return mark;
}

Slot FileSegmentLog::Trim(Slot durable, Slot held) {
  const TrimMark mark = MarkFor(durable, held);
  if (mark.first_segment != segments_.first_number() && HasRoom(WriteMark(mark))) TrimTo(mark);
  return trim_point_;
}

bool FileSegmentLog::DropUpTo(Slot slot) {
  slot = std::max(slot, trim_point_);
  TrimMark mark{.first_segment = segments_.first_number(), .trim_point = slot};
  while (mark.first_segment < segments_.last_number() && segments_.ContentsOf(mark.first_segment).last_slot <= slot) {
    ++mark.first_segment;
  }
  const bool is_noted = HasRoom(WriteMark(mark));
  if (!is_noted) mark.first_segment = segments_.first_number();
  TrimTo(mark);
  recovered_.trim_point = slot;
  recovered_.last_slot = std::max(recovered_.last_slot, slot);
  return is_noted;
}

Status FileSegmentLog::WriteMark(const TrimMark& mark) {
  Ballot highest_ballot;
  for (uint64_t number = segments_.first_number(); number < mark.first_segment; ++number) {
    highest_ballot = std::max(highest_ballot, segments_.ContentsOf(number).highest_ballot);
  }
  // An Accept that has raised the promise rests on its record alone.
  if (highest_ballot > promise_.ballot()) {
    RARE_CASE("a promise that was in the log alone was kept when it was trimmed");
    RETURN_IF_ERROR(promise_.Write(highest_ballot));
  }
  return WriteTrimMark(files_, path_, identity_, mark);
}

void FileSegmentLog::TrimTo(const TrimMark& mark) {
  RARE_CASE("the log was trimmed");
  while (segments_.first_number() < mark.first_segment) {
    const Segment& first = segments_.At(segments_.first_number());
    const std::string path = first.path();
    const std::string index_path = IndexPath(first);
    segments_.DropFirst();
    Require(spare_.Recycle(path));
    if (files_.Exists(index_path)) Require(files_.Remove(index_path));
  }
  trim_point_ = mark.trim_point;
  index_.DropUpTo(trim_point_);
}

}  // namespace

StatusOr<std::unique_ptr<SegmentLog>> SegmentLog::Open(FileSystem& files, const std::string& path,
                                                       const LogOptions& options, const OnProgress& on_progress) {
  ASSIGN_OR_RETURN(LogIdentity identity, ReadIdentity(files, path));
  ASSIGN_OR_RETURN(std::unique_ptr<FileLock> lock, files.Lock(LockPath(path)));
  for (const std::string& unused : {StrCat(path, "/", Segment::kUnfinishedName), SpareSegment::Path(path)}) {
    if (files.Exists(unused)) RETURN_IF_ERROR(files.Remove(unused));
  }
  RETURN_IF_ERROR(SyncBeforeReading(files, path));
  ASSIGN_OR_RETURN(PromiseFile promise, PromiseFile::Open(files, PromisePath(path), identity));
  ASSIGN_OR_RETURN(WatermarkFile watermark, WatermarkFile::Open(files, WatermarkPath(path), identity));
  if (!files.Exists(NotesPath(path))) {
    // An earlier version has made this directory.
    RETURN_IF_ERROR(NotesFile::Create(files, NotesPath(path), identity));
    RETURN_IF_ERROR(files.SyncDirectory(path));
  }
  ASSIGN_OR_RETURN(NotesFile notes, NotesFile::Open(files, NotesPath(path), identity));
  auto log = std::make_unique<FileSegmentLog>(files, path, options, std::move(lock), std::move(identity),
                                              std::move(promise), std::move(watermark), std::move(notes));
  RETURN_IF_ERROR(log->Recover(on_progress));
  return std::unique_ptr<SegmentLog>(std::move(log));
}

}  // namespace decree::paxos
