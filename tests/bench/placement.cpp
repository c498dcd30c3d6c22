// Measures how long the coordinator takes to plan, on one core and without IO.
// Run it with `./run bench placement`.
#include "failover/placement.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "failover/state/commands.h"

namespace muster::failover {
namespace {

void commit(ClusterState& state, CommandBody body) {
  CHECK(apply(state, state.index + 1, Command{std::move(body), {}, {}}));
}

// Builds a cluster with three zones. A fifth of the workloads require a label that half of the
// nodes have, and a third require a port.
ClusterState cluster(unsigned nodes, unsigned workloads) {
  ClusterState state;
  for (unsigned i = 0; i < nodes; ++i) {
    NodeInfo node;
    node.name = "node-" + std::to_string(i);
    node.zone = "zone-" + std::to_string(i % 3);
    node.labels = {{"disk", i % 2 == 0 ? "ssd" : "hdd"}};
    node.capacity = {8000 * (1 + i % 4), std::uint64_t{32} << 30};
    commit(state, NodeUp{node});
  }
  for (unsigned i = 0; i < workloads; ++i) {
    WorkloadSpec spec;
    spec.name = "workload-" + std::to_string(i);
    spec.command = {"/usr/bin/serve"};
    spec.resources = {100 * (1 + i % 7), std::uint64_t{64} << (20 + i % 4)};
    if (i % 5 == 0) spec.constraints = {{"disk", true, "ssd"}};
    if (i % 3 == 0) spec.port = static_cast<std::uint16_t>(8000 + i % 100);
    commit(state, PutWorkload{spec});
  }
  return state;
}

double milliseconds_of(Planner& planner, const ClusterState& state, Plan& plan_result) {
  const std::clock_t begun = std::clock();
  Plan decided = planner.plan(state, {});
  const double took = 1000.0 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
  plan_result = std::move(decided);
  return took;
}

constexpr std::array kCases{"from nothing", "by a new coordinator", "with nothing to do",
                            "after a node's failure"};
using Times = std::array<double, kCases.size()>;

// Times each of kCases. The first case has its own planner. The others share one, as on a
// coordinator.
Times trial(ClusterState state, unsigned number) {
  Times times{};
  Plan plan_result;
  times[0] = milliseconds_of(*std::make_unique<Planner>(), state, plan_result);
  for (CommandBody& body : plan_result.commands) commit(state, std::move(body));
  CHECK(state.placements.size() == state.workloads.size());
  state.placements.edit_if([](const Placement&) { return true; },
                           [](Placement& placement) { placement.status.phase = Phase::Ready; });
  Planner planner;
  times[1] = milliseconds_of(planner, state, plan_result);
  times[2] = milliseconds_of(planner, state, plan_result);
  CHECK(plan_result.commands.empty());
  commit(state, NodeFailed{"node-" + std::to_string(number), ""});
  times[3] = milliseconds_of(planner, state, plan_result);
  CHECK(!plan_result.commands.empty());
  return times;
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

// Alternates between the two sizes, so that both run under the same load of the machine.
void bench() {
  constexpr unsigned kTrials = 51;
  const ClusterState small = cluster(100, 1'000);
  const ClusterState large = cluster(1'000, 10'000);
  std::array<std::vector<double>, kCases.size()> of_small, of_large, ratios;
  for (unsigned number = 0; number < kTrials; ++number) {
    const Times one = trial(small, number);
    const Times ten = trial(large, number);
    for (std::size_t i = 0; i < kCases.size(); ++i) {
      of_small.at(i).push_back(one.at(i));
      of_large.at(i).push_back(ten.at(i));
      ratios.at(i).push_back(ten.at(i) / one.at(i));
    }
  }
  std::printf("ms of CPU for a plan, medians of %u; nodes x workloads\n%-24s%14s%16s%8s\n", kTrials,
              "", "100 x 1,000", "1,000 x 10,000", "ratio");
  for (std::size_t i = 0; i < kCases.size(); ++i) {
    std::printf("%-24s%14.3f%16.3f%8.1f\n", kCases.at(i), median(of_small.at(i)),
                median(of_large.at(i)), median(ratios.at(i)));
  }
}

}  // namespace
}  // namespace muster::failover

int main() { muster::failover::bench(); }
