// Log entries and stores of version 0.1.0. tests/compat has real ones.

#include <memory>
#include <string>
#include <vector>

#include "kv/legacy_store.h"
#include "paxos/base/byte_reader.h"
#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

class LegacySessionTest : public testing::Test {
 protected:
  uint64_t Open() { return kv_->ApplyOne(CommandOf("open_session {}")).session(); }
  v1::CommandResult::Refusal Exchange(uint64_t session, uint64_t number, uint64_t floor) {
    return kv_->ApplyOne(InSession(session, number, floor, PutCommand("big", value_, true))).refusal();
  }

  const std::string value_ = std::string(1 << 20, 'v');
  paxos::SimulatedFileSystem files_{1};
  std::unique_ptr<OpenStore> kv_ = std::make_unique<OpenStore>(files_);
};

TEST_F(LegacySessionTest, PreviousValuesFillItAlsoAcrossARestart) {
  const uint64_t session = Open();
  kv_->ApplyOne(PutCommand("big", value_));
  for (uint64_t number = 2; number < 10; ++number)
    EXPECT_EQ(Exchange(session, number, 1), v1::CommandResult::REFUSAL_NONE);
  kv_->Checkpoint();
  kv_.reset();
  kv_ = std::make_unique<OpenStore>(files_);
  EXPECT_EQ(Exchange(session, 10, 1), v1::CommandResult::REFUSAL_SESSION_FULL);
  EXPECT_EQ(Exchange(session, 1, 1), v1::CommandResult::REFUSAL_SESSION_FULL) << "even at the floor";
  EXPECT_EQ(Exchange(session, 10, 3), v1::CommandResult::REFUSAL_NONE);

  const uint64_t current = kv_->ApplyOne(OpenSessionCommand()).session();
  for (uint64_t number = 1; number < 12; ++number)
    EXPECT_EQ(Exchange(current, number, 1), v1::CommandResult::REFUSAL_NONE);
}

TEST_F(LegacySessionTest, RequestBelowItsOwnFloorRaisesTheFloor) {
  const uint64_t session = Open();
  EXPECT_EQ(Exchange(session, 1, 5), v1::CommandResult::REFUSAL_BELOW_FLOOR);
  EXPECT_EQ(Exchange(session, 2, 1), v1::CommandResult::REFUSAL_BELOW_FLOOR);
}

TEST_F(LegacySessionTest, AllExpireInOneSlot) {
  kv_->Apply(std::vector<std::string>(3000, CommandOf("open_session {}")));
  EXPECT_EQ(kv_->machine().session_usage().sessions, 3000U);
  kv_->log_time = paxos::LogTime(601'000'000'000);
  kv_->Apply({});
  EXPECT_EQ(kv_->machine().session_usage().sessions, 0U);
}

// A store in which slot 1 has put "v" into "k".
StatusOr<LegacyStore> MakeLegacyStore(paxos::FileSystem& files) {
  std::string state;
  PutU8(state, 4);
  for (const uint64_t field : {1, 0, 2, 1, 0}) PutU64(state, field);
  leveldb::WriteBatch batch;
  batch.Put(MetaKey(Meta::kOwner), kOwner);
  batch.Put(MetaKey(Meta::kState), state);
  batch.Put(ChangeKey({.main = 2}), std::string("\0\2\2\0\1\0\0\0\1\0\0\0kv", 14));
  {
    ASSIGN_OR_RETURN(const std::shared_ptr<Store> store, Store::Open("old", files, {}));
    store->Write(batch);
    RETURN_IF_ERROR(store->Flush());
  }
  return LegacyStore::Open(files, "old", kOwner);
}

TEST(LegacyStoreTest, EqualsOnlyAStoreWithTheSameChanges) {
  paxos::SimulatedFileSystem old_files(1);
  const StatusOr<LegacyStore> old = MakeLegacyStore(old_files);
  ASSERT_TRUE(old.ok()) << old.status();
  EXPECT_EQ(old->applied(), paxos::Slot(1));
  const auto compare = [&old](const std::vector<std::string>& commands) {
    paxos::SimulatedFileSystem files(2);
    OpenStore kv(files);
    kv.Apply(commands);
    return std::string(old->CheckEquals(*kv.machine().view()).message());
  };
  EXPECT_EQ(compare({PutCommand("k", "v")}), "");
  EXPECT_THAT(compare({PutCommand("k", "w")}), testing::HasSubstr("differ at revision 2"));
  EXPECT_THAT(compare({}), testing::HasSubstr("differ at revision 2"));
  EXPECT_THAT(compare({PutCommand("k", "v"), PutCommand("k", "v")}), testing::HasSubstr("differ at revision 3"));
}

}  // namespace
}  // namespace decree::kv
