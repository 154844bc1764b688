#include "kv/store/store_home.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/byte_reader.h"
#include "paxos/base/checksum.h"
#include "paxos/base/end_process.h"

namespace decree::kv {
namespace {

constexpr uint64_t kNoteSeed = 0x73746f7265206174;
constexpr size_t kNoteBytes = 3 * sizeof(uint64_t);

// A node has its usual memory beside that.
constexpr StoreOptions kSmall{.write_buffer_bytes = 4 << 20, .block_cache_bytes = 1 << 20, .open_files_max = 64};

std::string ParentOf(const std::string& path) { return std::filesystem::path(path).parent_path().string(); }

}  // namespace

StatusOr<std::unique_ptr<StoreHome>> StoreHome::Open(paxos::FileSystem& files, const std::string& path,
                                                     const StoreOptions& options, leveldb::Env& host) {
  std::unique_ptr<StoreHome> home(new StoreHome(files, path, options, host));
  ASSIGN_OR_RETURN(home->current_, home->ReadNote());
  home->last_number_ = home->current_.number;
  if (home->current_.slot != paxos::kNoSlot && !files.Exists(home->PathOf(home->current_.number))) {
    return absl::DataLossError(StrCat(home->PathOf(home->current_.number),
                                      ": the store is missing. Nothing was changed. ",
                                      "Put it back, or run `decreed rebuild`"));
  }
  RETURN_IF_ERROR(home->RemoveOthers());
  ASSIGN_OR_RETURN(home->store_, home->Reopen(home->current_.number));
  return home;
}

std::string StoreHome::PathOf(uint64_t number) const { return number == 0 ? path_ : StrCat(path_, "-", number); }

StatusOr<StoreHome::Note> StoreHome::ReadNote() const {
  const std::string path = NotePath();
  if (!files_.Exists(path)) {
    ASSIGN_OR_RETURN(const std::vector<std::string> stores, FindStores());
    if (stores.empty() || files_.Exists(path_)) return Note();
    return absl::DataLossError(StrCat(path, ": the file is missing, so the node cannot determine whether ",
                                      stores.front(),
                                      " is the current store. Nothing was changed. Put the file back, or discard the ",
                                      "store with `decreed rebuild`"));
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<paxos::File> file, files_.Open(path));
  ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, kNoteBytes));
  ByteReader reader(bytes);
  const Note note{.number = reader.U64(), .slot = paxos::Slot(reader.U64())};
  const uint64_t checksum = reader.U64();
  if (reader.ok() &&
      checksum == Checksum(std::string_view(bytes).substr(0, kNoteBytes - sizeof(checksum)), kNoteSeed)) {
    return note;
  }
  return absl::DataLossError(
      StrCat(path, ": the file is damaged, so the node cannot determine the current store. Nothing was changed. ",
             "Put the right file back, or discard the store with `decreed rebuild`"));
}

Status StoreHome::WriteNote(const Note& note) const {
  std::string bytes;
  PutU64(bytes, note.number);
  PutU64(bytes, note.slot.value());
  PutU64(bytes, Checksum(bytes, kNoteSeed));
  RETURN_IF_ERROR(paxos::WriteSuccessor(files_, NotePath(), bytes));
  if (const Status replaced = paxos::PutSuccessorInPlace(files_, NotePath()); !replaced.ok()) {
    EndProcess(StrCat("cannot record which store directory is current: ", std::string(replaced.message()),
                      ". The node exits; check the disk, then restart it"));
  }
  return OkStatus();
}

Status StoreHome::RemoveOthers() const {
  // What is left may be all that there is.
  if (!files_.Exists(PathOf(current_.number))) return OkStatus();
  ASSIGN_OR_RETURN(const std::vector<std::string> stores, FindStores());
  for (const std::string& path : stores) {
    if (path == PathOf(current_.number)) continue;
    LOG(INFO) << "deleting an obsolete store: " << path;
    RETURN_IF_ERROR(RemoveStoreFiles(files_, path));
  }
  return OkStatus();
}

StatusOr<std::vector<std::string>> StoreHome::FindStores() const {
  const std::string parent = ParentOf(path_);
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(parent));
  std::vector<std::string> stores;
  for (const std::string& name : names) {
    const std::string path = StrCat(parent, "/", name);
    if (!path.starts_with(path_)) continue;
    const std::string_view rest = std::string_view(path).substr(path_.size());
    const bool is_numbered =
        rest.size() > 1 && rest[0] == '-' && rest.find_first_not_of("0123456789", 1) == std::string_view::npos;
    if (rest.empty() || is_numbered) stores.push_back(path);
  }
  return stores;
}

Status StoreHome::Abandon(paxos::FileSystem& files, const std::string& path, Next next) {
  const StoreHome home(files, path, {}, *leveldb::Env::Default());
  ASSIGN_OR_RETURN(const std::vector<std::string> stores, home.FindStores());
  // Whatever the note says, and if it cannot be read: no store has this number yet.
  uint64_t number = 1;
  while (std::find(stores.begin(), stores.end(), home.PathOf(number)) != stores.end()) ++number;
  if (next == Next::kNone) RETURN_IF_ERROR(home.WriteNote({.number = number, .slot = paxos::kNoSlot}));
  for (const std::string& store : stores) RETURN_IF_ERROR(RemoveStoreFiles(files, store));
  if (next == Next::kNone || !files.Exists(home.NotePath())) return OkStatus();
  RETURN_IF_ERROR(files.Remove(home.NotePath()));
  return files.SyncDirectory(ParentOf(path));
}

paxos::Slot StoreHome::FindInstalled(paxos::FileSystem& files, const std::string& path) {
  const StatusOr<Note> note = StoreHome(files, path, {}, *leveldb::Env::Default()).ReadNote();
  return note.ok() ? note->slot : paxos::kNoSlot;
}

Status StoreHome::CheckRoom(uint64_t bytes) const {
  ASSIGN_OR_RETURN(const uint64_t free, files_.FreeBytes(ParentOf(path_)));
  if (free >= bytes + options_.disk_reserve_bytes) return OkStatus();
  return absl::ResourceExhaustedError(StrCat(ParentOf(path_), ": a snapshot of ", bytes >> 20,
                                             " MiB does not fit on the disk; free another ",
                                             ((bytes + options_.disk_reserve_bytes - free) >> 20) + 1, " MiB"));
}

StatusOr<std::shared_ptr<Store>> StoreHome::Make(uint64_t number) const {
  CHECK_NE(number, 0u);
  RETURN_IF_ERROR(RemoveStoreFiles(files_, PathOf(number)));
  return Store::Open(PathOf(number), files_, kSmall, host_);
}

void StoreHome::Remove(uint64_t number) const {
  const Status removed = RemoveStoreFiles(files_, PathOf(number));
  LOG_IF(WARNING, !removed.ok()) << "cannot delete an obsolete store; the next start will try again: " << removed;
}

StatusOr<std::shared_ptr<Store>> StoreHome::Reopen(uint64_t number) const {
  return Store::Open(PathOf(number), files_, options_, host_);
}

Status StoreHome::Replace(std::shared_ptr<Store> store, uint64_t number, paxos::Slot slot) {
  CHECK_GT(number, current_.number);
  const Note note{.number = number, .slot = slot};
  RETURN_IF_ERROR(WriteNote(note));
  current_ = note;
  store_->Discard();
  former_.push_back(std::exchange(store_, std::move(store)));
  return OkStatus();
}

std::function<void()> StoreHome::TakeRemoval() {
  const auto unused =
      std::find_if(former_.begin(), former_.end(), [](const auto& store) { return store.use_count() == 1; });
  if (unused == former_.end()) return nullptr;
  auto work = [store = std::move(*unused)]() mutable { store.reset(); };
  former_.erase(unused);
  return work;
}

}  // namespace decree::kv
