#include "rpc/server/storage.h"

#include "paxos/base/thread_name.h"
#include "rpc/server/directory/ballast.h"
#include "rpc/server/directory/data_directory.h"
#include "rpc/server/directory/file_system_kind.h"
#include "rpc/server/directory/legacy_upgrade.h"

namespace decree::rpc {

StatusOr<std::unique_ptr<Storage>> Storage::Open(const ServerOptions& options, int store_files_max,
                                                 const OnProgress& on_progress) {
  leveldb::Env::Default()->Schedule([](void*) { NameThread("leveldb"); }, nullptr);
  auto storage = std::make_unique<Storage>();
  if (const StatusOr<uint64_t> free = storage->files.FreeBytes(options.data); free.ok()) {
    Ballast(options.data).Adjust(*free, false);
  }
  WarnOfCopyOnWrite(options.data);
  RETURN_IF_ERROR(UpgradeLegacyDirectory(options, storage->files, on_progress));
  ASSIGN_OR_RETURN(storage->log, OpenDataDirectory(options, storage->files, on_progress));
  kv::StoreOptions store_options = options.store;
  store_options.open_files_max = store_files_max;
  ASSIGN_OR_RETURN(storage->home, kv::StoreHome::Open(storage->files, StorePath(options.data), store_options));
  ASSIGN_OR_RETURN(storage->machine, kv::StateMachine::Open(
                                         *storage->home, paxos::EncodeOwner(storage->log->identity()), options.memory));
  return storage;
}

}  // namespace decree::rpc
