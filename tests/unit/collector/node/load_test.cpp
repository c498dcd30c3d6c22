#include "collector/node/load.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/unit/collector/families.h"

namespace muster::collector {
namespace {

TEST(Load, TheThreeAveragesBecomeGauges) {
  const auto families = parse_load("0.25 1.01 12.50 3/96 6807\n");
  ASSERT_TRUE(families) << families.error().text;
  EXPECT_EQ(*families,
            (Families{{"node_load1", "1m load average.", MetricType::Gauge, {{{}, 0.25}}},
                      {"node_load5", "5m load average.", MetricType::Gauge, {{{}, 1.01}}},
                      {"node_load15", "15m load average.", MetricType::Gauge, {{{}, 12.5}}}}));
}

TEST(Load, WhatIsNotALoadavgFileIsRefusedWithTheReason) {
  const std::pair<std::string, std::string> cases[] = {
      {"", "is empty"},
      {"0.25 1.01 12.", "last line does not end"},
      {"\n", "does not begin with three averages"},
      {"0.25 1.01\n", "does not begin with three averages"},
      {"0.25 1.01 x 3/96 6807\n", "does not begin with three averages"},
      {"0.25 nan 1.0 3/96 6807\n", "does not begin with three averages"},
      {"0.25 inf 1.0 3/96 6807\n", "does not begin with three averages"},
      {"-0.25 1.0 1.0 3/96 6807\n", "does not begin with three averages"},
      {"0.25 1.0 1.0kB 3/96 6807\n", "does not begin with three averages"},
  };
  for (const auto& [text, why] : cases) {
    expect_refusal(parse_load(text), "loadavg", why);
  }
}

}  // namespace
}  // namespace muster::collector
