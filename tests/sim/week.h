// Measures the cost of a typical week of operations for complete agents in a cluster of N nodes.
//
// This is `muster-sim --mode week`. It plays a series of acts, such as a deployment or the loss of
// a node, under World's checkers. Each act lasts until the cluster has converged. The results are
// deterministic, except for CPU time and memory. Those two cover only the agents' decision logic
// (the cores): no sockets, TLS, frame encoding or views.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace muster::sim {

struct WeekPlan {
  std::size_t nodes = 100;  // at least 30; five are masters
  std::size_t instances_per_node = 10;
  std::uint64_t seed = 1;
};

struct ActFigures {
  std::string name;
  double seconds = 0;  // virtual time until the cluster had converged
  // The master figures are those of the busiest master. The agent figures are the mean over some
  // workers.
  double master_cpu_seconds = 0;
  double master_events = 0;
  double longest_turn_seconds = 0;  // the CPU time of the slowest event on any master
  double agent_cpu_seconds = 0;
  double agent_events = 0;
};

struct WeekFigures {
  std::vector<ActFigures> acts;
  double coordinator_heap_bytes = 0;  // the memory that is freed when the agent is killed
  double agent_heap_bytes = 0;
  std::string failure;  // the first violation or timeout; empty if there was none
};

[[nodiscard]] WeekFigures run_week(const WeekPlan& plan);
[[nodiscard]] std::string to_text(const WeekFigures& figures);
[[nodiscard]] std::string to_json(const WeekFigures& figures, const WeekPlan& plan);

}  // namespace muster::sim
