#include "failover/what_if.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "failover/state/commands.h"

namespace muster::failover {
namespace {

struct WhatIfTest : testing::Test {
  static constexpr WallTime kBegin{std::chrono::seconds(1'700'000'000)};
  using Lines = std::vector<std::string>;

  WhatIfTest() {
    for (const char* name : {"n1", "n2", "n3", "n4", "n5"}) {
      NodeInfo info;
      info.name = name;
      info.master = info.name < "n4";
      info.zone = info.master ? "a" : "b";
      info.capacity = {4000, std::uint64_t{1} << 30};
      info.state_version = kStateVersion;
      carry_out(NodeUp{info});
    }
    carry_out(CoordinatorElected{"n1", 1, ""});
  }
  void carry_out(CommandBody body) {
    Command command{std::move(body), kBegin, {}};
    command.version = kStateVersion;
    ASSERT_TRUE(apply(state, state.index + 1, command));
  }
  // Returns a spec whose instances become ready after 3 s.
  static WorkloadSpec spec_in(const std::string& zone) {
    WorkloadSpec spec;
    spec.name = "db";
    spec.command = {"/bin/db"};
    spec.data = DataKind::None;
    spec.constraints = {{"zone", true, zone}};
    spec.readiness.emplace().period = std::chrono::seconds(3);
    return spec;
  }
  void run(const WorkloadSpec& spec) {
    state = what_if(state, kBegin, {.apply = {spec}}).value().state;
  }
  Forecast forecast(const WhatIfScenario& scenario) {
    return what_if(state, kBegin + std::chrono::hours(1), scenario, options).value();
  }
  // Returns lines such as "place n5 800 3800", with the times in milliseconds.
  Lines steps(const WhatIfScenario& scenario) {
    const auto ms = [](Duration time) {
      return " " + std::to_string(time / std::chrono::milliseconds(1));
    };
    Lines lines;
    for (const ForecastStep& step : forecast(scenario).steps) {
      lines.push_back(std::string(to_text(step.action)) + " " + step.node + ms(step.at) +
                      (step.ready ? ms(*step.ready) : ""));
    }
    return lines;
  }

  ClusterState state;
  ForecastOptions options;
};

TEST_F(WhatIfTest, AReplacementIsReadyAfterDetectionPlusTheMeasuredStartTime) {
  run(spec_in("b"));
  state.workloads["db"].spec.readiness.reset();
  EXPECT_EQ(steps({.fail = {"n4"}}), (Lines{"lose n4 0", "place n5 800 3800"}));
  EXPECT_EQ(steps({.drain = "n4"}), (Lines{"place n5 0 3000", "stop n4 3000"}));
  EXPECT_EQ(steps({.fail = {"n5"}}), Lines{});
}

TEST_F(WhatIfTest, AnExclusiveInstanceWaitsForTheLeaseWhichAnElectionRestarts) {
  WorkloadSpec spec = spec_in("b");
  spec.exclusive = true;
  run(spec);
  EXPECT_EQ(steps({.fail = {"n4"}}).back(), "place n5 1870 5100");
  EXPECT_EQ(steps({.fail = {"n1", "n4"}}).back(), "place n5 2320 5500");
  EXPECT_EQ(steps({.drain = "n4"}), (Lines{"stop n4 0", "place n5 0 3000"}));
  EXPECT_EQ(steps({.zone = "a"}), (Lines{"stop n4 1500"})) << "no quorum";
}

TEST_F(WhatIfTest, AStandbyTakesOverOrTheActiveOneIsDemotedWithoutAQuorum) {
  WorkloadSpec spec = spec_in("b");
  spec.group.emplace();
  spec.replicas = 2;
  run(spec);
  const Lines lines = steps({.fail = {"n4"}});
  EXPECT_EQ(std::count(lines.begin(), lines.end(), "activate n5 1870 2100"), 1);
  EXPECT_EQ(steps({.fail = {"n1", "n2"}}), (Lines{"demote n4 1500"}));
}

TEST_F(WhatIfTest, AnAbortedForecastIsMarkedIncomplete) {
  WorkloadSpec spec = spec_in("a");
  spec.replicas = 3;
  run(spec);
  spec.env["NEW"] = "1";
  EXPECT_TRUE(forecast({.apply = {spec}}).complete);
  options.rounds_max = 3;
  EXPECT_FALSE(forecast({.apply = {spec}}).complete);
  options = {.should_abort = [] { return true; }};
  EXPECT_FALSE(forecast({.apply = {spec}}).complete);
}

TEST_F(WhatIfTest, UnknownNodesAndZonesAreRefused) {
  for (const WhatIfScenario& scenario :
       {WhatIfScenario{.fail = {"n9"}}, WhatIfScenario{.zone = "c"},
        WhatIfScenario{.drain = "n9"}}) {
    EXPECT_EQ(what_if(state, kBegin, scenario).error().code, Code::NotFound);
  }
}

}  // namespace
}  // namespace muster::failover
