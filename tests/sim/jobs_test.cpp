#include "jobs.h"

#include <cstdint>
#include <set>
#include <string>

#include <gtest/gtest.h>

namespace muster::sim {
namespace {

TEST(Jobs, NoJobIsStartedOrAwaitedOnceTheStopConditionHolds) {
  for (const std::size_t at_once : {1U, 2U, 4U}) {
    std::set<std::uint64_t> ended;
    run_jobs(
        1, 100, at_once, [](std::uint64_t number) { return std::to_string(number); },
        [&](std::uint64_t number, const std::string& output, bool orderly) {
          EXPECT_EQ(output, std::to_string(number));
          EXPECT_TRUE(orderly);
          ended.insert(number);
        },
        [&] { return ended.size() >= 3; });
    EXPECT_GE(ended.size(), 3U);
    EXPECT_LE(ended.size(), 2 + 2 * at_once);
  }
}

TEST(Jobs, EachJobRunsOnceWithoutAStopCondition) {
  std::multiset<std::uint64_t> ended;
  run_jobs(
      5, 9, 2, [](std::uint64_t) { return std::string("x"); },
      [&](std::uint64_t number, const std::string&, bool) { ended.insert(number); },
      [] { return false; });
  EXPECT_EQ(ended, (std::multiset<std::uint64_t>{5, 6, 7, 8, 9}));
}

}  // namespace
}  // namespace muster::sim
