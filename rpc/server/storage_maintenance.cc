#include "rpc/server/storage_maintenance.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "paxos/base/end_process.h"
#include "paxos/base/posix_clock.h"
#include "rpc/server/directory/data_directory.h"

namespace decree::rpc {
namespace {

constexpr Duration kCheckDirectoryEvery = Seconds(1);

}  // namespace

StorageMaintenance::StorageMaintenance(EventLoop& loop, const ServerOptions& options, Storage& storage,
                                       paxos::Node& node)
    : loop_(loop),
      options_(options),
      storage_(storage),
      node_(node),
      thread_(loop, "maintenance"),
      scrub_(
          loop, thread_, options.scrub_every, [this] { return FileChecks(); }, Random(RandomNumber())),
      store_upkeep_(loop, *storage.machine),
      directory_(options.data, storage.home->path()),
      disk_(storage.files, options.data,
            {.reserve_bytes = options.store.disk_reserve_bytes, .store_bytes_max = options.store_bytes_max}),
      ballast_(options.data),
      directory_timer_(loop.timers(), [this] { CheckDirectory(); }),
      disk_timer_(loop.timers(), [this] { MeasureDisk(); }) {
  MeasureDisk();
  CheckDirectory();
}

void StorageMaintenance::BeforeTurn() {
  paxos::SegmentLog* const log = node_.log();
  if (log == nullptr) return;
  // A preallocated segment takes space that others may need.
  const bool may_grow = disk_.room().room == paxos::Room::kForAll;
  if (auto work = log->TakeBackgroundWork(may_grow)) thread_.Run(std::move(work), [] {});
}

void StorageMaintenance::CheckDirectory() {
  // An installed snapshot replaces the store.
  if (const std::string store = storage_.home->path(); store != directory_.store()) {
    directory_ = DirectoryWatch(options_.data, store);
  }
  const Status status = directory_.Check();
  if (!status.ok()) EndProcess(StrCat(std::string(status.message()), ". The node exits"));
  directory_timer_.Set(loop_.Now() + kCheckDirectoryEvery);
}

void StorageMaintenance::MeasureDisk() {
  disk_.Measure(storage_.machine->SizeBytes());
  node_.SetDisk(disk_.room());
  ballast_.Adjust(disk_.free_bytes(), disk_.room().room == paxos::Room::kForAll);
  disk_timer_.Set(loop_.Now() + disk_.LookAgainAfter());
}

std::optional<std::vector<paxos::FileCheck>> StorageMaintenance::FileChecks() {
  if (node_.log() == nullptr) return std::nullopt;
  std::vector<paxos::FileCheck> checks = node_.log()->FileChecks();
  std::vector<paxos::FileCheck> tables = storage_.home->store()->FileChecks();
  std::move(tables.begin(), tables.end(), std::back_inserter(checks));
  return checks;
}

void StorageMaintenance::ReportProblems(NodeProblems& problems) const {
  AddProblems(v1::Problem::CODE_CORRUPTION, scrub_.Problems(), problems);
  AddProblems(v1::Problem::CODE_DISK_SPACE, disk_.Problems(), problems);
  if (!node_.IsLogHanging()) return;
  problems.push_back({v1::Problem::CODE_DISK_STALLED, StrCat("the disk at ", options_.data,
                                                             " does not respond, so this node does not vote and serves "
                                                             "stale reads only; check the disk, or replace the node")});
}

}  // namespace decree::rpc
