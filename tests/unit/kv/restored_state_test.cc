#include "kv/backup/restored_state.h"

#include <functional>
#include <vector>

#include "kv/backup/backup_reader.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

using testing::HasSubstr;

class RestoredStateTest : public testing::Test {
 protected:
  RestoredStateTest() {
    const uint64_t session = source_->ApplyOne(OpenSessionCommand()).session();
    for (int i = 0; i < 200; ++i) source_->ApplyOne(PutCommand(StrCat("key", i % 50), StrCat("value", i)));
    for (int i = 0; i < 20; ++i) source_->ApplyOne(DeleteCommand(StrCat("key", i)));
    source_->ApplyOne(InSession(session, 1, 1, PutCommand("key3", "again")));
    source_->ApplyOne(CompactCommand(kOldest));
  }

  BackupReader Reader() { return {source_->machine().view(), source_->machine().SizeBytes()}; }
  std::vector<v1::BackupChanges> Pieces() {
    std::vector<v1::BackupChanges> pieces;
    for (std::optional<Revision> next = Revision(); next.has_value();) {
      BackupReader::Piece piece = Reader().Read(*next, 2000);
      pieces.push_back(std::move(piece.changes));
      next = piece.next;
    }
    return pieces;
  }
  Status Restore(const std::vector<v1::BackupChanges>& pieces) {
    RestoredState restored(target_->home(), target_->machine(), Reader().Head());
    for (const v1::BackupChanges& piece : pieces) RETURN_IF_ERROR(restored.Write(piece));
    const Status installed = restored.Install();
    target_->RunScheduled();
    return installed;
  }
  // What a state machine answers to whoever reads all keys at a revision.
  static std::string All(OpenStore& kv, uint64_t revision) {
    std::string text;
    const auto scanned = kv.machine().view()->Scan({}, revision, [&](std::string_view key, KeyRecord record) {
      text += ToKeyValue(key, std::move(record)).ShortDebugString() + '\n';
      return true;
    });
    return scanned.ok() ? text : std::string(scanned.status().message());
  }

  static constexpr uint64_t kOldest = 120;
  paxos::SimulatedFileSystem source_files_{1};
  paxos::SimulatedFileSystem files_{2};
  std::unique_ptr<OpenStore> source_ = std::make_unique<OpenStore>(source_files_);
  std::unique_ptr<OpenStore> target_ = std::make_unique<OpenStore>(
      files_, [] {}, "n2");
};

TEST_F(RestoredStateTest, KeysKeepTheirHistoryAndRevisionsGoOn) {
  const std::vector<v1::BackupChanges> pieces = Pieces();
  EXPECT_GT(pieces.size(), 5u);
  ASSERT_TRUE(Restore(pieces).ok());
  State expected = source_->machine().state();
  ++expected.epoch;
  EXPECT_EQ(target_->machine().state(), expected);
  for (uint64_t revision = kOldest - 1; revision <= expected.revision + 1; ++revision) {
    EXPECT_EQ(All(*target_, revision), All(*source_, revision)) << revision;
  }
  // Both go on alike, with the old and the new, and remove the same.
  for (OpenStore* const kv : {source_.get(), target_.get()}) {
    kv->ApplyOne(PutCommand("key30", "new"));
    kv->ApplyOne(DeleteCommand("key31"));
    kv->ApplyOne(CompactCommand(kOldest + 50));
    while (kv->RemoveSome()) {
    }
  }
  EXPECT_EQ(All(*target_, kOldest + 50), All(*source_, kOldest + 50));
  EXPECT_EQ(All(*target_, expected.revision + 2), All(*source_, expected.revision + 2));
}

TEST_F(RestoredStateTest, ItIsThereAfterARestart) {
  ASSERT_TRUE(Restore(Pieces()).ok());
  target_.reset();
  OpenStore again(
      files_, [] {}, "n2");
  EXPECT_EQ(again.machine().applied(), source_->machine().applied());
  EXPECT_EQ(again.machine().installed(), source_->machine().applied());
  EXPECT_EQ(again.ValueOf("key3"), "again");
}

TEST_F(RestoredStateTest, WhatNoNodeHasWrittenIsRefused) {
  const auto refusal = [&](const std::function<void(v1::BackupChange&)>& spoil) {
    std::vector<v1::BackupChanges> pieces = Pieces();
    spoil(*pieces[1].mutable_changes(0));
    return Restore(pieces).ToString();
  };
  EXPECT_THAT(refusal([](auto& change) { change.set_revision(1); }), HasSubstr("revision 1 is out of order"));
  EXPECT_THAT(refusal([](auto& change) { change.set_revision(1'000'000); }), HasSubstr("out of order"));
  EXPECT_THAT(refusal([](auto& change) { change.set_previous_revision(1'000'000); }), HasSubstr("out of order"));
  EXPECT_THAT(refusal([](auto& change) { change.clear_key(); }), HasSubstr("key"));
  EXPECT_THAT(*files_.List(kDataPath), testing::ElementsAre("store")) << "nothing is left of them";
}

TEST_F(RestoredStateTest, JumpsOncePerRestoreAndKeepsTheHistoryReadable) {
  constexpr uint64_t kClockUs = uint64_t{1} << 50;
  const uint64_t before = source_->machine().state().revision;
  EXPECT_EQ(source_->ApplyOne(JumpCommand(kClockUs)).revision(), kClockUs);
  EXPECT_EQ(source_->ApplyOne(JumpCommand(2 * kClockUs)).revision(), kClockUs);
  ASSERT_TRUE(Restore(Pieces()).ok());
  EXPECT_FALSE(target_->machine().jumps().HasJumpedIn(target_->machine().state().epoch));
  const uint64_t jumped = target_->ApplyOne(JumpCommand(kClockUs + 7)).revision();
  EXPECT_EQ(jumped, kClockUs + RevisionJumps::kDistanceMin + 7);
  EXPECT_EQ(target_->ApplyOne(PutCommand("key30", "new")).revision(), jumped + 1);
  for (const uint64_t revision : {before, jumped}) EXPECT_EQ(All(*target_, revision), All(*source_, before));
  EXPECT_NE(All(*target_, before + 1).find("this cluster never had it"), std::string::npos);

  target_->ApplyOne(CompactCommand(jumped + 1));
  while (target_->RemoveSome()) {
  }
  target_->Checkpoint();
  target_.reset();
  OpenStore again(
      files_, [] {}, "n2");
  EXPECT_EQ(again.machine().jumps().all().size(), 2u);
  EXPECT_EQ(again.ValueOf("key30"), "new");
}

}  // namespace
}  // namespace decree::kv
