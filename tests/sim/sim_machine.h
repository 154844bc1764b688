#pragma once
// The real state machine on a real LevelDB, on the simulated disk, open to the simulator's eyes.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kv/state_machine.h"
#include "paxos/base/state_machine.h"
#include "tests/support/contained_file_system.h"
#include "tests/support/history.h"
#include "tests/support/manual_env.h"

namespace decree::sim {

// What a key holds, and the revision of the store at that moment.
struct KeyReading {
  uint64_t revision = 0;
  std::optional<check::Cell> cell;
};

// How a write that was applied ended.
struct WriteAnswer {
  v1::CommandResult result;
  std::optional<check::Cell> previous;  // that the result, or the one of the request that it has settled, tells of
  uint64_t oldest = 0;                  // the oldest revision that can be read where it was answered
  bool is_verbatim = true;              // false if `result` was rebuilt from a response of the service
};

class SimMachine final : public paxos::StateMachine {
 public:
  // Called after every application of slots, with their answers and the digest that they led to.
  using OnApplied =
      std::function<void(std::span<const paxos::SlotCommands>, std::span<const paxos::CommandAnswer>, uint64_t digest)>;

  // Called when a state of another node was installed, with its slot and digest.
  using OnInstalled = std::function<void(paxos::Slot, uint64_t digest)>;

  // Throws SimulatedCrash if the process ends while it opens the store.
  // `is_narrow`: the disk has no room for another state beside this one. `is_slow`: LevelDB does its background work
  // late.
  // `make_room`: called when LevelDB waits for it.
  SimMachine(paxos::FileSystem& files, const std::string& owner, bool is_narrow, bool is_slow, OnApplied on_applied,
             OnInstalled on_installed, std::function<void()> make_room);
  ~SimMachine() override;

  paxos::Slot applied() const override { return machine_->applied(); }
  paxos::Slot durable() const override { return machine_->durable(); }
  void BeginCheckpoint() override;
  std::string configuration() const override { return machine_->configuration(); }
  paxos::LogTime log_time() const override { return machine_->log_time(); }
  uint64_t digest() const override { return machine_->digest() ^ (is_spoilt ? 1 : 0); }
  Duration Pause() const override;
  bool MustSurviveRestart(const paxos::SlotCommands& slot) const override { return machine_->MustSurviveRestart(slot); }
  bool ReadAhead(const paxos::SlotCommands& slot, std::vector<std::function<void()>>& reads) override {
    return machine_->ReadAhead(slot, reads);
  }
  void Apply(std::span<const paxos::SlotCommands> slots, std::vector<paxos::CommandAnswer>* answers) override;
  std::shared_ptr<const paxos::SnapshotReader> TakeSnapshot() override { return machine_->TakeSnapshot(); }
  std::unique_ptr<paxos::SnapshotWriter> ReceiveSnapshot(paxos::Slot slot, uint64_t bytes) override;
  paxos::Slot installed() const override { return machine_->installed(); }
  Status GiveUp(uint64_t bytes) override;
  bool has_state() const override { return machine_->has_state(); }

  kv::StateMachine& machine() { return *machine_; }
  uint64_t revision() const { return machine_->state().revision; }

  // Throws SimulatedCrash if the process has ended within LevelDB, which is told from then on that all goes well.
  void EndIfCrashed() const;

  // It has come to another state than it should.
  bool is_spoilt = false;

  std::shared_ptr<const kv::View> view() const { return machine_->view(); }
  KeyReading ReadKey(const std::string& key) const;
  // The state machine's answer to a command, as a client gets it.
  WriteAnswer ReadAnswer(const std::string& bytes) const;

 private:
  class Receiving;

  // Runs what LevelDB has scheduled. Throws SimulatedCrash if the process has ended meanwhile.
  void Settle() const;
  // The same, if it is time for that.
  void SettleInTime();

  check::ContainedFileSystem files_;
  mutable check::ManualEnv env_;
  const bool is_narrow_;
  const bool is_slow_;
  mutable int put_off_ = 0;  // how often LevelDB has had to wait with its work since the last time
  const OnApplied on_applied_;
  const OnInstalled on_installed_;
  std::unique_ptr<kv::StoreHome> home_;
  std::unique_ptr<kv::StateMachine> machine_;
};

}  // namespace decree::sim
