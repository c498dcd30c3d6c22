// Tests that complete agents do what `muster plan` predicts, on random clusters.
#include "failover/what_if.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

WorkloadSpec random_what_if_workload(const std::string& name, Rng& rng) {
  WorkloadSpec spec;
  spec.name = name;
  spec.command = {"service", std::to_string(rng.below(std::uint64_t{2}))};
  spec.replicas = 1 + static_cast<std::uint32_t>(rng.below(std::uint64_t{3}));
  spec.resources.cpu_millis = 100 + static_cast<std::uint32_t>(rng.below(std::uint64_t{1900}));
  if (rng.chance(30)) spec.port = 80;
  if (rng.chance(20)) spec.constraints = {{"zone", true, "a"}};
  if (rng.chance(20)) spec.strategy = Strategy::Binpack;
  if (rng.chance(20)) spec.anti_affinity = {"w0"};
  if (rng.chance(20)) spec.priority = 1;
  const std::uint64_t kind = rng.below(std::uint64_t{5});
  if (kind == 0) spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, {}, false};
  if (kind <= 1) spec.replicas = kind == 0 ? 2 : 1;
  spec.exclusive = kind == 1;
  return spec;
}

// Returns the workloads whose node cannot be predicted. A workload that fitted nowhere takes the
// room of whichever instance exits first.
std::set<std::string> racing(const ClusterState& before, const failover::Forecast& forecast) {
  const auto stops =
      std::count_if(forecast.steps.begin(), forecast.steps.end(),
                    [](const auto& step) { return step.action == failover::ForecastAction::Stop; });
  std::set<std::string> names;
  for (const auto& [name, reasons] : before.unplaceable) {
    if (stops > 1) names.insert(name);
  }
  return names;
}

// Lists which workloads run on which nodes, and which cannot be placed. For the workloads in
// `anywhere`, the node is omitted.
std::multiset<std::string> outcome_of(const ClusterState& state,
                                      const std::set<std::string>& anywhere = {}) {
  std::multiset<std::string> all;
  for (const auto& [id, placement] : state.placements) {
    if (placement.lost || placement.wanted == Wanted::Stop) continue;
    const std::string where = anywhere.contains(placement.workload) ? "" : " on " + placement.node;
    all.insert(placement.workload + where + (placement.active ? ", active" : ""));
  }
  for (const auto& [name, reasons] : state.unplaceable) all.insert(name + " does not fit");
  return all;
}

// Lists the events from `first` on, for the message of a failed test.
std::string events_since_text(const ClusterState& state, std::uint64_t first) {
  std::string text;
  for (const EventRecord& event : state.events) {
    if (event.sequence >= first) text += "  " + event.text() + "\n";
  }
  return text;
}

failover::WhatIfScenario random_what_if_scenario(const World& world, Rng& rng) {
  const NodeName node = world.names()[static_cast<std::size_t>(rng.below(world.names().size()))];
  switch (rng.below(std::uint64_t{3})) {
    case 0: return {.fail = {node}};
    case 1: return {.drain = node, .deadline = 4s};
    default: return {.apply = {random_what_if_workload(rng.chance(50) ? "w0" : "new", rng)}};
  }
}

class PlanForecast : public testing::TestWithParam<std::uint64_t> {};

TEST_P(PlanForecast, MatchesWhatTheClusterDoes) {
  int raced = 0;
  for (std::uint64_t seed = GetParam(); seed < GetParam() + 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    WorldOptions options;
    options.nodes = 4 + static_cast<std::size_t>(rng.below(std::uint64_t{4}));
    World world(options, seed);
    world.start_all();
    ASSERT_TRUE(world.run_until([&] { return world.disagreement().empty(); }, 15s));
    for (std::uint64_t i = 0, count = 1 + rng.below(std::uint64_t{6}); i < count; ++i) {
      world.write("n1", PutWorkload{random_what_if_workload("w" + std::to_string(i), rng)});
    }
    world.run_for(3s);

    const failover::WhatIfScenario event = random_what_if_scenario(world, rng);
    const std::uint64_t first = world.state()->next_event;
    const auto forecast = failover::what_if(*world.state(), world.view("n1")->now, event);
    ASSERT_TRUE(forecast) << forecast.error().text;
    const std::set<std::string> anywhere = racing(*world.state(), *forecast);
    Duration predicted{0};
    for (const failover::ForecastStep& step : forecast->steps)
      predicted = std::max(predicted, step.ready.value_or(step.at));
    for (const NodeName& node : event.fail) world.kill_node(node);
    if (!event.drain.empty())
      world.write("n1", MaintainNode{event.drain, Maintenance::Draining, event.deadline});
    for (const WorkloadSpec& spec : event.apply) world.write("n1", PutWorkload{spec});

    world.run_for(predicted + (event.apply.empty() ? 0s : 10s) + 1500ms);  // plus minReady
    ASSERT_TRUE(world.state());
    raced += outcome_of(*world.state()) == outcome_of(forecast->state) ? 0 : 1;
    EXPECT_EQ(outcome_of(*world.state(), anywhere), outcome_of(forecast->state, anywhere))
        << "happened:\n"
        << events_since_text(*world.state(), first) << "foreseen:\n"
        << events_since_text(forecast->state, first);
    for (const auto& [id, placement] : world.state()->placements) {
      if (placement.lost || placement.wanted == Wanted::Stop) continue;
      EXPECT_EQ(placement.status.phase, Phase::Ready) << placement.workload;
      EXPECT_EQ(placement.status.standing == Standing::Active, placement.active)
          << placement.workload;
    }
    EXPECT_EQ(world.violation(), "");
  }
  std::printf("%d of 100 in every detail\n", 100 - raced);
  EXPECT_LE(raced, 2);
}

INSTANTIATE_TEST_SUITE_P(Seeds, PlanForecast, testing::Values(1, 101, 201, 301, 401));

}  // namespace
}  // namespace muster::sim
