// Forecasts what the coordinator would do if nodes failed, a node were drained, or workloads were
// applied (`muster plan`).
//
// A pure function; any thread. It applies the event to a duplicate of the state. Then it
// alternates, in simulated time, between plan() and simulated agents, whose instances all become
// ready and stop when ordered. docs/reference/placement.md explains the assumed times.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "failover/placement.h"

namespace muster::failover {

// The assumed events, which all happen at once.
struct WhatIfScenario {
  std::set<NodeName> fail{};
  std::string zone{};  // all nodes of this zone fail; empty for none
  NodeName drain{};    // empty for none
  Duration deadline = std::chrono::hours(1);
  std::vector<WorkloadSpec> apply{};
  std::optional<CommandBody> order{};  // MarkNode or Rebalance
  std::optional<PruneLabel> prune{};   // used with `apply`
};

// The inputs of a forecast that are not in the state. The times match the default settings.
struct ForecastOptions {
  PlanContext context{};
  std::set<NodeName> voters{};  // if empty, all masters vote
  // From a node's death until it is declared failed.
  Duration detection = std::chrono::milliseconds(800);
  // From a coordinator's death until the next one is elected.
  Duration election = std::chrono::milliseconds(450);
  std::size_t rounds_max = 2000;  // the maximum number of calls of plan()
  std::function<bool()>
      should_abort{};  // Optional. Called between two steps; true aborts the forecast.
};

enum class ForecastAction {
  Lose,      // the instance's node fails
  Place,     // a new instance is placed
  Activate,  // the instance is made active
  Demote,    // the active instance loses its lease, and no other takes over
  Stop,
};
[[nodiscard]] std::string_view to_text(ForecastAction action);  // "lose", "place", ...

struct ForecastStep {
  ForecastAction action = ForecastAction::Place;
  std::string workload;
  InstanceId instance = 0;  // for a new instance: the ID that it gets unless others come first
  NodeName node;
  std::string reason{};
  Duration at{};  // the time from the event until the step is decided or happens
  // The time from the event until the instance is ready (Place) or active (Activate).
  std::optional<Duration> ready{};
  // The start time comes from existing instances, and not from the probe settings.
  bool measured = false;
};

struct Forecast {
  std::set<NodeName> failed;        // the nodes that the scenario assumes to fail
  std::vector<ForecastStep> steps;  // sorted by `at`
  // At the end, by workload: why an instance finds no node ("n2: port 80 is taken"), and
  // Plan::waits.
  std::map<std::string, std::vector<std::string>> unplaceable;
  std::map<std::string, std::string> waits;
  bool brake = false;        // the mass-failure brake is engaged at the end
  bool quorum_lost = false;  // if so, nothing is decided, and all leases expire
  bool new_coordinator = false;
  bool complete = true;  // false if aborted by ForecastOptions::rounds_max or should_abort()
  ClusterState state;    // at the end
};

// Fails with NotFound for an unknown node or zone, and with InvalidArgument for workloads of more
// than 10,000 instances. Also returns the errors of apply() for the drain or a workload.
[[nodiscard]] Result<Forecast> what_if(ClusterState state, WallTime now,
                                       const WhatIfScenario& scenario,
                                       const ForecastOptions& options = {});

}  // namespace muster::failover
