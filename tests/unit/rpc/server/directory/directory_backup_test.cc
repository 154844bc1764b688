#include "rpc/server/directory/directory_backup.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <glog/logging.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/v1/log.pb.h"
#include "kv/state_machine.h"
#include "paxos/core/protocol/entry.h"
#include "paxos/fs/posix_file_system.h"
#include "paxos/node/replay.h"
#include "rpc/common/backup/backup_file.h"
#include "rpc/server/directory/data_directory.h"
#include "rpc/server/directory/restore.h"

namespace decree::rpc {
namespace {

using paxos::Slot;
using testing::HasSubstr;

class DirectoryBackupTest : public testing::Test {
 protected:
  DirectoryBackupTest() {
    server_.data = directory_ + "/data";
    server_.cluster = "test";
    server_.node = 1;
    // A store as small as LevelDB takes it would write to the disk all the time.
    server_.store.write_buffer_bytes = 64 << 10;
    const auto identity = FoundingIdentity(server_, init_);
    EXPECT_TRUE(PrepareDataDirectory(server_.data, files_).ok());
    EXPECT_TRUE(FormatDataDirectory(server_.data, *identity, files_).ok());
  }
  ~DirectoryBackupTest() override { std::filesystem::remove_all(directory_); }

  static std::string MakeDirectory() {
    std::string path = testing::TempDir() + "/decree_directory_XXXXXX";
    CHECK(mkdtemp(path.data()) != nullptr) << path;
    return path;
  }
  // The node accepts a put in each slot, and knows the first ones to be chosen.
  void Accept(const std::vector<std::string>& keys, Slot chosen) {
    const auto log = OpenDataDirectory(server_, files_, nullptr);
    ASSERT_TRUE(log.ok()) << log.status();
    paxos::RecordBatch batch{.ticket = paxos::Ticket(1), .records = {}};
    for (const std::string& key : keys) {
      v1::Command command;
      command.mutable_put()->set_key(key);
      command.mutable_put()->set_value(std::string(900'000, 'v'));
      paxos::Entry entry{.kind = paxos::EntryKind::kCommands, .proposer = {1, paxos::NodeId(2)}, .log_time = {}};
      paxos::AppendCommand(entry.payload, command.SerializeAsString());
      batch.records.push_back(paxos::AcceptedRecord{.slot = Slot(batch.records.size() + 1),
                                                    .ballot = {1, paxos::NodeId(2)},
                                                    .entry = std::make_shared<const paxos::Entry>(std::move(entry))});
    }
    batch.records.push_back(paxos::ChosenIndexRecord{.slot = chosen});
    ASSERT_TRUE((*log)->Append({&batch, 1}));
  }
  std::string KeysIn(const std::string& file) {
    const auto reader = BackupFileReader::Open(file);
    if (!reader.ok()) return reader.status().ToString();
    std::string keys;
    for (auto changes = (*reader)->Next(); changes.ok() && changes->has_value(); changes = (*reader)->Next()) {
      for (const v1::BackupChange& change : (*changes)->changes()) keys += change.key() + ' ';
    }
    return keys;
  }

  // Makes a node of a new cluster of the backup.
  StatusOr<std::string> Restore(const std::string& file, uint64_t disk_reserve_bytes = 0) {
    ServerOptions server = server_;
    server.data = restored_;
    server.store.disk_reserve_bytes = disk_reserve_bytes;
    return RestoreBackup(server, init_, file, files_);
  }
  Status Open(const std::string& data) {
    ServerOptions server = server_;
    server.data = data;
    return OpenDataDirectory(server, files_, nullptr).status();
  }

  const InitOptions init_ = {.members = {"1=a:1,a:2", "2=b:1,b:2", "3=c:1,c:2"}};
  const std::string directory_ = MakeDirectory();
  const std::string restored_ = directory_ + "/restored";
  paxos::PosixFileSystem files_;
  ServerOptions server_;
};

// Whoever was told that the last was written may have been told so because of this node's vote.
TEST_F(DirectoryBackupTest, HasWhatWasAcceptedAndLeavesItOutOfTheStore) {
  Accept({"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"}, Slot(2));
  const std::string file = directory_ + "/backup";
  for (int i = 0; i < 2; ++i) {
    const auto done = BackUpDirectory(server_, file, files_);
    ASSERT_TRUE(done.ok()) << done.status();
    EXPECT_THAT(*done, HasSubstr("all chosen writes up to slot 2, and unconfirmed writes up to slot 12"));
    EXPECT_EQ(KeysIn(file), "a b c d e f g h i j k l ");
  }
  const auto home = kv::StoreHome::Open(files_, StorePath(server_.data), server_.store);
  ASSERT_TRUE(home.ok()) << home.status();
  const auto log = OpenDataDirectory(server_, files_, nullptr);
  const auto machine = kv::StateMachine::Open(**home, paxos::EncodeOwner((*log)->identity()));
  ASSERT_TRUE(machine.ok()) << machine.status();
  EXPECT_LE((*machine)->applied(), Slot(2)) << "the rest may never have been chosen";
}

TEST_F(DirectoryBackupTest, WhereTheLogIsDamagedTheStoreIsBetterThanNothing) {
  Accept({"a", "b", "c"}, Slot(2));
  const std::string file = directory_ + "/backup";
  {
    const auto log = OpenDataDirectory(server_, files_, nullptr);
    const auto home = kv::StoreHome::Open(files_, StorePath(server_.data), server_.store);
    const auto machine = kv::StateMachine::Open(**home, paxos::EncodeOwner((*log)->identity()));
    ASSERT_TRUE(paxos::BringUpToDate(server_.core, **log, **machine, nullptr).ok());
    while ((*machine)->durable() < Slot(2)) (*machine)->BeginCheckpoint();
  }
  const std::string promise = server_.data + "/log/promise";
  std::ofstream(promise, std::ios::in) << std::string(std::filesystem::file_size(promise), 'x');
  const auto done = BackUpDirectory(server_, file, files_);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_THAT(*done, AllOf(HasSubstr("the store alone, up to slot 2"), HasSubstr("log/promise is damaged")));
  EXPECT_EQ(KeysIn(file), "a b ");
}

TEST_F(DirectoryBackupTest, WhatCannotBeRestoredLeavesNothing) {
  Accept({"a"}, Slot(1));
  const std::string file = directory_ + "/backup";
  ASSERT_TRUE(BackUpDirectory(server_, file, files_).ok());
  EXPECT_THAT(std::string(Restore("-").status().message()), HasSubstr("must be a file, not a pipe"));
  EXPECT_FALSE(std::filesystem::exists(restored_));
  EXPECT_THAT(std::string(Restore(file, uint64_t{1} << 50).status().message()), HasSubstr("does not fit on the disk"));
  EXPECT_TRUE(std::filesystem::is_empty(restored_));
  EXPECT_TRUE(Restore(file).ok());
  EXPECT_TRUE(Open(restored_).ok());
  EXPECT_THAT(std::string(Restore(file).status().message()), HasSubstr("the directory is formatted already"));
  EXPECT_TRUE(Open(restored_).ok());
}

TEST_F(DirectoryBackupTest, ARestoreThatWasCutOffBeginsAnew) {
  Accept({"a"}, Slot(1));
  const std::string file = directory_ + "/backup";
  ASSERT_TRUE(BackUpDirectory(server_, file, files_).ok());
  ASSERT_TRUE(Restore(file).ok());
  // As if it had been killed before the end.
  ASSERT_TRUE(files_.Create(restored_ + "/" + kRestoringFile).ok());
  EXPECT_THAT(std::string(Open(restored_).message()), HasSubstr("`decreed restore` did not finish here. Run it again"));
  EXPECT_THAT(std::string(PrepareDataDirectory(restored_, files_).message()), HasSubstr("did not finish here"));
  {
    const auto other = files_.Lock(restored_ + "/" + kRestoringFile);
    EXPECT_THAT(std::string(Restore(file).status().message()), HasSubstr("another process"));
  }
  const auto done = Restore(file);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_TRUE(Open(restored_).ok());
}

}  // namespace
}  // namespace decree::rpc
