#include "paxos/fs/file_system.h"

#include <algorithm>

namespace decree::paxos {

StatusOr<std::string> File::Read(uint64_t offset, size_t size) const {
  ASSIGN_OR_RETURN(const uint64_t file_size, Size());
  if (offset >= file_size) return std::string();
  std::string bytes(std::min<uint64_t>(size, file_size - offset), '\0');
  ASSIGN_OR_RETURN(const size_t read, ReadTo(offset, bytes.size(), bytes.data()));
  bytes.resize(read);
  return bytes;
}

Status OverwriteDurably(File& file, uint64_t offset, std::string_view bytes) {
  RETURN_IF_ERROR(file.Write(offset, bytes));
  const Status synced = file.Sync();
  return absl::IsResourceExhausted(synced) ? absl::InternalError(synced.message()) : synced;
}

namespace {

std::string SuccessorOf(const std::string& path) { return path + ".new"; }

}  // namespace

Status WriteSuccessor(FileSystem& files, const std::string& path, std::string_view bytes) {
  const std::string successor = SuccessorOf(path);
  // A crash may have left half a file.
  if (files.Exists(successor)) RETURN_IF_ERROR(files.Remove(successor));
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Create(successor));
  RETURN_IF_ERROR(file->Write(0, bytes));
  return file->Sync();
}

Status PutSuccessorInPlace(FileSystem& files, const std::string& path) {
  RETURN_IF_ERROR(files.Rename(SuccessorOf(path), path));
  return files.SyncDirectory(path.substr(0, path.find_last_of('/')));
}

}  // namespace decree::paxos
