#include "rpc/limits/admission.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rpc/loop/loop_fixture.h"

namespace decree::rpc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class AdmissionTest : public testing::Test {
 protected:
  EventLoop& loop() { return manual_.loop(); }
  void Turn() { manual_.Run(); }

  ManualLoop manual_;
};

TEST_F(AdmissionTest, APlaceIsLeftWhenItIsGone) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  {
    const Admission::Place place = admission.Enter(client, 60);
    EXPECT_TRUE(place);
    EXPECT_EQ(admission.requests(), 1u);
    EXPECT_EQ(admission.bytes(), 60u);
  }
  EXPECT_EQ(admission.requests(), 0u);
  EXPECT_EQ(admission.bytes(), 0u);
}

TEST_F(AdmissionTest, CallsWaitersRoundRobinByClient) {
  Admission admission(loop(), {});
  std::string order;
  for (const char client : std::string("aaabbc")) {
    admission.Await(admission.Find({client}), [&order, client] { order += client; });
  }
  admission.Enter(admission.Find("other"), 1);
  Turn();
  EXPECT_EQ(order, "abcaba");
}

TEST_F(AdmissionTest, APlaceThatMovesIsLeftOnce) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  Admission::Place last;
  EXPECT_FALSE(last);
  {
    Admission::Place first = admission.Enter(client, 60);
    Admission::Place second = std::move(first);
    EXPECT_FALSE(first);
    last = std::move(second);
  }
  EXPECT_EQ(admission.bytes(), 60u);
  last = {};
  EXPECT_EQ(admission.bytes(), 0u);
  EXPECT_EQ(admission.requests(), 0u);
}

TEST_F(AdmissionTest, APlaceThatIsTakenOverLeavesTheFormer) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  Admission::Place place = admission.Enter(client, 60);
  place = admission.Enter(client, 30);
  EXPECT_EQ(admission.requests(), 1u);
  EXPECT_EQ(admission.bytes(), 30u);
}

TEST_F(AdmissionTest, NeitherTooManyNorTooMuch) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  std::optional<Admission::Place> first = admission.Enter(client, 60);
  EXPECT_FALSE(admission.Enter(client, 41)) << "too much";
  const Admission::Place second = admission.Enter(client, 40);
  EXPECT_TRUE(second);
  EXPECT_FALSE(admission.Enter(client, 0)) << "too many";
  first.reset();
  EXPECT_TRUE(admission.Enter(client, 1));
}

TEST_F(AdmissionTest, OneRequestFindsRoomWhateverItWeighs) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  const Admission::Place place = admission.Enter(client, 1000);
  EXPECT_TRUE(place);
  EXPECT_FALSE(admission.Enter(client, 1));
}

TEST_F(AdmissionTest, WhoWaitsHasItsTurnOnceThereIsRoom) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  Admission::Place first = admission.Enter(client, 60);
  Admission::Place second = admission.Enter(client, 40);
  std::vector<std::string> served;
  const auto await = [&](const std::string& name) {
    admission.Await(client, [&served, name] { served.push_back(name); });
  };
  await("a");
  await("b");
  Turn();
  EXPECT_THAT(served, IsEmpty());
  first = {};
  EXPECT_THAT(served, IsEmpty()) << "not while a place is being left";
  Turn();
  EXPECT_THAT(served, ElementsAre("a", "b"));
  second = {};
  Turn();
  EXPECT_EQ(admission.waiting(), 0u);
  EXPECT_EQ(served.size(), 2u);
}

TEST_F(AdmissionTest, WhoWaitsAgainIsTheLastInLine) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  Admission::Place first = admission.Enter(client, 60);
  Admission::Place second = admission.Enter(client, 40);
  std::vector<Admission::Place> places;
  const std::function<void()> large = [&] {
    Admission::Place place = admission.Enter(client, 50);
    if (!place) return admission.Await(client, large);
    places.push_back(std::move(place));
  };
  admission.Await(client, large);
  admission.Await(client, [&] { places.push_back(admission.Enter(client, 30)); });
  second = {};
  Turn();
  EXPECT_EQ(admission.bytes(), 90u) << "the small one";
  EXPECT_EQ(admission.waiting(), 1u);
  first = {};
  Turn();
  EXPECT_EQ(admission.bytes(), 80u);
  EXPECT_EQ(admission.waiting(), 0u);
}

TEST_F(AdmissionTest, WhoTakesAllRoomEachTimeIsNotAlwaysTheFirst) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  std::vector<Admission::Place> places;
  const std::function<void()> greedy = [&] {
    while (Admission::Place place = admission.Enter(client, 1)) places.push_back(std::move(place));
    admission.Await(client, greedy);
  };
  greedy();
  bool was_served = false;
  admission.Await(client, [&was_served] { was_served = true; });
  places.clear();
  Turn();
  EXPECT_FALSE(was_served);
  places.clear();
  Turn();
  EXPECT_TRUE(was_served);
}

TEST_F(AdmissionTest, NobodyHasATurnWhileThereAreTooManyRequests) {
  Admission admission(loop(), {.requests_max = 2, .bytes_max = 100});
  const Admission::ClientPtr client = admission.Find("client");
  const Admission::Place first = admission.Enter(client, 1);
  EXPECT_FALSE(admission.HasAllRequests(*client));
  Admission::Place second = admission.Enter(client, 1);
  EXPECT_TRUE(admission.HasAllRequests(*client));
  int turns = 0;
  admission.Await(client, [&] {
    ++turns;
    second = admission.Enter(client, 1);
  });
  admission.Await(client, [&] { ++turns; });
  second = {};
  Turn();
  EXPECT_EQ(turns, 1);
}

TEST_F(AdmissionTest, NoClientKeepsAnotherOut) {
  Admission admission(loop(), {.requests_max = 100, .bytes_max = 1 << 20});
  const Admission::ClientPtr greedy = admission.Find("greedy");
  std::vector<Admission::Place> places;
  while (Admission::Place place = admission.Enter(greedy, 1)) places.push_back(std::move(place));
  EXPECT_EQ(places.size(), 75u);
  const Admission::ClientPtr other = admission.Find("other");
  EXPECT_TRUE(admission.Enter(other, 1));
  EXPECT_FALSE(admission.Enter(greedy, 1));
  // Nor does it by those that wait.
  int turns = 0;
  admission.Await(greedy, [&turns] { ++turns; });
  admission.Await(other, [&turns] { turns += 100; });
  { const Admission::Place place = admission.Enter(other, 1); }
  Turn();
  EXPECT_EQ(turns, 100);
  places.pop_back();
  Turn();
  EXPECT_EQ(turns, 101);
}

TEST_F(AdmissionTest, AClientIsKnownAsLongAsItHoldsSomething) {
  Admission admission(loop(), {.requests_max = 100, .bytes_max = 100});
  Admission::Place place = admission.Enter(admission.Find("client"), 10);
  EXPECT_EQ(admission.Find("client")->bytes.held, 10u);
  place = {};
  EXPECT_EQ(admission.Find("client")->bytes.held, 0u);
}

}  // namespace
}  // namespace decree::rpc
