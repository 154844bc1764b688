#include "rpc/service/admin/backup_service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "rpc/common/failure.h"
#include "rpc/limits/budget.h"
#include "rpc/service/leader_hint.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;

constexpr size_t kPieceBytes = 1 << 20;
constexpr size_t kBackupsMax = 2;
// After the last request, and in all.
constexpr Duration kKeptFor = Seconds(60);
constexpr Duration kLongest = Seconds(3600);
// After the last answer, where others wait.
constexpr Duration kIdleMax = Seconds(10);
// How long a request waits for room for its answer.
constexpr Duration kPatience = Seconds(10);

}  // namespace

BackupService::BackupService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine,
                             const paxos::LogIdentity& identity, Executor& reads)
    : loop_(loop),
      node_(node),
      machine_(machine),
      identity_(identity),
      reads_(reads),
      last_number_(node.replica().self().life.value()),
      forget_(loop.timers(), [this] { Forget(); }) {}

void BackupService::Serve(const ReadCall& call) {
  const uint64_t number = call->request().backup();
  if (number == 0) {
    if (!MakePlace()) {
      return call->Fail(Overloaded("this node is at its limit of concurrent backups; wait until one has finished"));
    }
    if (node_.replica().IsHeldBackByDisk()) {
      return call->Fail(AskAnother("this node is behind and cannot catch up, because its disk is full"));
    }
    // With all that anybody was told before.
    return node_.Read([this, call](const paxos::ReadEnd& end) {
      end.granted ? Begin(call) : call->Fail(AskAnother(HearsNoQuorum(node_.replica())));
    });
  }
  const auto found = backups_.find(number);
  if (found == backups_.end()) {
    return call->Fail(AskAnother("this node no longer holds the backup's snapshot; start the backup again"));
  }
  found->second.used = loop_.Now();
  call->taker().WhenRoom(
      loop_.Now() + kPatience, [] { return Budget::Size::kLarge; },
      [this, call, reader = found->second.reader](bool has_room) {
        has_room ? ReadPiece(call, reader) : call->Fail(Overloaded(kNoRoomForAnswer));
      });
}

bool BackupService::MakePlace() {
  if (backups_.size() < kBackupsMax) return true;
  const auto idle = std::min_element(backups_.begin(), backups_.end(),
                                     [](const auto& a, const auto& b) { return a.second.used < b.second.used; });
  if (loop_.Now() < idle->second.used + kIdleMax) return false;
  backups_.erase(idle);
  return true;
}

void BackupService::Begin(const ReadCall& call) {
  const auto reader = std::make_shared<const kv::BackupReader>(machine_.view(), machine_.SizeBytes());
  const uint64_t number = ++last_number_;
  const Time now = loop_.Now();
  backups_[number] = {.reader = reader, .ends = now + kLongest, .used = now};
  forget_.Set(now + kKeptFor);
  v1::BackupBlock block;
  *block.mutable_head() = reader->Head();
  block.mutable_head()->set_cluster(identity_.cluster);
  block.mutable_head()->set_cluster_id(node_.replica().meeting().ClusterId());
  call->response().set_backup(number);
  call->response().set_block(block.SerializeAsString());
  call->Finish();
}

void BackupService::ReadPiece(const ReadCall& call, const std::shared_ptr<const kv::BackupReader>& reader) {
  Budget::Piece room = call->taker().Charge(kPieceBytes);
  room.Excuse();  // The client can take nothing before it is read.
  call->Hold(std::move(room));
  reads_.Run(
      [call, reader] {
        const v1::ReadBackupRequest& request = call->request();
        kv::BackupReader::Piece piece =
            reader->Read({.main = request.revision(), .sub = request.sub_revision()}, kPieceBytes);
        v1::ReadBackupResponse& response = call->response();
        response.set_backup(request.backup());
        v1::BackupBlock block;
        *block.mutable_changes() = std::move(piece.changes);
        response.set_block(block.SerializeAsString());
        response.set_is_last(!piece.next.has_value());
        if (!piece.next.has_value()) return;
        response.set_next_revision(piece.next->main);
        response.set_next_sub_revision(piece.next->sub);
      },
      [this, call] {
        if (const auto found = backups_.find(call->request().backup()); found != backups_.end()) {
          found->second.used = loop_.Now();
          if (call->response().is_last()) backups_.erase(found);
        }
        call->Finish();
      });
}

void BackupService::Forget() {
  std::erase_if(backups_, [now = loop_.Now()](const auto& item) {
    return now >= std::min(item.second.used + kKeptFor, item.second.ends);
  });
  if (!backups_.empty()) forget_.Set(loop_.Now() + kKeptFor);
}

}  // namespace decree::rpc
