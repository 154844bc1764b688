#include "tests/sim/sim_machine.h"

#include <utility>

#include <glog/logging.h>

#include "kv/result.h"
#include "paxos/base/rare_case.h"
#include "tests/support/simulated_file_system.h"

namespace decree::sim {
namespace {

constexpr char kDataDirectory[] = "data";
constexpr char kStoreDirectory[] = "data/store";
// So small that it flushes and merges.
constexpr kv::StoreOptions kStoreOptions{.write_buffer_bytes = 8 << 10, .block_cache_bytes = 64 << 10};

// How often LevelDB has to wait with its work where the store is slow.
constexpr int kPutOffMax = 30;
// So few that some records are forgotten.
constexpr size_t kFewBytes = 2 << 10;

}  // namespace

SimMachine::SimMachine(paxos::FileSystem& files, const std::string& owner, bool is_narrow, bool is_slow,
                       OnApplied on_applied, OnInstalled on_installed, std::function<void()> make_room)
    : files_(files),
      env_(std::move(make_room)),
      is_narrow_(is_narrow),
      is_slow_(is_slow),
      on_applied_(std::move(on_applied)),
      on_installed_(std::move(on_installed)) {
  CHECK(files.CreateDirectory(kDataDirectory).ok());
  StatusOr<std::unique_ptr<kv::StoreHome>> home = kv::StoreHome::Open(files_, kStoreDirectory, kStoreOptions, env_);
  if (home.ok()) home_ = *std::move(home);
  Settle();
  CHECK(home_ != nullptr) << home.status();
  StatusOr<std::unique_ptr<kv::StateMachine>> machine = kv::StateMachine::Open(
      *home_, owner,
      {.key_index_bytes = 0, .record_cache_bytes = kFewBytes, .index_pages_at_open = 1, .index_page_keys = 2});
  CHECK(machine.ok()) << machine.status();
  machine_ = *std::move(machine);
}

SimMachine::~SimMachine() {
  // LevelDB waits for what it has scheduled.
  env_.RunScheduled();
}

void SimMachine::EndIfCrashed() const {
  if (files_.crashed()) throw paxos::SimulatedCrash();
}

void SimMachine::Settle() const {
  put_off_ = 0;
  env_.RunScheduled();
  EndIfCrashed();
}

void SimMachine::SettleInTime() {
  if (!is_slow_ || ++put_off_ > kPutOffMax) return Settle();
  EndIfCrashed();
}

Duration SimMachine::Pause() const {
  const Duration pause = machine_->Pause();
  if (pause < Duration::max() || ++put_off_ <= kPutOffMax) return pause;
  RARE_CASE("nothing could be applied before the store had done its work");
  Settle();
  return machine_->Pause();
}

void SimMachine::Apply(std::span<const paxos::SlotCommands> slots, std::vector<paxos::CommandAnswer>* answers) {
  std::vector<paxos::CommandAnswer> given;
  machine_->Apply(slots, &given);
  // Before the process can end: these slots may be durable by then, and never be applied here again.
  on_applied_(slots, given, machine_->digest());
  if (answers != nullptr) answers->insert(answers->end(), given.begin(), given.end());
  SettleInTime();
  if (const std::function<void()> removal = machine_->TakeRemoval()) removal();
  // Slots are applied between reading a page of the index and adding it.
  machine_->FinishIndexLoad();
  if (const std::function<void()> load = machine_->TakeIndexLoad()) load();
  SettleInTime();
}

void SimMachine::BeginCheckpoint() {
  machine_->BeginCheckpoint();
  SettleInTime();
}

// ---- Snapshots ----

// Settles after each step, and before LevelDB is closed.
class SimMachine::Receiving final : public paxos::SnapshotWriter {
 public:
  Receiving(SimMachine& machine, std::unique_ptr<paxos::SnapshotWriter> writer)
      : machine_(machine), writer_(std::move(writer)) {}
  ~Receiving() override { machine_.env_.RunScheduled(); }

  Status Write(std::string_view piece) override {
    if (machine_.is_narrow_ && machine_.has_state()) return absl::ResourceExhaustedError("there is room for one state");
    return Settled(writer_->Write(piece));
  }
  Status Finish() override { return Settled(writer_->Finish()); }
  Status Install() override {
    machine_.Settle();  // LevelDB waits for its work where a store is closed.
    RETURN_IF_ERROR(Settled(writer_->Install()));
    machine_.on_installed_(machine_.applied(), machine_.machine_->digest());
    return OkStatus();
  }

 private:
  Status Settled(Status status) {
    machine_.Settle();
    return status;
  }

  SimMachine& machine_;
  const std::unique_ptr<paxos::SnapshotWriter> writer_;
};

std::unique_ptr<paxos::SnapshotWriter> SimMachine::ReceiveSnapshot(paxos::Slot slot, uint64_t bytes) {
  return std::make_unique<Receiving>(*this, machine_->ReceiveSnapshot(slot, bytes));
}

Status SimMachine::GiveUp(uint64_t bytes) {
  Settle();
  const Status given_up = machine_->GiveUp(bytes);
  Settle();
  return given_up;
}

// ---- What clients see ----

KeyReading SimMachine::ReadKey(const std::string& key) const {
  const auto view = machine_->view();
  KeyReading reading{.revision = view->state().revision, .cell = {}};
  const std::optional<kv::KeyRecord> record = view->Get(key);
  CHECK(machine_->Get(key) == record) << "key " << key << ": the cache says otherwise than the store";
  if (record.has_value()) {
    reading.cell = check::Cell{.value = record->value,
                               .create_revision = record->counters.create_revision,
                               .mod_revision = record->counters.modified.main,
                               .version = record->counters.version};
  }
  return reading;
}

WriteAnswer SimMachine::ReadAnswer(const std::string& bytes) const {
  WriteAnswer answer;
  CHECK(answer.result.ParseFromString(bytes));
  answer.oldest = machine_->state().oldest;
  if (kv::Telling(answer.result).previous_revision() == 0) return answer;
  std::optional<kv::Records> records;
  if (!machine_->RecordsFromMemory(answer.result, records)) records = machine_->view()->RecordsOf(answer.result);
  if (records.has_value()) {
    const v1::KeyValue& kv = records->front();
    answer.previous = check::Cell{.value = kv.value(),
                                  .create_revision = kv.create_revision(),
                                  .mod_revision = kv.mod_revision(),
                                  .version = kv.version()};
  }
  return answer;
}

}  // namespace decree::sim
