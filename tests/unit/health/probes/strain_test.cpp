#include "health/probes/strain.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

using namespace std::chrono_literals;

struct BusyTest : testing::Test {
  void second(const Strain& strain) { busy.on_strain(strain, now += 1s); }
  [[nodiscard]] bool excused() const { return !busy.excuse(now).empty(); }
  Instant now{1000s};
  Busy busy;
};

TEST_F(BusyTest, AQuietMachineExcusesNobody) {
  EXPECT_FALSE(excused());
  second({99ms, 0.79, 0.79, 0.79});
  EXPECT_FALSE(excused());
}

TEST_F(BusyTest, WhoWaitsAtItsLimitBesideIdleProcessorsExcusesNobody) {
  second({.cpu = 0.9, .idle = 0.4});
  EXPECT_FALSE(excused());
  second({.cpu = 0.9, .idle = 0.1});
  EXPECT_TRUE(excused());
}

TEST_F(BusyTest, WhoWantsNoExcusesGetsNone) {
  busy.set_percent(0);
  second({10s, 1, 1, 1});
  EXPECT_FALSE(excused());
  busy.set_percent(30);
  second({0ms, 0.3, 0, 0});
  EXPECT_TRUE(excused());
}

TEST_F(BusyTest, EachKindOfWantExcusesWhatFailsThenAndSaysWhich) {
  for (const auto& [strain, why] :
       {std::pair{Strain{0ms, 0.8, 0, 0}, "this machine is short of CPU time"},
        {Strain{0ms, 1, 0.8, 1}, "this machine is short of memory"},
        {Strain{0ms, 1, 0, 0.8}, "this machine waits for its disks"},
        {Strain{100ms, 0, 0, 0}, "this agent is late itself"}}) {
    busy = Busy{};
    second(strain);
    EXPECT_EQ(busy.excuse(now), why);
  }
}

TEST_F(BusyTest, WhatBeganWhileItWasBusyOrJustAfterwardsIsExcusedHoweverLongItTook) {
  second({0ms, 1, 0, 0});
  const Instant over = now;
  for (int quiet = 0; quiet < 60; ++quiet) second({});
  EXPECT_FALSE(busy.excuse(over).empty());
  EXPECT_FALSE(busy.excuse(over + 5s).empty());
  EXPECT_TRUE(busy.excuse(over + 5001ms).empty());
}

TEST_F(BusyTest, OneTimeOfWantHasOneName) {
  second({0ms, 1, 0, 0});
  second({0ms, 1, 1, 0});
  EXPECT_EQ(busy.excuse(now), "this machine is short of CPU time");
  for (int quiet = 0; quiet < 6; ++quiet) second({});
  second({0ms, 1, 1, 0});
  EXPECT_EQ(busy.excuse(now), "this machine is short of memory");
}

}  // namespace
}  // namespace muster::health
