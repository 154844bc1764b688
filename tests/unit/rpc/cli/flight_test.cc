#include "rpc/cli/flight.h"

#include <chrono>
#include <future>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace decree::rpc::cli {
namespace {

using Write = Flight::Write;

constexpr Duration kTimeout = Seconds(5);
constexpr Duration kPrompt = Milliseconds(900);
constexpr Duration kLate = Milliseconds(1100);
const Status kError = absl::UnavailableError("no leader");

// Whether `write` has to wait in the flight until `left` has left it.
bool WaitsFor(Flight& flight, const Write& left, const Write& write) {
  std::future<bool> entered = std::async(std::launch::async, [&] { return flight.Enter(write); });
  const bool waits = entered.wait_for(std::chrono::milliseconds(50)) == std::future_status::timeout;
  flight.Leave(left, OkStatus(), kPrompt);
  return waits && entered.get();
}

TEST(FlightTest, OneWriteAtATimeConcernsAKey) {
  Flight flight(kTimeout);
  const Write first{.number = 1, .key = "a", .bytes = 10};
  const Write second{.number = 2, .key = "a", .bytes = 10};
  ASSERT_TRUE(flight.Enter(first));
  ASSERT_TRUE(flight.Enter({.number = 3, .key = "b", .bytes = 10}));
  EXPECT_TRUE(WaitsFor(flight, first, second));
}

// Fills the window with writes of 256 KiB, answers them all, and returns how many there were.
size_t Round(Flight& flight, Duration took) {
  std::vector<Write> writes;
  std::future<bool> entered;
  do {
    writes.push_back({.key = std::to_string(writes.size()), .bytes = 256 << 10});
    entered = std::async(std::launch::async, [&flight, write = writes.back()] { return flight.Enter(write); });
  } while (entered.wait_for(std::chrono::milliseconds(300)) == std::future_status::ready);
  const Write waiting = writes.back();
  writes.pop_back();
  for (const Write& write : writes) flight.Leave(write, OkStatus(), took);
  entered.wait();
  flight.Leave(waiting, OkStatus(), took);
  return writes.size();
}

TEST(FlightTest, TheWindowFollowsHowLongWritesTake) {
  Flight flight(kTimeout);
  for (const size_t writes : {4, 9, 19, 39, 64}) EXPECT_EQ(Round(flight, kPrompt), writes);
  for (const size_t writes : {64, 32, 15, 7, 4}) EXPECT_EQ(Round(flight, kLate), writes);
}

TEST(FlightTest, TheFirstFailureIsToldAndEndsAll) {
  Flight flight(kTimeout);
  const Write first{.number = 1, .key = "a", .bytes = 1};
  const Write second{.number = 2, .key = "b", .bytes = 1};
  const Write third{.number = 3, .key = "c", .bytes = 1};
  for (const Write& write : {first, second, third}) ASSERT_TRUE(flight.Enter(write));
  flight.Leave(third, absl::InternalError("later"), kPrompt);
  EXPECT_FALSE(flight.Enter({.number = 4, .key = "d", .bytes = 1}));
  flight.Leave(second, kError, kPrompt);
  flight.Leave(first, OkStatus(), kPrompt);
  flight.WaitForAll();
  EXPECT_EQ(flight.done(), 1u);
  EXPECT_EQ(flight.failed(), 2u);
  EXPECT_EQ(flight.error(), kError);
}

}  // namespace
}  // namespace decree::rpc::cli
