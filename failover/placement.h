// What shall run where?
//
// Core; a plan follows from the cluster's state. Order of the rules for one copy: constraints and
// volumes, then what is free on the node (anti-affinity, port, cpu, memory), then its record of
// failures, affinity, and spread: fewest copies in the zone, fewest on the node, lowest load, name;
// with binpack the highest load. Every node that is not taken has a reason.
// failover/placement/occupancy.h chooses.
#pragma once

#include "failover/autoscale/reading_table.h"
#include "failover/placement/agenda.h"
#include "failover/placement/occupancy.h"
#include "failover/placement/plan.h"

namespace muster::failover {

// Says what brings a state towards what its workloads want. Rules:
// - workloads of a higher priority come first, and end copies of a lower one where no node has
//   room;
// - a copy that is missing (its node failed, replicas raised) is placed at once, unless it waits
//   for another workload, or base/model/brakes.h holds it back;
// - a copy that its node has given up is moved to another, as often as its spec allows;
// - an instance that is not ready in time gets a second one (failover/healing/healer.h);
// - a copy too many is stopped only while the wanted number is ready without it: of one that was
//   replaced while its node was away and its replacement the one that OnReturn does not keep;
// - a copy on a node that is vacated ends when others are ready without it; when no node can take
//   it, at once on a node that leaves, and at the deadline of a drain;
// - the successor of an exclusive copy is placed without waiting for anything: its lease does that;
// - the active copy ends last, when another has taken over (failover/leases/succession.h);
// - a workload that is not managed is left alone;
// - a changed spec goes out as its UpdateSpec says (docs/ROLLOUTS.md); without a WorkloadRollout
// copy by copy,
//   the new one ready before an old one is stopped, unless only the old one's port is in the way;
//   on every node: node by node, old copy first;
// - a copy that a label or a taint forbids, or that a rebalance moves, is as on a vacated node;
// - a job has a copy for each task of its runs;
// - copies take new versions of their files, and restart for files that have changed, one after
//   another: the next when the last is ready again;
// - a copy on a node that is gone for good, or that ended, is forgotten.
class Planner {
 public:
  // No commands: nothing is to be done now. Earlier plans change nothing but the cost, which is
  // that of what differs from the last state, of the nodes that take no copies, and of the
  // workloads that wait.
  [[nodiscard]] Plan plan(const ClusterState& state, WallTime at, const PlanContext& context = {});
  // Plan::waits of the workloads without an instance, also of those that the last plan left out.
  [[nodiscard]] const CowMap<std::string, std::string>& parked() const { return agenda_.parked(); }
  // Of the workloads that the last plan has looked at: a measure of its cost.
  [[nodiscard]] std::size_t instances_read() const { return instances_read_; }

 private:
  Occupancy occupancy_;
  Agenda agenda_;
  std::size_t instances_read_ = 0;
};

// For who plans once.
[[nodiscard]] Plan plan(const ClusterState& state, WallTime at, const PlanContext& context = {});

}  // namespace muster::failover
