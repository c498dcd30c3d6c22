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

// How many instances `spec` wants; on every node: on those alive that it could ever run on. A job
// wants none: its runs do.
[[nodiscard]] std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec);
[[nodiscard]] inline std::uint32_t wanted_copies(const ClusterState& state,
                                                 const WorkloadRecord& record) {
  return record.count ? record.count->copies : wanted_copies(state, record.spec);
}

struct Plan {
  std::vector<CommandBody> commands;  // in the order in which they must be proposed
  // By workload that is not as wanted when all of these are carried out: what has to happen first,
  // for people.
  std::map<std::string, std::string> waits;
  std::map<NodeName, std::set<std::string>> start_checks{};  // workloads: rpc::StartChecks
  bool incomplete = false;  // by idle_max or commands_max: the next plan is due at once
  WallTime again{};         // then time alone changes the plan; 0: never
  void wake_at(WallTime at) {
    if (at != WallTime{} && (again == WallTime{} || at < again)) again = at;
  }
  bool operator==(const Plan&) const = default;
};

// A successor is chosen so long before a lost instance's lease ends: its assignment comes in time.
inline constexpr std::chrono::milliseconds kSuccessorLead{150};

// What counts beside the replicated state.
struct Circumstances {
  Brakes brakes{};
  std::set<NodeName> suspected{};         // by membership, and not failed yet
  std::uint32_t version = kStateVersion;  // of the commands that all masters read
  // Deadlines count from here at the earliest: its election, or when its clock was set last.
  WallTime began{};
  bool clock_set = false;                  // since its election: earlier moments say nothing
  std::set<NodeName> unheard{};            // nodes whose agents are not registered with it
  const ReadingTable* readings = nullptr;  // for gates; null: they pass
  bool clock_doubted = false;              // others do not confirm it: it ends no run and no drain
  std::set<NodeName> silent{};  // whose heartbeats are overdue: the last choice for what was lost
  // Until when a lost instance may still have its lease; none: it has not.
  std::function<WallTime(const Placement&)> lease_ends{};
  // When the agent of a node registered; now, if it has not. None: all did long ago.
  std::function<WallTime(const NodeName&)> registered_at{};
  WallTime reports_by{};  // as LeaseTable::reports_by()
  // As IsGone (failover/leases/promisers.h). None: no agent has said so.
  std::function<bool(const NodeName&, InstanceId)> is_gone{};
  // What a node has answered to Plan::start_checks; nothing: it has not yet. Without the function
  // every node can start everything.
  std::function<std::optional<rpc::PreflightResult>(const NodeName&, const WorkloadRecord&)>
      start_check{};
  // Why its new revision fails more requests than the old one; empty, or none: it does not.
  std::function<std::string(const WorkloadRecord&)> why_canary_failed{};
  // How many of the workloads without an instance a plan looks at: Agenda::take().
  std::size_t idle_max = SIZE_MAX;
  // Once a plan has so many commands, or was as much work, new instances wait for the next plan.
  // With twice as many, replacements wait too, unless their workload has a lease.
  std::size_t commands_max = SIZE_MAX;
  bool heals = true;  // false: instances are late only on paper, and get no second ones
  // Called with the name of each workload before it is planned, and with none afterwards.
  std::function<void(std::string_view workload)> on_workload{};
};

// To be added to a WallTime: never too early.
inline WallTime::duration in_ms(Duration time) {
  return std::chrono::ceil<WallTime::duration>(time);
}

}  // namespace muster::failover
