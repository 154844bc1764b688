#include "kv/watch/event_page.h"

#include <gtest/gtest.h>

#include "tests/unit/kv/kv_fixture.h"

namespace decree::kv {
namespace {

TEST(EventPageTest, ADeleteAtTheCompactedRevisionIsStillReported) {
  paxos::SimulatedFileSystem files(1);
  OpenStore store(files);
  store.Apply({PutCommand("a", "v"), DeleteCommand("a"), PutCommand("z", "v"), CompactCommand(3)});
  store.Checkpoint();
  while (store.RemoveSome()) store.Checkpoint();
  const WatchFilter filter{.range = {"a", "b"}};
  const EventPage page = ReadStoredEvents(*store.machine().view(), filter, {.main = 3});
  ASSERT_EQ(page.events.size(), 1U);
  EXPECT_TRUE(page.events[0].change->record.deleted);
  EXPECT_EQ(page.next.main, 5U);
  EXPECT_EQ(ReadStoredEvents(*store.machine().view(), filter, {.main = 2}).oldest, 3U);
}

}  // namespace
}  // namespace decree::kv
