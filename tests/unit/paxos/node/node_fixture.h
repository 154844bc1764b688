#pragma once
// One node on a log in memory, with a state machine that repeats what it is told, and nobody else but the test.

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "paxos/node/node.h"
#include "tests/support/core_fixture.h"
#include "tests/support/log_in_memory.h"

namespace decree::paxos {

// Answers every command with its own text and where it was executed.
// Its snapshots have a command in each piece.
class EchoMachine final : public StateMachine {
 public:
  Slot applied() const override { return applied_; }
  Slot durable() const override { return durable_; }
  void BeginCheckpoint() override { durable_ = applied_; }
  std::string configuration() const override { return configuration_; }
  LogTime log_time() const override { return {}; }
  uint64_t digest() const override { return commands.size(); }
  Duration Pause() const override { return is_full ? Duration::max() : pause; }
  bool ReadAhead(const SlotCommands& slot, std::vector<std::function<void()>>& reads) override {
    if (!needs_disk(slot.slot)) return true;
    if (reads_next_only && slot.slot != applied_.Next()) return false;
    reads.emplace_back([this, slot = slot.slot] { on_read(slot); });
    return true;
  }
  uint64_t ReadProgress() const override { return read_progress; }
  void Apply(std::span<const SlotCommands> slots, std::vector<CommandAnswer>* answers) override {
    for (const SlotCommands& slot : slots) {
      CHECK_EQ(slot.slot, applied_.Next());
      applied_ = slot.slot;
      if (!slot.configuration.empty()) configuration_ = slot.configuration;
      for (uint32_t index = 0; index < slot.commands.size(); ++index) {
        commands.emplace_back(slot.commands[index]);
        if (answers == nullptr) continue;
        ++answered;
        answers->push_back({.slot = slot.slot, .index = index, .bytes = std::string(slot.commands[index])});
      }
    }
  }

  std::shared_ptr<const SnapshotReader> TakeSnapshot() override { return std::make_shared<const Reader>(*this); }
  std::unique_ptr<SnapshotWriter> ReceiveSnapshot(Slot slot, uint64_t bytes) override {
    return std::make_unique<Writer>(*this, slot, bytes);
  }
  Slot installed() const override { return installed_; }
  Status GiveUp(uint64_t bytes) override {
    if (room < bytes) return absl::ResourceExhaustedError("there is no room at all");
    commands.clear();
    applied_ = durable_ = installed_ = kNoSlot;
    has_state_ = false;
    return OkStatus();
  }
  bool has_state() const override { return has_state_; }

  std::vector<std::string> commands;
  size_t answered = 0;
  uint64_t read_progress = 0;
  bool reads_next_only = false;
  bool is_full = false;
  Duration pause = Duration::zero();
  std::function<bool(Slot)> needs_disk = [](Slot) { return false; };
  std::function<void(Slot)> on_read = [](Slot) {};
  bool refuses = false;                 // states of others
  uint64_t room = UINT64_MAX;           // for them: half of it while there is a state here
  std::string configuration_of_others;  // in their states

 private:
  class Reader final : public SnapshotReader {
   public:
    explicit Reader(const EchoMachine& machine) : slot_(machine.applied_), commands_(machine.commands) {}
    Slot slot() const override { return slot_; }
    uint64_t bytes() const override { return commands_.size(); }
    SnapshotPiece Read(const std::string& position, size_t) const override {
      const size_t index = position.size();
      const bool is_last = index + 1 >= commands_.size();
      return {.bytes = commands_.empty() ? "" : commands_[index], .next = std::string(is_last ? 0 : index + 1, '.')};
    }

   private:
    const Slot slot_;
    const std::vector<std::string> commands_;
  };
  class Writer final : public SnapshotWriter {
   public:
    Writer(EchoMachine& machine, Slot slot, uint64_t bytes) : machine_(machine), slot_(slot), bytes_(bytes) {}
    Status Write(std::string_view piece) override {
      if (machine_.refuses) return absl::UnavailableError("it is refused");
      const uint64_t room = machine_.has_state_ ? machine_.room / 2 : machine_.room;
      if (room < bytes_) return absl::ResourceExhaustedError("there is no room");
      commands_.emplace_back(piece);
      return OkStatus();
    }
    Status Finish() override { return OkStatus(); }
    Status Install() override {
      machine_.commands = commands_;
      machine_.configuration_ = machine_.configuration_of_others;
      machine_.applied_ = machine_.durable_ = machine_.installed_ = slot_;
      machine_.has_state_ = true;
      return OkStatus();
    }

   private:
    EchoMachine& machine_;
    const Slot slot_;
    const uint64_t bytes_;
    std::vector<std::string> commands_;
  };

  bool has_state_ = true;
  Slot installed_;
  Slot applied_;
  Slot durable_;
  std::string configuration_;
};

class FakeClock final : public Clock {
 public:
  Time Now() const override { return now; }
  Time now = kStart;
};

class FakeTransport final : public Transport {
 public:
  void Send(Envelope envelope) override {
    on_send(envelope);
    sent.push_back(std::move(envelope));
  }
  std::function<void(const Envelope&)> on_send = [](const Envelope&) {};
  std::vector<Envelope> sent;
};

class NodeTest : public testing::Test {
 protected:
  std::unique_ptr<Node> Start(SegmentLog& log, StateMachine& machine, const Options& options = {}) {
    ++life_;
    auto node = Node::Start(options, log, machine, transport_, clock_, Life(life_), life_);
    CHECK(node.ok()) << node.status();
    return *std::move(node);
  }
  // Lets time pass until the node has nothing more to do by itself.
  void Pass(Node& node, Duration duration) {
    for (const Time end = clock_.now + duration; clock_.now < end;) {
      clock_.now += Milliseconds(10);
      node.Turn();
    }
  }
  // A node alone leads, and these commands are executed, each in a slot of its own.
  void LeadAndExecute(Node& node, const std::vector<std::string>& commands) {
    Pass(node, Seconds(2));
    for (const std::string& command : commands) {
      node.Propose(command, kTimeNever, [](ProposalEnd) {});
      node.Turn();
    }
  }
  void AnswerAs(uint32_t voter, const Envelope& sent, Node& node) {
    const std::optional<Message> answer = YesTo(sent.message);
    if (answer.has_value()) node.OnMessage(From(voter, sent.from.value(), *answer));
  }
  // With the help of n2.
  void LeadOfThree(Node& node) {
    while (node.replica().role() != Role::kLeader) {
      Pass(node, Milliseconds(10));
      for (const Envelope& sent : std::exchange(transport_.sent, {})) {
        if (sent.to == NodeId(2)) AnswerAs(2, sent, node);
      }
      node.Turn();
    }
  }
  OnProposalEnd Into(std::vector<ProposalEnd>& ends) {
    return [&ends](ProposalEnd end) { ends.push_back(std::move(end)); };
  }

  FakeClock clock_;
  FakeTransport transport_;
  uint64_t life_ = 0;
};

}  // namespace decree::paxos
