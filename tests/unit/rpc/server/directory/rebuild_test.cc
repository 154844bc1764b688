#include "rpc/server/directory/rebuild.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/node/node.h"
#include "rpc/server/directory/data_directory.h"
#include "tests/support/simulated_file_system.h"

namespace decree::rpc {
namespace {

using paxos::Slot;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class RebuildTest : public testing::Test {
 protected:
  RebuildTest() {
    server_.data = "data";
    server_.cluster = "test";
    server_.node = 1;
    Format({});
    for (const char* name : {"data/store", "data/store-2", "data/store.old"}) {
      EXPECT_TRUE(files_.CreateDirectory(name).ok());
      EXPECT_TRUE(files_.Create(std::string(name) + "/table").ok());
    }
  }

  void Format(paxos::Origin restored) {
    const auto identity = FoundingIdentity(server_, {.members = {"1=a:1,a:2", "2=b:1,b:2", "3=c:1,c:2"}}, restored);
    ASSERT_TRUE(identity.ok()) << identity.status();
    ASSERT_TRUE(PrepareDataDirectory(server_.data, files_).ok());
    EXPECT_TRUE(FormatDataDirectory(server_.data, *identity, files_).ok());
  }
  void Write(paxos::Record record) {
    auto log = OpenDataDirectory(server_, files_, nullptr);
    ASSERT_TRUE(log.ok()) << log.status();
    const paxos::RecordBatch batch{.ticket = paxos::Ticket(1), .records = {std::move(record)}};
    ASSERT_TRUE((*log)->Append({&batch, 1}));
  }
  void Trim() {
    auto log = OpenDataDirectory(server_, files_, nullptr);
    ASSERT_TRUE(log.ok()) << log.status();
    (*log)->DropUpTo(Slot(9));
  }
  StatusOr<std::string> Rebuild() {
    return RebuildStore(server_, files_,
                        [this](const paxos::LogIdentity& self, const paxos::Configuration& members, Slot slot) {
                          EXPECT_EQ(self.node, paxos::NodeId(1));
                          asked_for_.push_back(slot);
                          members_ = members;
                          return known_;
                        });
  }

  paxos::SimulatedFileSystem files_{1};
  ServerOptions server_;
  Status known_;  // whether another node has a state
  paxos::Configuration members_;
  std::vector<Slot> asked_for_;
};

const paxos::NotesRecord kOthers = {.ages = {{paxos::NodeId(2), {.starts = 1, .life = paxos::Life(5)}}}, .alarms = {}};

TEST_F(RebuildTest, AWholeLogBuildsTheStateAnew) {
  const auto done = Rebuild();
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_THAT(*done, HasSubstr("n1 rebuilds it from its log"));
  EXPECT_THAT(asked_for_, IsEmpty());
  EXPECT_FALSE(files_.Exists("data/store/table") || files_.Exists("data/store-2/table"));
  EXPECT_TRUE(files_.Exists("data/store.old/table")) << "somebody has put that aside";
  EXPECT_FALSE(files_.Exists("data/store.replaced"));
}

TEST_F(RebuildTest, WhereTheLogWasTrimmedTheStateComesFromAnotherNode) {
  Write(kOthers);
  Trim();
  const auto done = Rebuild();
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_THAT(*done, HasSubstr("downloads a snapshot from another node"));
  EXPECT_FALSE(files_.Exists("data/store/table") || files_.Exists("data/store-2/table"));
  EXPECT_TRUE(files_.Exists("data/store.replaced"));
  EXPECT_THAT(asked_for_, ElementsAre(Slot(9)));
}

TEST_F(RebuildTest, KeepsTheNewestMembers) {
  Trim();
  paxos::Configuration members;
  {
    const auto log = OpenDataDirectory(server_, files_, nullptr);
    members = (*log)->identity().founding;
    members.members[1].client_address = "moved:2";
    (*log)->KeepMembers({.slot = Slot(5), .configuration = members});
  }
  ASSERT_TRUE(Rebuild().ok());
  EXPECT_EQ(members_, members);
  const auto log = OpenDataDirectory(server_, files_, nullptr);
  const auto home = kv::StoreHome::Open(files_, "data/store", {});
  const auto machine = kv::StateMachine::Open(**home, "n1");
  EXPECT_EQ(paxos::CurrentConfiguration(**log, **machine).value(), members);
}

// The process ended before it had cut the log off.
TEST_F(RebuildTest, WhereAStateWasInstalledTheLogIsNotWhole) {
  server_.data = "behind";
  Format({});
  {
    const auto home = kv::StoreHome::Open(files_, "behind/store", {});
    ASSERT_TRUE(home.ok()) << home.status();
    auto store = (*home)->Make((*home)->NewNumber());
    ASSERT_TRUE(store.ok()) << store.status();
    ASSERT_TRUE((*home)->Replace(*std::move(store), 1, Slot(9)).ok());
  }
  EXPECT_THAT(*Rebuild(), HasSubstr("downloads a snapshot from another node"));
  EXPECT_THAT(asked_for_, ElementsAre(Slot(9)));
  const auto log = OpenDataDirectory(server_, files_, nullptr);
  EXPECT_EQ((*log)->recovered().trim_point, Slot(9));
}

// What the backup held was never in its log.
TEST_F(RebuildTest, ARestoredStateComesFromAnotherNode) {
  server_.data = "restored";
  Format({.slot = Slot(9), .checksum = 7});
  Write(kOthers);
  EXPECT_THAT(*Rebuild(), HasSubstr("downloads a snapshot from another node"));
  EXPECT_THAT(asked_for_, ElementsAre(Slot(9)));
}

TEST_F(RebuildTest, TheLastCopyIsKept) {
  Trim();
  known_ = absl::FailedPreconditionError("nobody has it");
  EXPECT_THAT(std::string(Rebuild().status().message()), HasSubstr("nobody has it. Nothing was changed"));
  EXPECT_TRUE(files_.Exists("data/store/table"));
}

TEST_F(RebuildTest, WhoDoesNotAnswerHasNoState) {
  paxos::LogIdentity self{.node = paxos::NodeId(1)};
  self.founding.members = {{.id = paxos::NodeId(1), .client_address = "127.0.0.1:3"},
                           {.id = paxos::NodeId(2), .client_address = "127.0.0.1:1"}};
  EXPECT_THAT(std::string(FindStateOfOthers(self, self.founding, Slot(9), {}).message()),
              AllOf(HasSubstr("; 127.0.0.1:1: "), Not(HasSubstr("127.0.0.1:3"))));
  EXPECT_THAT(std::string(FindStateOfOthers(self, self.founding, Slot(9), {"127.0.0.1:2"}).message()),
              HasSubstr("; 127.0.0.1:2: "));
}

TEST_F(RebuildTest, OnlyAMemberWithASoundStateIsASource) {
  const paxos::LogIdentity self{.cluster = "test", .node = paxos::NodeId(1)};
  v1::NodeStatusResponse sound;
  sound.set_cluster("test");
  sound.set_node(2);
  sound.set_applied_index(9);
  for (const uint32_t node : {1, 2}) sound.add_members()->set_id(node);
  EXPECT_EQ(WhyNoSource(sound, self, Slot(9)), "");
  EXPECT_EQ(WhyNoSource(sound, self, Slot(10)), "n2 is too far behind");
  const auto why = [&](const auto& change) {
    v1::NodeStatusResponse status = sound;
    change(status);
    return WhyNoSource(status, self, paxos::kNoSlot);
  };
  EXPECT_EQ(why([](auto& status) { status.set_applied_index(0); }), "n2 is too far behind") << "it has given it up";
  EXPECT_EQ(why([](auto& status) { status.set_cluster("other"); }), "the node belongs to cluster 'other'");
  EXPECT_EQ(why([](auto& status) { status.set_node(1); }), "the address is this node's own");
  EXPECT_EQ(why([](auto& status) { status.mutable_members()->RemoveLast(); }), "n2 was removed");
  EXPECT_EQ(why([](auto& status) { status.mutable_members(0)->set_id(3); }), "n2 does not know the member n1");
  const auto spoil = [](auto& status) {
    status.add_alarms()->set_node(2);
    status.mutable_alarms(0)->set_kind("wrong-state");
  };
  EXPECT_EQ(why(spoil), "the state of n2 is wrong");
}

// Where most members are old copies, its state is what a backup is made of.
TEST_F(RebuildTest, AnOldCopyKeepsItsState) {
  paxos::NotesRecord notes = kOthers;
  notes.is_old_copy = true;
  Write(notes);
  EXPECT_THAT(std::string(Rebuild().status().message()), AllOf(HasSubstr("old copy"), HasSubstr("--replace n1")));
  EXPECT_TRUE(files_.Exists("data/store/table"));
}

TEST_F(RebuildTest, ALogThatContradictsOthersIsNotPutRightSo) {
  paxos::NotesRecord notes = kOthers;
  notes.alarms[{.node = paxos::NodeId(1), .kind = paxos::AlarmKind::kTwoValues}] = {.changes = 2, .slot = Slot(7)};
  Write(notes);
  EXPECT_THAT(std::string(Rebuild().status().message()), HasSubstr("decreed join --replace n1"));
  EXPECT_TRUE(files_.Exists("data/store/table"));
}

}  // namespace
}  // namespace decree::rpc
