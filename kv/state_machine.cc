#include "kv/state_machine.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "kv/auth/auth_changes.h"
#include "kv/keys/record_reader.h"
#include "kv/operations/key_operations.h"
#include "kv/operations/transaction.h"
#include "kv/received_state.h"
#include "kv/result.h"
#include "kv/sessions/answer_block.h"
#include "kv/sessions/legacy_sessions.h"
#include "kv/snapshot/state_reader.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::kv {
namespace {

// A session's id is its position in the log: the slot, with the index within the slot in the lowest bits. To that comes
// a number that tells the cluster from others, whose logs have the same positions.
constexpr int kIndexBits = 20;
// Slots that may cause this much work (operations/needs.h) are not applied together, however small they are.
constexpr size_t kMuchWork = 1 << 20;
// Ranges can take long and write next to nothing. After so many slots with some, a checkpoint keeps restarts short.
constexpr size_t kRangeSlotsMax = 2000;
// So many are looked up in well under a millisecond.
constexpr int kFewRecords = 32;

}  // namespace

// ---- Reads ----

std::optional<KeyRecord> StateMachine::Get(std::string_view key) { return newest_->RecordOf(key); }

// Needs no view, for which the staged writes would have to be written out: what is staged is in memory anyway.
std::function<void()> StateMachine::Prefetch(std::string_view key) {
  std::optional<KeyCounters> known;
  newest_->CountersFromMemory(key, known);
  return [store = store_, key = std::string(key), known] {
    const std::optional<KeyCounters> counters = known.has_value() ? known : ReadCounters(*store, key);
    if (counters.has_value()) store->Get(ChangeKey(counters->modified));
  };
}

size_t StateMachine::ValueBytes(std::string_view key) {
  std::optional<KeyCounters> counters;
  if (!newest_->CountersFromMemory(key, counters)) return kValueBytesMax;
  return counters.has_value() ? counters->value_bytes : 0;
}

std::optional<std::string> StateMachine::AnswerTo(v1::Command& request) const {
  const uint64_t session = request.session();
  const uint64_t number = request.number();
  if (sessions_.FateOf(session, number, state_.log_time) != RequestFate::kEnded) return std::nullopt;
  if (sessions_.KeptOf(session, number).hash != RequestHash(request)) return std::nullopt;
  const Rights rights(*auth_, request.principal());
  if (rights.CheckCommand(request) != Denial::kNone || HidesSession(rights, session)) return std::nullopt;
  return StoredAnswer(session, number);
}

bool StateMachine::HidesSession(const Rights& rights, uint64_t session) const {
  const std::string* const owner = sessions_.OwnerOf(session);
  return owner != nullptr && !rights.MayUseSessionOf(*owner);
}

RequestFate StateMachine::FateOf(uint64_t session, uint64_t number, v1::CommandResult& result) const {
  const RequestFate fate = sessions_.FateOf(session, number, state_.log_time);
  if (fate == RequestFate::kEnded) {
    CHECK(result.ParseFromString(StoredAnswer(session, number))) << "an answer of our own making";
  }
  return fate;
}

std::string StateMachine::StoredAnswer(uint64_t session, uint64_t number) const {
  const std::optional<std::string> block = writes_->Get(AnswersKey(session, sessions_.KeptOf(session, number).block));
  CHECK(block.has_value()) << "the store has lost answers of session " << session;
  return RequireAnswer(*block, number);
}

bool StateMachine::RecordsFromMemory(const v1::CommandResult& result, std::optional<Records>& records) const {
  if (Telling(result).range().tells() || Telling(result).txn().revisions_size() > kFewRecords) return false;
  records.emplace();
  for (const Revision revision : ChangesToldBy(result)) {
    std::optional<std::string> change;
    if (!writes_->GetFromMemory(ChangeKey(revision), change)) return false;
    if (!change.has_value()) {
      records.reset();
      break;
    }
    records->push_back(ChangeToKeyValue(*change));
  }
  return true;
}

std::shared_ptr<const View> StateMachine::view() {
  if (view_ == nullptr)
    view_ = std::make_shared<const View>(state_, CurrentStore().TakeSnapshot(), newest_->cache(), jumps_);
  return view_;
}

uint64_t StateMachine::RevisionAt(paxos::LogTime time) const {
  return state_.written_at <= time ? state_.revision : times_.RevisionAt(time);
}

size_t StateMachine::RevocationWorkOf(uint64_t lease) const {
  const LeaseRecord* const record = leases_.Find(lease);
  return record == nullptr ? 0 : record->keys * kDeletionWork + record->key_bytes;
}

size_t StateMachine::WorkOf(const v1::Command& command) const {
  return command.has_revoke_lease() ? RevocationWorkOf(command.revoke_lease().lease()) : kv::WorkOf(command);
}

const ChangeRing& StateMachine::RecordChanges(size_t bytes_max) {
  return recent_.has_value() ? *recent_ : recent_.emplace(state_.revision, bytes_max);
}

ChangePtr StateMachine::ChangeFromMemory(Revision revision) const {
  if (recent_.has_value() && recent_->Covers(revision)) return recent_->Find(revision);
  std::optional<std::string> bytes;
  return writes_->GetFromMemory(ChangeKey(revision), bytes) && bytes.has_value() ? DecodeRecordedChange(*bytes)
                                                                                 : nullptr;
}

std::function<void()> StateMachine::TakeRemoval() {
  std::function<void()> work = home_->TakeRemoval();
  return work != nullptr ? work : compaction_->TakeRemoval();
}

std::function<void()> StateMachine::TakeMerge(uint64_t gain_bytes_min) {
  // Else it would keep what was removed since.
  view_.reset();
  return compaction_->TakeMerge(gain_bytes_min);
}

std::shared_ptr<const paxos::SnapshotReader> StateMachine::TakeSnapshot() {
  return std::make_shared<const StateReader>(CurrentStore(), state_.applied);
}

std::unique_ptr<paxos::SnapshotWriter> StateMachine::ReceiveSnapshot(paxos::Slot slot, uint64_t bytes) {
  return std::make_unique<ReceivedState>(*home_, *this, slot, bytes);
}

Status StateMachine::GiveUp(uint64_t bytes) {
  RETURN_IF_ERROR(home_->CheckRoom(bytes - std::min(bytes, SizeBytes())));
  if (!has_state()) return OkStatus();
  leveldb::WriteBatch batch;
  batch.Put(MetaKey(Meta::kState), EncodeState(State()));
  if (!configuration_.empty()) batch.Put(MetaKey(Meta::kConfiguration), configuration_);
  ReceivedState nothing(*home_, *this, paxos::kNoSlot, batch.ApproximateSize());
  RETURN_IF_ERROR(nothing.Write(batch));
  RETURN_IF_ERROR(nothing.Finish());
  return nothing.Install();
}

// ---- Opening ----

StateMachine::StateMachine(StoreHome& home, std::shared_ptr<Store> store, std::string owner,
                           const MemoryOptions& memory, const State& state, std::string configuration,
                           RevisionTimes times, RevisionJumps jumps, std::shared_ptr<Compaction> compaction,
                           Sessions sessions, LeaseTable leases, AuthTablePtr auth)
    : home_(&home),
      store_(std::move(store)),
      owner_(std::move(owner)),
      memory_(memory),
      found_(state.applied),
      state_(state),
      configuration_(std::move(configuration)),
      times_(std::move(times)),
      jumps_(std::move(jumps)),
      compaction_(std::move(compaction)),
      sessions_(std::move(sessions)),
      leases_(std::move(leases)),
      auth_(std::move(auth)),
      writes_(std::make_unique<StagedWrites>(*store_)),
      newest_(std::make_unique<NewestRecords>(*writes_, memory)) {}

StatusOr<std::unique_ptr<StateMachine>> StateMachine::Open(StoreHome& home, std::shared_ptr<Store> opened,
                                                           const std::string& owner, const MemoryOptions& memory) {
  Store& store = *opened;
  const std::optional<std::string> found = store.Get(MetaKey(Meta::kOwner));
  if (!found.has_value()) {
    leveldb::WriteBatch batch;
    batch.Put(MetaKey(Meta::kOwner), owner);
    batch.Put(MetaKey(Meta::kState), EncodeState(State()));
    store.Write(batch);
  } else if (*found != owner) {
    return absl::FailedPreconditionError(
        "the store belongs to another node, or to this one before it was reformatted; put every directory back where "
        "it came from, or run `decreed rebuild` on the data directory");
  }
  const std::optional<std::string> bytes = store.Get(MetaKey(Meta::kState));
  if (!bytes.has_value()) return absl::DataLossError("the store has no state record");
  ASSIGN_OR_RETURN(const State state, DecodeState(*bytes));
  ASSIGN_OR_RETURN(RevisionTimes times,
                   RevisionTimes::Decode(store.Get(MetaKey(Meta::kRevisionTimes)).value_or(std::string())));
  ASSIGN_OR_RETURN(RevisionJumps jumps,
                   RevisionJumps::Decode(store.Get(MetaKey(Meta::kRevisionJumps)).value_or(std::string())));
  ASSIGN_OR_RETURN(std::shared_ptr<Compaction> compaction, Compaction::Load(opened, state.oldest));
  ASSIGN_OR_RETURN(Sessions sessions, Sessions::Load(store));
  ASSIGN_OR_RETURN(LeaseTable leases, LeaseTable::Load(store));
  ASSIGN_OR_RETURN(AuthTablePtr auth, AuthTable::Decode(store.Get(MetaKey(Meta::kAuth)).value_or(std::string())));
  return std::unique_ptr<StateMachine>(new StateMachine(
      home, std::move(opened), owner, memory, state, store.Get(MetaKey(Meta::kConfiguration)).value_or(std::string()),
      std::move(times), std::move(jumps), std::move(compaction), std::move(sessions), std::move(leases),
      std::move(auth)));
}

// ---- Applying ----

bool StateMachine::ReadAhead(const paxos::SlotCommands& slot, std::vector<std::function<void()>>& reads) {
  Needs needs;
  needs.keys.reserve(slot.commands.size());
  for (const std::string_view command : slot.commands) needs.Add(command);
  std::erase_if(needs.revoked, [this](uint64_t lease) { return RevocationWorkOf(lease) == 0; });
  for (const uint64_t lease : needs.revoked) needs.work += RevocationWorkOf(lease);
  if (!needs.ranges.empty() || needs.work >= kMuchWork) {
    if (slot.slot != state_.applied.Next()) return false;
    // Even if there is nothing to read, the node is to have a turn between any two such slots.
    reads.push_back(needs.ranges.empty() ? std::function<void()>([] {}) : ReadRangesAhead(std::move(needs.ranges)));
  }
  if (!needs.revoked.empty()) reads.push_back(ReadLeasedKeysAhead(std::move(needs.revoked)));
  for (const Lookup& lookup : needs.keys) {
    if (IsInMemory(lookup)) continue;
    RARE_CASE("what a command needs was read ahead of it");
    reads.emplace_back([view = view(), key = std::string(lookup.key), lookup] {
      const std::optional<KeyCounters> counters = view->CountersOf(key);
      if (counters.has_value() && lookup.ReadsValueOf(counters->value_bytes)) view->Get(key);
    });
  }
  return true;
}

std::function<void()> StateMachine::ReadRangesAhead(std::vector<RangeLookup> lookups) {
  ranges_ahead_ = std::make_shared<StoredHeads>(CurrentStore().TakeSnapshot());
  return [ahead = ranges_ahead_, lookups = std::move(lookups)] { ahead->ReadAhead(lookups); };
}

std::function<void()> StateMachine::ReadLeasedKeysAhead(std::vector<uint64_t> leases) {
  return [view = view(), leases = std::move(leases)] {
    for (const uint64_t lease : leases) {
      for (const std::string& key : StoredKeysOfLease(*view->snapshot(), lease)) view->CountersOf(key);
    }
  };
}

bool StateMachine::MustSurviveRestart(const paxos::SlotCommands& slot) const {
  return std::ranges::any_of(slot.commands, ChangesRights) && !IsPlanted(PlantedBug::kRestartForgetsRights);
}

uint64_t StateMachine::ReadProgress() const { return ranges_ahead_ == nullptr ? 0 : ranges_ahead_->bytes_read(); }

std::shared_ptr<StoredHeads> StateMachine::TakeRangesAhead() {
  if (ranges_ahead_ == nullptr) return nullptr;
  if (ranges_ahead_->littered().has_value()) compaction_->OnLittered(*ranges_ahead_->littered());
  if (++range_slots_ == kRangeSlotsMax) {
    range_slots_ = 0;
    BeginCheckpoint();
  }
  return std::exchange(ranges_ahead_, {});
}

bool StateMachine::IsInMemory(const Lookup& lookup) {
  std::optional<KeyCounters> counters;
  if (!newest_->CountersFromMemory(lookup.key, counters)) return false;
  if (!counters.has_value() || !lookup.ReadsValueOf(counters->value_bytes)) return true;
  std::optional<KeyRecord> record;
  return newest_->RecordFromMemory(lookup.key, record);
}

void StateMachine::Apply(std::span<const paxos::SlotCommands> slots, std::vector<paxos::CommandAnswer>* answers) {
  Overlay overlay(*writes_, *newest_, state_.digest);
  overlay.SetAhead(TakeRangesAhead());
  LeaseOperations leases(leases_, state_, *writes_, overlay);
  overlay.SetObserver([this, &leases](const std::string& key, uint64_t former_lease, const KeyRecord& record) {
    leases.MoveKey(key, former_lease, record.counters.lease);
    if (recent_.has_value()) recent_->Add(key, record);
  });
  last_bytes_ = 0;
  for (const paxos::SlotCommands& slot : slots) {
    CHECK_EQ(slot.slot, state_.applied.Next());
    state_.log_time = std::max(state_.log_time, slot.log_time);
    sessions_.Expire(state_.log_time, overlay);
    const uint64_t before = state_.revision;
    for (uint32_t index = 0; index < slot.commands.size(); ++index) {
      const v1::CommandResult result =
          Execute(slot.commands[index], {{.slot = slot.slot, .index = index}, overlay, leases});
      overlay.Digest(ResultBytes(result));
      if (answers != nullptr) {
        answers->push_back({.slot = slot.slot, .index = index, .bytes = result.SerializeAsString()});
      }
    }
    if (state_.revision != before) {
      times_.Note(state_.written_at, before);
      state_.written_at = state_.log_time;
    }
    if (!slot.configuration.empty()) {
      configuration_ = slot.configuration;
      overlay.PutMeta(Meta::kConfiguration, configuration_);
      overlay.Digest(configuration_);
    }
    sessions_.EndSlot(overlay);
    state_.applied = slot.slot;
    state_.digest = overlay.digest();
    if (writes_->IsFull()) Flush(overlay);
  }
  Flush(overlay);
}

void StateMachine::Flush(Overlay& overlay) {
  sessions_.Write(overlay);
  if (times_.TakeChanged()) overlay.PutMeta(Meta::kRevisionTimes, times_.Encode());
  overlay.PutMeta(Meta::kState, EncodeState(state_));
  last_bytes_ += overlay.bytes();
  overlay.Flush();
  writes_->Seal(state_.applied.value());
  // Nothing is removed before the store knows that it cannot be read any more.
  if (writes_->IsFull() || state_.oldest != compaction_->oldest()) writes_->WriteOut();
  compaction_->SetOldest(state_.oldest);
  view_.reset();
}

Store& StateMachine::CurrentStore() {
  writes_->WriteOut();
  return *store_;
}

void StateMachine::BeginCheckpoint() { CurrentStore().BeginFlush(); }

uint64_t StateMachine::Position::Number() const {
  CHECK_LT(index, 1u << kIndexBits) << "slot " << slot;
  return slot.value() << kIndexBits | index;
}

v1::CommandResult StateMachine::Execute(std::string_view bytes, const Context& context) {
  Overlay& overlay = context.overlay;
  v1::CommandResult result;
  std::optional<v1::Command> command = ParseCommand(bytes);
  if (!command.has_value() || !IsWellFormed(*command)) {
    RARE_CASE("a malformed command was applied");
    result.set_refusal(v1::CommandResult::REFUSAL_MALFORMED);
  } else if (auth_->is_enabled() && !Authorize(*command, context, result)) {
    RARE_CASE("a command was denied when it was applied");
  } else if (IsAdministrative(*command) && !PassesGuard(*command, overlay, result)) {
    // Below feature level 9, no node proposes such a command with a guard.
  } else if (command->has_auth()) {
    ChangeUsers(command->auth(), overlay, result);
  } else if (command->has_open_session()) {
    OpenSession(*command, context.position, overlay, result);
  } else if (command->has_close_session()) {
    CloseSession(*command, overlay, result);
  } else if (command->has_compact()) {
    Compact(command->compact(), result);
  } else if (command->has_jump()) {
    Jump(command->jump(), overlay, result);
  } else if (command->session() != 0) {
    ExecuteInSession(*command, context, result);
  } else {
    ExecuteOnKeys(*command, context, result);
  }
  // A repeated answer keeps the epoch and revision that it had the first time.
  if (result.store_epoch() == 0) Stamp(result);
  return result;
}

bool StateMachine::Authorize(v1::Command& command, const Context& context, v1::CommandResult& result) {
  if (IsPlanted(PlantedBug::kRightsTrustedOnApply)) return true;
  const Rights rights(*auth_, command.principal());
  Denial denial = rights.CheckCommand(command);
  if (denial == Denial::kNone && command.has_revoke_lease() && !rights.is_unlimited()) {
    for (const std::string& key : context.leases.KeysOf(command.revoke_lease().lease())) {
      if (denial == Denial::kNone) denial = rights.CheckKey(Right::kWrite, key);
    }
  }
  result.set_refusal(RefusalFor(denial));
  if (denial == Denial::kNone && HidesSession(rights, command.session()))
    result.set_refusal(v1::CommandResult::REFUSAL_SESSION_UNKNOWN);
  if (command.has_open_session() && rights.user() != nullptr)
    command.mutable_open_session()->set_owner(rights.SessionOwner());
  return result.refusal() == v1::CommandResult::REFUSAL_NONE;
}

void StateMachine::ChangeUsers(const v1::AuthOperation& operation, Overlay& overlay, v1::CommandResult& result) {
  if (!CheckAuthOperation(operation).ok()) return result.set_refusal(v1::CommandResult::REFUSAL_LIMIT);
  v1::AuthState changed = auth_->state();
  result.set_refusal(ChangeAuth(operation, changed));
  if (result.refusal() != v1::CommandResult::REFUSAL_NONE) return;
  overlay.Put(MetaKey(Meta::kAuth), changed.SerializeAsString());
  auth_ = std::make_shared<const AuthTable>(std::move(changed));
}

void StateMachine::Stamp(v1::CommandResult& result) const {
  result.set_revision(state_.revision);
  result.set_store_epoch(state_.epoch);
}

void StateMachine::ExecuteOnKeys(v1::Command& command, const Context& context, v1::CommandResult& result) {
  Overlay& overlay = context.overlay;
  if (!CheckCommand(command).ok()) return result.set_refusal(v1::CommandResult::REFUSAL_LIMIT);
  if (!PassesGuard(command, overlay, result)) return;
  if (IsLeaseCommand(command)) return context.leases.Execute(command, context.position.Number(), result);
  LeaseQuota leases(leases_, state_.log_time);
  Revision next{.main = state_.revision + 1};
  if (command.has_txn()) {
    Transaction transaction(*command.mutable_txn(), overlay, leases, next.main, result);
    transaction.Run();
    transaction.Commit(overlay);
  } else {
    KeyOperations(overlay, leases, next, result).Execute(command);
  }
  if (result.changed()) state_.revision = next.main;
}

void StateMachine::Compact(const v1::CompactOperation& compact, v1::CommandResult& result) {
  if (compact.revision() > state_.revision) return result.set_refusal(v1::CommandResult::REFUSAL_REVISION);
  const uint64_t oldest = compact.revision() == 0 ? state_.revision : compact.revision();
  if (oldest > state_.oldest) {
    result.set_changed(true);
    state_.oldest = oldest;
    times_.Forget(oldest);
  }
  result.set_oldest_revision(state_.oldest);
}

void StateMachine::Jump(const v1::JumpOperation& jump, Overlay& overlay, v1::CommandResult& result) {
  if (jump.revision_min() > RevisionJumps::kClockMaxUs) return result.set_refusal(v1::CommandResult::REFUSAL_LIMIT);
  if (jump.revision_min() == 0 ? jumps_.HasJumpedIn(state_.epoch) : state_.revision >= jump.revision_min()) return;
  state_.revision = jumps_.Jump(state_.epoch, state_.revision, jump.clock_us(), jump.revision_min(), jump.is_short());
  overlay.PutMeta(Meta::kRevisionJumps, jumps_.Encode());
  result.set_changed(true);
}

// ---- Sessions ----

void StateMachine::OpenSession(const v1::Command& command, const Position& position, Overlay& overlay,
                               v1::CommandResult& result) {
  const uint64_t session = command.open_session().id_base() + position.Number();
  if (sessions_.Open(session, command.open_session(), state_.log_time, overlay)) {
    result.set_session(session);
  } else {
    result.set_refusal(v1::CommandResult::REFUSAL_TOO_MANY_SESSIONS);
  }
}

void StateMachine::CloseSession(const v1::Command& command, Overlay& overlay, v1::CommandResult& result) {
  if (!sessions_.Close(command.session(), state_.log_time, overlay)) {
    result.set_refusal(v1::CommandResult::REFUSAL_SESSION_UNKNOWN);
  }
}

void StateMachine::ExecuteInSession(v1::Command& command, const Context& context, v1::CommandResult& result) {
  Overlay& overlay = context.overlay;
  const SessionRequest request{.session = command.session(),
                               .number = command.number(),
                               .floor = command.first_unanswered(),
                               .hash = RequestHash(command)};
  std::string answer;
  const Sessions::Verdict verdict = sessions_.Admit(request, state_.log_time, overlay, answer);
  switch (verdict) {
    case Sessions::Verdict::kNew:
      if (command.has_settle()) return Settle(command, overlay, result);
      return ExecuteAndKeep(request, command, context, result);
    case Sessions::Verdict::kRepeated:
      CHECK(result.ParseFromString(answer)) << "an answer of our own making";
      return;
    case Sessions::Verdict::kUnknown:
      return result.set_refusal(v1::CommandResult::REFUSAL_SESSION_UNKNOWN);
    case Sessions::Verdict::kBelowFloor:
      return result.set_refusal(v1::CommandResult::REFUSAL_BELOW_FLOOR);
    case Sessions::Verdict::kFull:
      return result.set_refusal(v1::CommandResult::REFUSAL_SESSION_FULL);
    case Sessions::Verdict::kReused:
      // The number belongs to the request that is to be settled.
      if (command.has_settle()) return Settle(command, overlay, result);
      return result.set_refusal(v1::CommandResult::REFUSAL_NUMBER_REUSED);
    case Sessions::Verdict::kSettled:
      if (command.has_settle()) return Settle(command, overlay, result);
      return result.set_refusal(v1::CommandResult::REFUSAL_SETTLED);
  }
}

void StateMachine::ExecuteAndKeep(const SessionRequest& request, v1::Command& command, const Context& context,
                                  v1::CommandResult& result) {
  Overlay& overlay = context.overlay;
  const size_t previous_bytes = sessions_.IsLegacy(request.session) ? legacy::PreviousBytes(command, overlay) : 0;
  ExecuteOnKeys(command, context, result);
  Stamp(result);
  if (previous_bytes > 0) legacy::NoteBytes(previous_bytes, result);
  sessions_.Keep(request, result.SerializeAsString(), overlay);
}

void StateMachine::Settle(const v1::Command& command, Overlay& overlay, v1::CommandResult& result) {
  v1::CommandResult& settled = *result.mutable_settled();
  if (const auto ended = sessions_.Find(command.session(), command.number(), overlay)) {
    CHECK(settled.ParseFromString(*ended)) << "an answer of our own making";
    return;
  }
  RARE_CASE("a request was settled that had not come yet");
  settled.set_refusal(v1::CommandResult::REFUSAL_SETTLED);
  Stamp(settled);
  sessions_.Settle(command.session(), command.number(), settled.SerializeAsString(), overlay);
}

}  // namespace decree::kv
