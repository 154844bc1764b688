#include "kv/received_state.h"

#include <map>

#include "absl/strings/escaping.h"

#include "kv/keys/key_codec.h"
#include "kv/keys/key_record.h"
#include "kv/snapshot/snapshot_piece.h"
#include "paxos/base/byte_reader.h"
#include "paxos/base/checksum.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// All that a store holds but its owner.
std::map<std::string, std::string> RecordsOf(Store& store) {
  std::map<std::string, std::string> records;
  store.TakeSnapshot()->Scan("", "\xff", [&](std::string_view key, std::string_view value) {
    if (key != MetaKey(Meta::kOwner)) records.emplace(key, value);
    return true;
  });
  return records;
}

class ReceivedStateTest : public testing::Test {
 protected:
  ReceivedStateTest() {
    const uint64_t session = source_->ApplyOne(OpenSessionCommand()).session();
    for (int i = 0; i < 200; ++i) source_->ApplyOne(PutCommand(StrCat("key", i % 50), std::string(1000, 'v')));
    source_->ApplyOne(InSession(session, 1, 1, PutCommand("a", "1")));
    source_->ApplyOne(CompactCommand(150));
  }

  // All pieces of the source's state.
  std::vector<std::string> Pieces() {
    std::vector<std::string> pieces;
    std::string position;
    const auto snapshot = source_->machine().TakeSnapshot();
    do {
      paxos::SnapshotPiece piece = snapshot->Read(position, 10'000);
      pieces.push_back(std::move(piece.bytes));
      position = std::move(piece.next);
    } while (!position.empty());
    return pieces;
  }
  static Status Receive(OpenStore& target, paxos::Slot slot, const std::vector<std::string>& pieces) {
    const auto receiving = target.machine().ReceiveSnapshot(slot, kBytes);
    for (const std::string& piece : pieces) RETURN_IF_ERROR(receiving->Write(piece));
    const Status finished = receiving->Finish();
    target.RunScheduled();
    RETURN_IF_ERROR(finished);
    return receiving->Install();
  }
  static constexpr uint64_t kBytes = 60'000;  // of the source's state, about

  std::vector<std::string> Directories() { return *files_.List(kDataPath); }

  paxos::SimulatedFileSystem source_files_{1};
  paxos::SimulatedFileSystem files_{2};
  std::unique_ptr<OpenStore> source_ = std::make_unique<OpenStore>(source_files_);
  std::unique_ptr<OpenStore> kv_ = std::make_unique<OpenStore>(
      files_, [] {}, "n2");
};

TEST_F(ReceivedStateTest, TheWholeStateIsTakenOver) {
  kv_->ApplyOne(PutCommand("mine", "old"));
  const std::shared_ptr<const View> before = kv_->machine().view();
  const std::vector<std::string> pieces = Pieces();
  EXPECT_GT(pieces.size(), 5u);
  ASSERT_TRUE(Receive(*kv_, source_->machine().applied(), pieces).ok());

  EXPECT_EQ(kv_->machine().state(), source_->machine().state());
  EXPECT_EQ(RecordsOf(kv_->store()), RecordsOf(source_->store()));
  EXPECT_EQ(kv_->store().Get(MetaKey(Meta::kOwner)), "n2");
  EXPECT_EQ(kv_->ValueOf("mine"), "(none)");
  EXPECT_EQ(kv_->machine().durable(), kv_->machine().applied());
  EXPECT_EQ(before->Get("mine")->value, "old") << "a read that has begun goes on";
  // Both go on alike, also with what compaction has yet to remove.
  for (OpenStore* const kv : {source_.get(), kv_.get()}) {
    kv->ApplyOne(PutCommand("key1", "new"));
    while (kv->RemoveSome()) {
    }
  }
  EXPECT_EQ(RecordsOf(kv_->store()), RecordsOf(source_->store()));
}

TEST_F(ReceivedStateTest, TheFormerStateGoesWhenNobodyReadsIt) {
  std::shared_ptr<const View> before = kv_->machine().view();
  const paxos::Slot slot = source_->machine().applied();
  ASSERT_TRUE(Receive(*kv_, slot, Pieces()).ok());
  while (kv_->RemoveSome()) {
  }
  EXPECT_THAT(Directories(), ElementsAre("store", "store-1", "store.replaced"));
  before.reset();
  while (kv_->RemoveSome()) {
  }
  EXPECT_THAT(Directories(), ElementsAre("store-1", "store.replaced"));

  kv_.reset();
  OpenStore again(
      files_, [] {}, "n2");
  EXPECT_EQ(again.machine().installed(), slot);
  EXPECT_EQ(again.machine().state(), source_->machine().state());
}

TEST_F(ReceivedStateTest, WhatIsNotInstalledLeavesNothingBehind) {
  const paxos::Slot slot = source_->machine().applied();
  std::vector<std::string> pieces = Pieces();
  const std::string damaged = std::string(pieces[1]).replace(700, 1, "!");
  EXPECT_TRUE(absl::IsDataLoss(Receive(*kv_, slot, {pieces[0], damaged})));
  EXPECT_TRUE(absl::IsDataLoss(Receive(*kv_, slot.Next(), pieces))) << "the pieces are of another slot";
  pieces.pop_back();
  EXPECT_FALSE(Receive(*kv_, slot, pieces).ok()) << "the last piece is missing";
  EXPECT_THAT(Directories(), ElementsAre("store"));
  EXPECT_EQ(kv_->machine().installed(), paxos::kNoSlot);
  EXPECT_TRUE(Receive(*kv_, slot, Pieces()).ok());
}

// Their checksums are right, so another node has written them.
TEST_F(ReceivedStateTest, MalformedRecordsAreRefused) {
  const paxos::Slot slot = source_->machine().applied();
  const std::string change = EncodeKeyChange("k", {.counters = {.modified = {.main = 7}}});
  const std::pair<std::string, std::string> records[] = {
      {"", ""},
      {std::string(4, '\0') + "?", ""},
      {"other" + HeadKey("k"), EncodeKeyCounters({})},
      {HeadKey("k"), EncodeKeyCounters({}) + "x"},
      {ChangeKey({.main = 7}), change + "x"},
      {ChangeKey({.main = 8}), change},
      {ChangeKey({.main = 7}) + "x", change},
      {SignpostKey("k", {.main = 7}), "x"},
      {SignpostsEnd("k"), ""},
      {SessionKey(1) + "x", ""},
      {SessionKey(1), "x"},
      {AnswersKey(1, 1) + "x", ""},
      {AnswersKey(1, 1), "x"},
      {RemovedKey(1) + "x", std::string(24, '\0')},
      {RemovedKey(1), "x"},
      {MetaKey(Meta::kCompaction) + "x", ""},
      {MetaKey(Meta::kCompaction), "x"},
      {MetaKey(Meta::kRevisionTimes), "x"},
      {MetaKey(Meta::kSessionLimits), "x"},
      {MetaKey(Meta::kState), ""},
  };
  for (const auto& [key, value] : records) {
    std::vector<std::string> pieces = Pieces();
    AddRecord(pieces.emplace_back(), key, value);
    EndPiece(pieces.back(), slot);
    const Status received = Receive(*kv_, slot, pieces);
    EXPECT_TRUE(absl::IsDataLoss(received)) << absl::CHexEscape(key) << ": " << received;
  }
  EXPECT_TRUE(Receive(*kv_, slot, Pieces()).ok());
}

// Wherever the power is lost, the old state is there or the new one.
TEST_F(ReceivedStateTest, ACrashLeavesTheOldStateOrTheNewOne) {
  for (int i = 0; i < 100; ++i) kv_->ApplyOne(PutCommand("mine", std::string(1000, 'v')));
  const paxos::Slot slot = source_->machine().applied();
  const std::vector<std::string> pieces = Pieces();
  kv_.reset();
  bool is_done = false;
  std::set<paxos::Slot> found;
  for (uint64_t operations = 1; !is_done; ++operations) {
    const std::unique_ptr<paxos::SimulatedFileSystem> disk = files_.Clone(operations);
    {
      OpenStore crashing(
          *disk, [] {}, "n2");
      disk->CrashAfter(operations);
      const Status received = Receive(crashing, slot, pieces);
      is_done = !crashing.has_crashed();
      EXPECT_TRUE(!is_done || received.ok()) << received;
    }
    disk->LosePower();
    OpenStore again(
        *disk, [] {}, "n2");
    found.insert(again.machine().installed());
    if (again.machine().installed() == slot) {
      EXPECT_EQ(again.machine().state(), source_->machine().state()) << operations;
    } else {
      EXPECT_LT(again.machine().applied(), paxos::Slot(101)) << operations;
    }
    EXPECT_LE(disk->List(kDataPath)->size(), 3u) << operations;
  }
  EXPECT_THAT(found, ElementsAre(paxos::kNoSlot, slot));
}

// The node goes on with the state that it has.
TEST_F(ReceivedStateTest, WhereItCannotBeWrittenNothingChanges) {
  const paxos::Slot slot = source_->machine().applied();
  const std::vector<std::string> pieces = Pieces();
  kv_.reset();
  bool is_done = false;
  size_t refused = 0;
  for (int operation = 1; !is_done; ++operation) {
    const std::unique_ptr<paxos::SimulatedFileSystem> disk = files_.Clone(1);
    int left = 0;  // until the disk fails
    const auto count = [&] {
      if (--left == 0) {
        disk->FailNext(paxos::SimulatedFileSystem::Operation::kWrite, absl::UnavailableError("input/output error"));
      }
    };
    OpenStore kv(*disk, count, "n2");
    kv.ApplyOne(PutCommand("mine", "v"));
    left = operation;
    const Status received = Receive(kv, slot, pieces);
    is_done = left > 0;
    left = 0;
    EXPECT_EQ(kv.machine().applied(), received.ok() ? slot : paxos::Slot(1)) << operation;
    if (received.ok()) continue;
    ++refused;
    EXPECT_THAT(*disk->List(kDataPath), testing::Not(testing::Contains("store-1"))) << operation;
    EXPECT_EQ(kv.ValueOf("mine"), "v");
  }
  EXPECT_GT(refused, 5u);
}

TEST_F(ReceivedStateTest, WhereOneStateHasRoomTheOldOneIsGivenUp) {
  const paxos::Slot slot = source_->machine().applied();
  for (int i = 0; i < 200; ++i) kv_->ApplyOne(PutCommand(StrCat("mine", i), std::string(1000, 'v')));
  kv_->Checkpoint();
  files_.SetFreeBytes(StoreOptions().disk_reserve_bytes + kBytes / 2);
  const Status refused = Receive(*kv_, slot, Pieces());
  EXPECT_TRUE(absl::IsResourceExhausted(refused));
  EXPECT_THAT(refused.ToString(), HasSubstr("data: a snapshot of 0 MiB does not fit on the disk; free another 1 MiB"));
  EXPECT_TRUE(absl::IsResourceExhausted(kv_->machine().GiveUp(uint64_t{1} << 30)));
  EXPECT_EQ(kv_->ValueOf("mine1"), std::string(1000, 'v'));

  kv_->configuration = "members";
  kv_->ApplyOne(PutCommand("mine", "v"));
  ASSERT_TRUE(kv_->machine().GiveUp(kBytes).ok());
  const auto expect_nothing = [&] {
    EXPECT_FALSE(kv_->machine().has_state());
    EXPECT_EQ(kv_->machine().applied(), paxos::kNoSlot);
    EXPECT_EQ(kv_->machine().installed(), paxos::kNoSlot);
    EXPECT_EQ(kv_->machine().configuration(), "members");
    EXPECT_EQ(kv_->ValueOf("mine1"), "(none)");
  };
  expect_nothing();
  while (kv_->RemoveSome()) {
  }
  EXPECT_THAT(Directories(), ElementsAre("store-2", "store.replaced"));
  kv_.reset();
  kv_ = std::make_unique<OpenStore>(
      files_, [] {}, "n2");
  expect_nothing();
  ASSERT_TRUE(Receive(*kv_, slot, Pieces()).ok());
  EXPECT_TRUE(kv_->machine().has_state());
  EXPECT_EQ(kv_->machine().state(), source_->machine().state());
}

TEST(StoreHomeTest, WithoutItsNoteNoStoreIsRemoved) {
  paxos::SimulatedFileSystem files(1);
  { OpenStore kv(files); }
  ASSERT_TRUE(files.CreateDirectory("data/store-1").ok());
  const std::vector<std::string> names = *files.List(kStorePath);
  for (const std::string& name : names) {
    ASSERT_TRUE(files.Rename(StrCat(kStorePath, "/", name), "data/store-1/" + name).ok());
  }
  ASSERT_TRUE(files.RemoveDirectory(kStorePath).ok());
  check::ManualEnv env;
  const auto home = StoreHome::Open(files, kStorePath, {}, env);
  EXPECT_THAT(home.status().ToString(), HasSubstr("cannot determine whether data/store-1 is the current store"));
  EXPECT_TRUE(files.Exists("data/store-1/CURRENT"));
  EXPECT_FALSE(files.Exists(kStorePath)) << "the next start would take it for the right one";
}

TEST(StoreHomeTest, AStoreThatSomebodyHasMovedIsNoReasonToRemoveAnother) {
  paxos::SimulatedFileSystem files(1);
  { OpenStore kv(files); }
  std::string note;
  PutU64(note, 7);
  PutU64(note, 7);
  PutU64(note, Checksum(note, 0x73746f7265206174));
  files.SetContents("data/store.replaced", note);
  check::ManualEnv env;
  for (int i = 0; i < 2; ++i) {
    const auto home = StoreHome::Open(files, kStorePath, {}, env);
    EXPECT_THAT(home.status().ToString(), HasSubstr("data/store-7: the store is missing"));
  }
  EXPECT_TRUE(files.Exists("data/store/CURRENT"));
}

TEST(StoreHomeTest, ADamagedNoteIsRefused) {
  paxos::SimulatedFileSystem files(1);
  { OpenStore kv(files); }
  files.SetContents("data/store.replaced", std::string(24, 'x'));
  check::ManualEnv env;
  const auto home = StoreHome::Open(files, kStorePath, {}, env);
  EXPECT_TRUE(absl::IsDataLoss(home.status()));
  EXPECT_THAT(home.status().ToString(), HasSubstr("data/store.replaced: the file is damaged"));
}

}  // namespace
}  // namespace decree::kv
