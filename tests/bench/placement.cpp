// How long does the coordinator plan? `./run bench placement`; one core, no IO.
#include "failover/placement.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <string>
#include <utility>

#include "failover/state/commands.h"

namespace muster::failover {
namespace {

void commit(ClusterState& state, CommandBody body) {
  CHECK(apply(state, state.index + 1, Command{std::move(body), {}, {}}));
}

// Three zones. A fifth of the workloads wants a label that half of the nodes have, a third a port.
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

// Prints the median of nine plans, and returns what they decide.
Plan measure(const char* what, const ClusterState& state) {
  std::array<double, 9> milliseconds{};
  Plan made;
  for (double& one : milliseconds) {
    const std::clock_t begun = std::clock();
    made = plan(state, {});
    one = 1000.0 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
  }
  std::sort(milliseconds.begin(), milliseconds.end());
  std::printf("%5zu nodes, %5zu workloads, %-14s %8.2f ms of processor, %zu decisions\n",
              state.nodes.size(), state.workloads.size(), what, milliseconds[4],
              made.commands.size());
  return made;
}

void bench(unsigned nodes, unsigned workloads) {
  ClusterState state = cluster(nodes, workloads);
  for (CommandBody& body : measure("from nothing", state).commands) commit(state, std::move(body));
  CHECK(state.placements.size() == workloads);
  for (auto& [id, copy] : state.placements.edit()) copy.status.phase = Phase::Ready;
  CHECK(measure("at rest", state).commands.empty());
  commit(state, NodeFailed{"node-2", ""});
  CHECK(!measure("a node failed", state).commands.empty());
}

}  // namespace
}  // namespace muster::failover

int main() {
  muster::failover::bench(100, 1'000);
  muster::failover::bench(1'000, 10'000);
}
