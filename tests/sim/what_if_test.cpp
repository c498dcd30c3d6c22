// Is what `muster plan` foresees what whole agents then do? On clusters that seeds draw.
#include "failover/what_if.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

WorkloadSpec drawn_workload(const std::string& name, Rng& rng) {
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

// What nobody foresees: which of several copies that are told at once is first to be ready, or to
// end.
struct Races {
  bool active = false;  // of the workload that is applied
  bool nodes = false;   // of copies that are placed after two were stopped
};

Races races_of(const failover::Supposition& event, const failover::Forecast& forecast) {
  const auto count = [&](failover::Action action) {
    return std::count_if(forecast.steps.begin(), forecast.steps.end(),
                         [&](const auto& step) { return step.action == action; });
  };
  const auto stop =
      std::find_if(forecast.steps.begin(), forecast.steps.end(),
                   [](const auto& step) { return step.action == failover::Action::Stop; });
  const bool waits = std::any_of(stop, forecast.steps.end(), [](const auto& step) {
    return step.action == failover::Action::Place;
  });
  const bool applied = !event.apply.empty();
  return {applied && event.apply.front().group,
          applied && waits && count(failover::Action::Stop) > 1};
}

// What runs where, and what finds no place.
std::multiset<std::string> outcome_of(const ClusterState& state, const Races& races) {
  std::multiset<std::string> all;
  for (const auto& [id, copy] : state.placements) {
    if (copy.lost || copy.wanted == Wanted::Stop) continue;
    const std::string where = races.nodes ? "" : " on " + copy.node;
    all.insert(copy.workload + where);
    if (copy.active) all.insert(copy.workload + " is active" + (races.active ? "" : where));
  }
  for (const auto& [name, reasons] : state.unplaceable) all.insert(name + " does not fit");
  return all;
}

failover::Supposition drawn_event(const World& world, Rng& rng) {
  const NodeName node = world.names()[static_cast<std::size_t>(rng.below(world.names().size()))];
  switch (rng.below(std::uint64_t{3})) {
    case 0: return {.fail = {node}};
    case 1: return {.drain = node, .deadline = 4s};
    default: return {.apply = {drawn_workload(rng.chance(50) ? "w0" : "new", rng)}};
  }
}

class Foreseen : public testing::TestWithParam<std::uint64_t> {};

TEST_P(Foreseen, IsWhatHappens) {
  int exact = 0;
  for (std::uint64_t seed = GetParam(); seed < GetParam() + 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    WorldOptions options;
    options.nodes = 4 + static_cast<std::size_t>(rng.below(std::uint64_t{4}));
    World world(options, seed);
    world.start_all();
    ASSERT_TRUE(world.run_until([&] { return world.disagreement().empty(); }, 15s));
    for (std::uint64_t i = 0, count = 1 + rng.below(std::uint64_t{6}); i < count; ++i) {
      world.write("n1", PutWorkload{drawn_workload("w" + std::to_string(i), rng)});
    }
    world.run_for(3s);

    const failover::Supposition event = drawn_event(world, rng);
    const auto forecast = failover::what_if(*world.state(), world.view("n1")->now, event);
    ASSERT_TRUE(forecast) << forecast.error().text;
    Duration foreseen{0};
    for (const failover::ForeseenStep& step : forecast->steps)
      foreseen = std::max(foreseen, step.ready.value_or(step.at));
    for (const NodeName& node : event.fail) world.kill_node(node);
    if (!event.drain.empty())
      world.write("n1", MaintainNode{event.drain, Maintenance::Draining, event.deadline});
    for (const WorkloadSpec& spec : event.apply) world.write("n1", PutWorkload{spec});

    world.run_for(foreseen + 1500ms);
    ASSERT_TRUE(world.state());
    const Races races = races_of(event, *forecast);
    EXPECT_EQ(outcome_of(*world.state(), races), outcome_of(forecast->state, races));
    exact += outcome_of(*world.state(), {}) == outcome_of(forecast->state, {}) ? 1 : 0;
    for (const auto& [id, copy] : world.state()->placements) {
      if (copy.lost || copy.wanted == Wanted::Stop) continue;
      EXPECT_EQ(copy.status.phase, Phase::Ready) << copy.workload;
      EXPECT_EQ(copy.status.standing == Standing::Active, copy.active) << copy.workload;
    }
    EXPECT_EQ(world.violation(), "");
  }
  std::printf("%d of 100 in every detail\n", exact);
  EXPECT_GE(exact, 90);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Foreseen, testing::Values(1, 101, 201, 301, 401));

}  // namespace
}  // namespace muster::sim
