// Formatting a log's directory, which is a separate act (rule 10).

#include <memory>
#include <utility>

#include "paxos/log/files/block.h"
#include "paxos/log/files/notes_file.h"
#include "paxos/log/files/promise_file.h"
#include "paxos/log/files/watermark_file.h"
#include "paxos/log/log_directory.h"
#include "paxos/log/segment_log.h"
#include "paxos/log/segments/segment.h"

namespace decree::paxos {
namespace {

std::string NewIdentityPath(const std::string& directory) { return IdentityPath(directory) + ".new"; }

Status CheckUnformatted(FileSystem& files, const std::string& path) {
  if (!files.Exists(IdentityPath(path))) return OkStatus();
  return absl::FailedPreconditionError(
      StrCat(path, " is formatted already; give another directory, or start decreed on this one"));
}

// What a format that was cut short may have left; it wrote neither a promise nor a record.
Status RemoveUnfinishedFormat(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(path));
  const std::string first_segment = Segment::FileName(1);
  for (const std::string& name : names) {
    const std::string file_path = StrCat(path, "/", name);
    if (name != "lock" && name != "identity.new" && name != "promise" && name != "watermark" && name != "notes" &&
        name != Segment::kUnfinishedName && name != first_segment) {
      return absl::FailedPreconditionError(
          StrCat(path, " is not empty: it holds ", name, "; give an empty directory, or a new one"));
    }
    if (name != "promise" && name != first_segment) continue;
    ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(file_path));
    ASSIGN_OR_RETURN(const bool is_unused, name == "promise" ? PromiseFile::IsUnused(*file) : Segment::IsUnused(*file));
    if (is_unused) continue;
    return absl::FailedPreconditionError(
        StrCat(file_path, " is in use, though ", IdentityPath(path),
               " is missing: this node may have voted; restore that file, or give another directory"));
  }
  for (const std::string& name : names) {
    if (name != "lock") RETURN_IF_ERROR(files.Remove(StrCat(path, "/", name)));
  }
  return OkStatus();
}

}  // namespace

Status SegmentLog::Format(FileSystem& files, const std::string& path, const LogIdentity& identity) {
  RETURN_IF_ERROR(ValidateIdentity(identity));
  RETURN_IF_ERROR(files.CreateDirectory(path));
  // Before and behind the lock, for a node that runs has it, too.
  RETURN_IF_ERROR(CheckUnformatted(files, path));
  ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> lock, files.Lock(LockPath(path)));
  RETURN_IF_ERROR(CheckUnformatted(files, path));
  RETURN_IF_ERROR(RemoveUnfinishedFormat(files, path));
  RETURN_IF_ERROR(PromiseFile::Create(files, PromisePath(path), identity));
  RETURN_IF_ERROR(WatermarkFile::Create(files, WatermarkPath(path), identity));
  RETURN_IF_ERROR(NotesFile::Create(files, NotesPath(path), identity));
  const SegmentHeader first{.number = 1, .first_group = Group(1), .previous_end = 0};
  ASSIGN_OR_RETURN(BlankFile blank, Segment::CreateBlank(files, path));
  RETURN_IF_ERROR(Segment::Create(files, path, identity, first, std::move(blank)).status());

  // The identity comes last: a directory that has one is complete.
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Create(NewIdentityPath(path)));
  RETURN_IF_ERROR(file->Write(0, EncodeIdentity(identity)));
  RETURN_IF_ERROR(file->Sync());
  RETURN_IF_ERROR(files.Rename(NewIdentityPath(path), IdentityPath(path)));
  RETURN_IF_ERROR(files.SyncDirectory(path));
  return files.SyncDirectory(ParentOf(path));
}

StatusOr<LogIdentity> SegmentLog::ReadIdentity(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(IdentityPath(path)));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, static_cast<size_t>(size)));
  return DecodeIdentity(bytes, IdentityPath(path));
}

}  // namespace decree::paxos
