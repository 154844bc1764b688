#include "paxos/log/files/notes_file.h"

#include <glog/logging.h>

#include "paxos/base/byte_reader.h"
#include "paxos/base/rare_case.h"
#include "paxos/log/files/block.h"

namespace decree::paxos {
namespace {

constexpr size_t kCopies = 2;
// Has room for as many members and alarms as there may be.
constexpr size_t kCopyBytes = 4096;

}  // namespace

Status NotesFile::Create(FileSystem& files, const std::string& path, const LogIdentity& identity) {
  ASSIGN_OR_RETURN(std::unique_ptr<File> file, files.Create(path));
  RETURN_IF_ERROR(file->Write(0, std::string(kCopies * kCopyBytes, '\0')));
  NotesFile notes(EncodeOwner(identity), std::move(file));
  return notes.WriteNext();
}

StatusOr<NotesFile> NotesFile::Open(FileSystem& files, const std::string& path, const LogIdentity& identity) {
  ASSIGN_OR_RETURN(std::unique_ptr<File> file, files.Open(path));
  NotesFile notes(EncodeOwner(identity), std::move(file));
  for (size_t number = 0; number < kCopies; ++number) {
    StatusOr<Contents> copy = notes.ReadCopy(number, identity, path);
    if (absl::IsFailedPrecondition(copy.status())) return copy.status();
    if (copy.ok() && copy->version > notes.contents_.version) notes.contents_ = *std::move(copy);
  }
  if (notes.contents_.version == 0) {
    RARE_CASE("the notes on the cluster were unreadable at start");
  }
  ++notes.contents_.starts;
  // Both, so that the count survives if either goes bad.
  for (size_t number = 0; number < kCopies; ++number) RETURN_IF_ERROR(notes.WriteNext());
  return notes;
}

StatusOr<NotesFile::Contents> NotesFile::ReadCopy(size_t number, const LogIdentity& identity,
                                                  const std::string& path) const {
  const std::string where = StrCat(path, " copy ", number + 1);
  ASSIGN_OR_RETURN(const std::string bytes, file_->Read(number * kCopyBytes, kCopyBytes));
  ASSIGN_OR_RETURN(const std::string body, DecodeBlock(BlockKind::kNotes, bytes, where));
  ByteReader reader(body);
  RETURN_IF_ERROR(CheckOwner(reader.String(), identity, where));
  Contents contents;
  contents.version = reader.U64();
  contents.starts = reader.U64();
  const uint32_t count = reader.U32();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    DirectoryAge& age = contents.notes.ages[NodeId(reader.U32())];
    age.starts = reader.U64();
    age.life = Life(reader.U64());
    age.promised.round = reader.U64();
    age.promised.node = NodeId(reader.U32());
    age.group = Group(reader.U64());
  }
  const uint32_t alarms = reader.U32();
  for (uint32_t i = 0; i < alarms && reader.ok(); ++i) {
    const NodeId node(reader.U32());
    Alarm& alarm = contents.notes.alarms[{.node = node, .kind = static_cast<AlarmKind>(reader.U8())}];
    alarm.changes = reader.U64();
    alarm.slot = Slot(reader.U64());
  }
  // Only there if it is so: earlier versions do not know it.
  if (reader.ok() && !reader.AtEnd()) contents.notes.is_old_copy = reader.U8() != 0;
  if (!reader.AtEnd()) return DamagedError(where, "its fields are malformed");
  return contents;
}

Status NotesFile::Write(NotesRecord notes) {
  contents_.notes = std::move(notes);
  return WriteNext();
}

Status NotesFile::WriteNext() {
  const uint64_t version = contents_.version + 1;
  std::string body;
  PutString(body, owner_);
  PutU64(body, version);
  PutU64(body, contents_.starts);
  PutU32(body, static_cast<uint32_t>(contents_.notes.ages.size()));
  for (const auto& [node, age] : contents_.notes.ages) {
    PutU32(body, node.value());
    PutU64(body, age.starts);
    PutU64(body, age.life.value());
    PutU64(body, age.promised.round);
    PutU32(body, age.promised.node.value());
    PutU64(body, age.group.value());
  }
  PutU32(body, static_cast<uint32_t>(contents_.notes.alarms.size()));
  for (const auto& [id, alarm] : contents_.notes.alarms) {
    PutU32(body, id.node.value());
    PutU8(body, static_cast<uint8_t>(id.kind));
    PutU64(body, alarm.changes);
    PutU64(body, alarm.slot.value());
  }
  if (contents_.notes.is_old_copy) PutU8(body, 1);
  const std::string bytes = EncodeBlock(BlockKind::kNotes, body);
  CHECK_LE(bytes.size(), kCopyBytes) << "more members or alarms than there may be";
  // After a failed write the next one goes to the same copy, so that the other stays whole.
  RETURN_IF_ERROR(OverwriteDurably(*file_, version % kCopies * kCopyBytes, bytes));
  contents_.version = version;
  return OkStatus();
}

}  // namespace decree::paxos
