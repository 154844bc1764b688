#include "kv/history/compaction.h"

#include <stdlib.h>

#include <filesystem>
#include <map>
#include <set>
#include <thread>

#include "paxos/base/random.h"
#include "paxos/fs/posix_file_system.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

using Contents = std::map<std::string, std::string>;

class CompactionTest : public testing::Test {
 protected:
  Contents Read(uint64_t revision) {
    Contents contents;
    const auto next = kv_->machine().view()->Scan(
        {.first = "", .end = ""}, revision,
        [&](std::string_view key, const KeyRecord& record) { return contents.emplace(key, record.value).second; });
    EXPECT_TRUE(next.ok() && !next->has_value()) << "revision " << revision << ": " << next.status();
    return contents;
  }
  void RemoveAll() {
    while (kv_->RemoveSome()) {
    }
  }
  // The keys that the store has of clients' keys: heads, changes and signposts.
  std::vector<std::string> Records() {
    std::vector<std::string> keys;
    const std::set<char> kinds = {'h', 'r', 'v'};
    kv_->store().TakeSnapshot()->Scan("", "\xff", [&](std::string_view key, std::string_view) {
      if (kinds.contains(key[4])) keys.emplace_back(key);
      return true;
    });
    return keys;
  }

  paxos::SimulatedFileSystem files_{1};
  std::unique_ptr<OpenStore> kv_ = std::make_unique<OpenStore>(files_);
};

TEST_F(CompactionTest, WhatOnlyOlderRevisionsNeedGoes) {
  kv_->Apply({PutCommand("a", "1"), PutCommand("a", "2"), PutCommand("b", "3"), PutCommand("a", "4")});
  const v1::CommandResult result = kv_->ApplyOne(CompactCommand(4));
  EXPECT_TRUE(result.changed());
  EXPECT_EQ(result.revision(), 5u) << "a compaction takes no revision";
  RemoveAll();
  EXPECT_EQ(Read(4), (Contents{{"a", "2"}, {"b", "3"}}));
  EXPECT_EQ(Read(5), (Contents{{"a", "4"}, {"b", "3"}}));
  EXPECT_EQ(kv_->store().Get(ChangeKey({.main = 2})), std::nullopt);
  EXPECT_EQ(kv_->ValueOf("a"), "4");
}

TEST_F(CompactionTest, AReadBelowIsRefusedAndNamesTheOldestRevision) {
  kv_->Apply({PutCommand("a", "1"), PutCommand("a", "2"), PutCommand("a", "3")});
  const std::shared_ptr<const View> before = kv_->machine().view();
  kv_->ApplyOne(CompactCommand(3));
  const auto visit = [](std::string_view, const KeyRecord& record) { return record.value == "1"; };
  const auto refused = kv_->machine().view()->Scan({.first = "", .end = ""}, 2, visit);
  EXPECT_TRUE(absl::IsOutOfRange(refused.status()));
  EXPECT_THAT(refused.status().ToString(), HasSubstr("revision 2 was compacted; the oldest that can be read is 3"));
  RemoveAll();
  EXPECT_TRUE(before->Scan({.first = "", .end = ""}, 2, visit).ok()) << "a read that has begun goes on";
}

TEST_F(CompactionTest, ARevisionThatDoesNotExistYetIsRefusedAndAnOldOneChangesNothing) {
  kv_->ApplyOne(PutCommand("a", "1"));
  EXPECT_EQ(kv_->ApplyOne(CompactCommand(3)).refusal(), v1::CommandResult::REFUSAL_REVISION);
  EXPECT_TRUE(kv_->ApplyOne(CompactCommand(2)).changed());
  for (const uint64_t revision : {0, 1, 2}) {  // 0: the newest
    const v1::CommandResult result = kv_->ApplyOne(CompactCommand(revision));
    EXPECT_EQ(result.refusal(), v1::CommandResult::REFUSAL_NONE);
    EXPECT_FALSE(result.changed());
    EXPECT_EQ(result.oldest_revision(), 2u);
  }
}

TEST_F(CompactionTest, DeletedKeysLeaveNothing) {
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 20; ++i) kv_->Apply({PutCommand("a", "x"), PutCommand(std::string("b\0c", 3), "x")});
    kv_->Apply({DeleteCommand("a"), DeleteCommand(std::string("b\0c", 3))});
  }
  kv_->ApplyOne(CompactCommand(kv_->machine().state().revision));
  RemoveAll();
  EXPECT_EQ(Records().size(), 2u) << "the newest delete and its signpost stay, for watches";
  kv_->Apply({PutCommand("z", ""), CompactCommand(0)});
  RemoveAll();
  EXPECT_EQ(Records().size(), 2u) << "the head and the change of z";
}

// Against a model, with closings of the store that lose what LevelDB had in memory: all that was applied since is
// applied again.
TEST_F(CompactionTest, EveryRevisionThatCanBeReadIsAsItWas) {
  constexpr int kKeys = 7;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    kv_.reset();
    files_.Replace();
    kv_ = std::make_unique<OpenStore>(files_);
    Random random(seed);
    std::vector<std::string> log;
    std::vector<Contents> states = {{}, {}};  // by revision
    for (int i = 0; i < 400; ++i) {
      const std::string key(1, static_cast<char>('a' + random.Below(kKeys)));
      const std::string value(random.Below(2000), static_cast<char>('a' + i % 26));
      const uint64_t newest = states.size() - 1;
      Contents state = states.back();
      if (random.Chance(0.05)) {
        log.push_back(CompactCommand(random.Between(kv_->machine().state().oldest, newest)));
      } else if (random.Chance(0.3)) {
        log.push_back(DeleteCommand(key));
        if (state.erase(key) > 0) states.push_back(state);
      } else {
        log.push_back(PutCommand(key, value));
        state[key] = value;
        states.push_back(state);
      }
      kv_->ApplyOne(log.back());
      if (random.Chance(0.2)) kv_->RemoveSome();
      if (random.Chance(0.02)) {
        kv_.reset();
        kv_ = std::make_unique<OpenStore>(files_);
        while (kv_->machine().applied().value() < log.size()) {
          kv_->ApplyOne(log[kv_->machine().applied().value()]);
          if (random.Chance(0.2)) kv_->RemoveSome();
        }
      }
      ASSERT_EQ(kv_->machine().state().revision, states.size() - 1);
      const uint64_t oldest = kv_->machine().state().oldest;
      for (const uint64_t revision : {oldest, random.Between(oldest, states.size() - 1), states.size() - 1}) {
        ASSERT_EQ(Read(revision), states[revision]) << "revision " << revision << " of " << oldest << " on";
      }
    }
  }
}

TEST_F(CompactionTest, TheReplicasAgreeWhateverTheyHaveRemoved) {
  paxos::SimulatedFileSystem other_files(2);
  OpenStore other(other_files);
  for (int i = 0; i < 50; ++i) {
    for (const std::string& command : {PutCommand("a", std::to_string(i)), CompactCommand(i), DeleteCommand("a")}) {
      EXPECT_EQ(kv_->ApplyOne(command).SerializeAsString(), other.ApplyOne(command).SerializeAsString());
    }
    kv_->RemoveSome();
  }
  EXPECT_EQ(kv_->machine().digest(), other.machine().digest());
}

TEST_F(CompactionTest, NothingIsRemovedWhileTheStoreCannotKeepUp) {
  kv_->Apply({PutCommand("a", "1"), PutCommand("a", "2")});
  kv_->ApplyOne(CompactCommand(3));
  while (kv_->machine().Pause() < Duration::max()) {
    leveldb::WriteBatch batch;
    batch.Put("other", std::string(10'000, '.'));
    kv_->store().Write(batch);
  }
  EXPECT_EQ(kv_->machine().TakeRemoval(), nullptr);
  kv_->RunScheduled();
  EXPECT_NE(kv_->machine().TakeRemoval(), nullptr);
}

// LevelDB merges tables that single reads have looked through often, and removal reads much.
TEST_F(CompactionTest, RemovalHasNoTablesMerged) {
  for (const int puts : {700, 700, 700, 10}) {
    for (int i = 0; i < puts; ++i) kv_->ApplyOne(PutCommand(std::string(1, static_cast<char>('a' + i % 5)), "1"));
    kv_->Checkpoint();
  }
  kv_->ApplyOne(CompactCommand(kv_->machine().state().revision));
  const auto tables = files_.List(kStorePath);
  ASSERT_TRUE(tables.ok()) << tables.status();
  ASSERT_TRUE(kv_->RemoveSome());
  for (const std::string& name : *tables) EXPECT_TRUE(files_.Exists(StrCat(kStorePath, "/", name))) << name;
}

// ---- Room on disk: on the machine's own files, for LevelDB merges on a thread of its own ----

class CompactionOnDiskTest : public testing::Test {
 protected:
  CompactionOnDiskTest() {
    CHECK(mkdtemp(path_.data()) != nullptr);
    auto home = StoreHome::Open(files_, path_ + "/store", {.write_buffer_bytes = 1 << 20});
    CHECK(home.ok()) << home.status();
    home_ = std::move(*home);
    auto machine = StateMachine::Open(*home_, kOwner);
    CHECK(machine.ok()) << machine.status();
    machine_ = std::move(*machine);
  }
  ~CompactionOnDiskTest() override {
    machine_.reset();
    home_.reset();
    std::filesystem::remove_all(path_);
  }

  // A store that cannot keep up takes no commands, and hands out no removal.
  void AwaitStore() {
    while (machine_->Pause() == Duration::max()) std::this_thread::sleep_for(Milliseconds(1));
  }
  void Apply(const std::string& command) {
    AwaitStore();
    const paxos::SlotCommands slot{.slot = machine_->applied().Next(), .log_time = {}, .commands = {command}};
    machine_->Apply({&slot, 1}, nullptr);
  }
  bool Work() {
    bool has_worked = false;
    for (std::function<void()> step; (step = machine_->TakeRemoval()) || (step = machine_->TakeMerge());) {
      step();
      has_worked = true;
    }
    return has_worked;
  }
  // Compacts all that there is, and waits until the store is smaller than that. False if it never is.
  bool CompactsTo(uint64_t bytes) {
    static_cast<void>(machine_->view());
    Apply(CompactCommand(machine_->state().revision));
    // The work waits while LevelDB is busy.
    for (int i = 0; i < 2000 && machine_->SizeBytes() >= bytes; ++i) {
      if (!Work()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return machine_->SizeBytes() < bytes;
  }

  std::string path_ = testing::TempDir() + "/decree_compaction_XXXXXX";
  paxos::PosixFileSystem files_;
  std::unique_ptr<StoreHome> home_;
  std::unique_ptr<StateMachine> machine_;
};

TEST_F(CompactionOnDiskTest, TheRoomComesBack) {
  for (int i = 0; i < 20'000; ++i) Apply(PutCommand(StrCat("key", i % 100), std::string(2000, 'v')));
  EXPECT_GT(machine_->SizeBytes(), 30u << 20);
  EXPECT_FALSE(Work());
  EXPECT_TRUE(CompactsTo(10u << 20));
  EXPECT_EQ(machine_->Get("key7")->value.size(), 2000u);
}

TEST_F(CompactionOnDiskTest, NothingIsMergedForLessThanIsWanted) {
  for (int i = 0; i < 20'000; ++i) Apply(PutCommand(StrCat("key", i % 100), std::string(2000, 'v')));
  Apply(CompactCommand(machine_->state().revision));
  AwaitStore();
  for (; const std::function<void()> step = machine_->TakeRemoval(); AwaitStore()) step();
  while (home_->store()->IsFlushing()) std::this_thread::sleep_for(Milliseconds(1));
  EXPECT_EQ(machine_->TakeMerge(64 << 20), nullptr);
  EXPECT_NE(machine_->TakeMerge(16 << 20), nullptr);
}

TEST_F(CompactionOnDiskTest, WhatSomebodyReadsIsMergedAfterwards) {
  for (int i = 0; i < 20'000; ++i) Apply(PutCommand(StrCat("key", i % 100), std::string(2000, 'v')));
  std::shared_ptr<const paxos::SnapshotReader> backup = machine_->TakeSnapshot();
  Apply(CompactCommand(machine_->state().revision));
  while (Work()) continue;
  EXPECT_GT(machine_->SizeBytes(), 30u << 20);
  backup.reset();
  EXPECT_TRUE(CompactsTo(10u << 20));
}

// What replaces a value may be much smaller than it, as a deletion is.
TEST_F(CompactionOnDiskTest, TheRoomOfDeletedKeysComesBack) {
  for (int i = 0; i < 1000; ++i) Apply(PutCommand(StrCat("key", i), std::string(40'000, 'v')));
  EXPECT_GT(machine_->SizeBytes(), 30u << 20);
  for (int i = 0; i < 1000; ++i) Apply(DeleteCommand(StrCat("key", i)));
  EXPECT_TRUE(CompactsTo(1u << 20));
}

TEST_F(CompactionOnDiskTest, ARangeThatMeetsManyDeletedKeysHasThemClearedAway) {
  const auto key = [](int i) { return StrCat("k", i, std::string(2000, '.')); };
  for (int i = 0; i < 6000; ++i) Apply(PutCommand(key(i), ""));
  ASSERT_TRUE(home_->store()->Merge("", "\xff"));
  // A reader keeps LevelDB from merging them away by itself.
  std::shared_ptr<const View> reader = machine_->view();
  for (int i = 0; i < 6000; ++i) Apply(DeleteCommand(key(i)));
  reader.reset();
  const auto bytes_read = [this, command = CommandOf("delete_range {prefix: 'j'}")] {
    std::vector<std::function<void()>> reads;
    machine_->ReadAhead({.slot = machine_->applied().Next(), .commands = {command}}, reads);
    reads.at(0)();
    const uint64_t bytes = machine_->ReadProgress();
    Apply(command);
    return bytes;
  };
  ASSERT_GT(bytes_read(), 10u << 20);
  EXPECT_TRUE(Work());
  // LevelDB may have been too busy.
  for (int i = 0; i < 5 && bytes_read() > 4u << 20; ++i) Work();
  EXPECT_LE(bytes_read(), 4u << 20);
}

}  // namespace
}  // namespace decree::kv
