#include "health/probes/pressure.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

using namespace std::chrono_literals;

struct BusyDetectorTest : testing::Test {
  void second(const Pressure& pressure) { busy.on_pressure(pressure, now += 1s); }
  [[nodiscard]] bool excused() const { return !busy.excuse(now).empty(); }
  Instant now{1000s};
  BusyDetector busy;
};

TEST_F(BusyDetectorTest, PressureBelowTheThresholdIsNotBusy) {
  EXPECT_FALSE(excused());
  second({99ms, 0.79, 0.79, 0.79});
  EXPECT_FALSE(excused());
}

TEST_F(BusyDetectorTest, CpuPressureWithIdleCpusIsNotBusy) {
  second({.cpu = 0.9, .idle = 0.4});
  EXPECT_FALSE(excused());
  second({.cpu = 0.9, .idle = 0.1});
  EXPECT_TRUE(excused());
}

TEST_F(BusyDetectorTest, AThresholdOfZeroTurnsDetectionOff) {
  busy.set_percent(0);
  second({10s, 1, 1, 1});
  EXPECT_FALSE(excused());
  busy.set_percent(30);
  second({0ms, 0.3, 0, 0});
  EXPECT_TRUE(excused());
}

TEST_F(BusyDetectorTest, EachKindOfPressureGivesItsOwnReason) {
  for (const auto& [pressure, why] :
       {std::pair{Pressure{0ms, 0.8, 0, 0}, "this machine is short of CPU time"},
        {Pressure{0ms, 1, 0.8, 1}, "this machine is short of memory"},
        {Pressure{0ms, 1, 0, 0.8}, "this machine waits for its disks"},
        {Pressure{100ms, 0, 0, 0}, "this agent is late itself"}}) {
    busy = BusyDetector{};
    second(pressure);
    EXPECT_EQ(busy.excuse(now), why);
  }
}

TEST_F(BusyDetectorTest, AProbeThatStartedDuringOrJustAfterABusyPeriodIsExcused) {
  second({0ms, 1, 0, 0});
  const Instant over = now;
  for (int quiet = 0; quiet < 60; ++quiet) second({});
  EXPECT_FALSE(busy.excuse(over).empty());
  EXPECT_FALSE(busy.excuse(over + 5s).empty());
  EXPECT_TRUE(busy.excuse(over + 5001ms).empty());
}

TEST_F(BusyDetectorTest, ABusyPeriodKeepsItsFirstReason) {
  second({0ms, 1, 0, 0});
  second({0ms, 1, 1, 0});
  EXPECT_EQ(busy.excuse(now), "this machine is short of CPU time");
  for (int quiet = 0; quiet < 6; ++quiet) second({});
  second({0ms, 1, 1, 0});
  EXPECT_EQ(busy.excuse(now), "this machine is short of memory");
}

}  // namespace
}  // namespace muster::health
