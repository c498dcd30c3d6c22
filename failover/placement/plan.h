// The input and the output of planning.
//
// Plain values and pure functions. failover/placement.h has the planner and its rules.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/brakes.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/rpc.h"

namespace muster::failover {

class ReadingTable;

// Returns how many instances `spec` wants. With `on: every node`, that is one for each live node
// that could ever run it. A job wants none, because its runs own the instances.
[[nodiscard]] std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec);
[[nodiscard]] inline std::uint32_t wanted_copies(const ClusterState& state,
                                                 const WorkloadRecord& record) {
  return record.count ? record.count->replicas : wanted_copies(state, record.spec);
}

struct Plan {
  std::vector<CommandBody> commands;  // in the order in which they must be proposed
  // For each workload that is still not as wanted after the commands: a human-readable description
  // of what it waits for.
  std::map<std::string, std::string> waits;
  // The workloads that each node must run a preflight for; see rpc::Preflights.
  std::map<NodeName, std::set<std::string>> preflights{};
  bool incomplete = false;  // cut short by idle_max or commands_max: plan again at once
  WallTime again{};         // when the plan changes through time alone; 0: never
  void wake_at(WallTime at) {
    if (at != WallTime{} && (again == WallTime{} || at < again)) again = at;
  }
  bool operator==(const Plan&) const = default;
};

// A successor is chosen this long before a lost instance's lease expires, so that its assignment
// arrives in time.
inline constexpr std::chrono::milliseconds kSuccessorLead{150};

// The inputs of a plan that are not in the replicated state.
struct PlanContext {
  Brakes brakes{};
  std::set<NodeName> suspected{};         // suspected by gossip, but not failed yet
  std::uint32_t version = kStateVersion;  // the command version that all masters support
  // The earliest start of a deadline: the coordinator's election, or when its clock was last set.
  WallTime began{};
  // The clock was set since the election, so earlier timestamps are meaningless.
  bool clock_set = false;
  std::set<NodeName> unheard{};  // nodes whose agents are not registered with the coordinator
  const ReadingTable* readings = nullptr;  // for gates; if null, gates pass
  // The other masters do not confirm the coordinator's clock, so no job run and no drain times out.
  bool clock_doubted = false;
  // Nodes with overdue heartbeats: the last choice for replacing a lost instance.
  std::set<NodeName> silent{};
  // Returns until when a lost instance may still hold its lease. If unset, it holds none.
  std::function<WallTime(const Placement&)> lease_ends{};
  // Returns when a node's agent registered, or now if it has not. If unset, all did so long ago.
  std::function<WallTime(const NodeName&)> registered_at{};
  std::function<WallTime(const WorkloadSpec&)> reports_by = [](auto&) {
    return WallTime{};
  };  // see LeaseTable
  // See IsGone in failover/leases/promisers.h. If unset, no agent has reported an instance as gone.
  std::function<bool(const NodeName&, InstanceId)> is_gone{};
  // Returns a node's answer to Plan::preflights; nullopt if it has not answered yet. If unset,
  // every node can start everything.
  std::function<std::optional<rpc::PreflightResult>(const NodeName&, const WorkloadRecord&)>
      preflight{};
  // Returns the evidence that the new revision fails more requests than the old one. If the
  // function is unset or its result is empty, there is no such evidence.
  std::function<std::string(const WorkloadRecord&)> why_canary_failed{};
  // Whether requests wait for the instance's first answer. May be unset.
  std::function<bool(const Placement&)> awaits_first_answer{};
  // How many workloads without an instance one plan examines; see Agenda::take().
  std::size_t idle_max = SIZE_MAX;
  // Once a plan has this many commands, or has cost as much work, new instances wait for the next
  // plan. At twice as many, replacements wait too, unless their workload has a lease.
  std::size_t commands_max = SIZE_MAX;
  bool heals = true;  // false in a forecast, where late instances get no second instance
  // Called with the name of each workload before it is planned, and with an empty name at the end.
  std::function<void(std::string_view workload)> on_workload{};
};

// Converts a duration for adding to a WallTime. Rounds up, so that a deadline is never early.
inline WallTime::duration in_ms(Duration time) {
  return std::chrono::ceil<WallTime::duration>(time);
}

}  // namespace muster::failover
