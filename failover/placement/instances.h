// Classifies and counts the instances of a workload for the planners.
//
// Pure functions; internal to the planner.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/policy.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {

[[nodiscard]] inline bool done(const Placement& placement) {
  return placement.status.phase == Phase::Done;
}
[[nodiscard]] inline bool succeeded(const Placement& placement) {
  return done(placement) && !placement.status.failed;
}
// Whether the instance should run and has passed its probes, so that stopping it may cost service.
// To rely on an instance, ask serving_of() instead.
[[nodiscard]] inline bool is_ready(const Placement& placement) {
  return placement.wanted == Wanted::Run && !placement.lost &&
         placement.status.phase == Phase::Ready;
}

struct EndCause {
  Cause cause = Cause::Unknown;
  std::string detail;  // for people
};

// The few live nodes, and the instances, that the planners must treat specially. A node is
// "vacated" if it is draining or leaving, and "cut off" if its agent is not registered with the
// coordinator.
struct SpecialCases {
  std::set<NodeName> vacated;
  std::set<NodeName> cut_off;
  // The following members describe the workload that is being planned.
  //
  std::map<InstanceId, EndCause> displaced;  // must leave a node that is not vacated
  Choice returns_to;  // the node to which an exclusive instance goes back, even if it is draining
  std::map<InstanceId, InstanceId> seconds;  // each second instance -> its first (see Healer)
  std::set<InstanceId> hidden;               // one instance of each such pair
  // Whether the instance must move. An exclusive instance that has returned to a draining node
  // first gets a chance to start there.
  [[nodiscard]] bool moves(const Placement& placement) const {
    return (vacated.contains(placement.node) &&
            !(placement.is_second && placement.node == placement.drained_from)) ||
           displaced.contains(placement.instance);
  }
  [[nodiscard]] bool has_second(const Placement& first) const;
  // An instance that cannot renew its lease counts as lost.
  [[nodiscard]] bool has_lost(const Placement& placement) const {
    return placement.lost || (placement.leased() && cut_off.contains(placement.node));
  }
};

[[nodiscard]] inline Placements joined(Placements first, const Placements& second) {
  first.append_range(second);
  return first;
}

// The instances of one workload, classified by their role in a plan. Points into the state.
struct InstanceSets {
  Placements current;   // of the wanted revision
  Placements old;       // of an earlier revision, or about to move
  Placements stopping;  // still stopping, on a node that can report when they have stopped
  Placements moving;    // given up on their node, to be placed elsewhere
  Placements lost;      // lost, but neither done nor ordered to stop
  std::set<InstanceId> replaced;  // instances whose work others have taken over
  [[nodiscard]] Placements wanted() const { return joined(current, old); }
  [[nodiscard]] Placements present() const { return joined(wanted(), stopping); }
  [[nodiscard]] static std::uint32_t ready(const Placements& instances);
  // Counts the instances of the wanted revision that are ready or have succeeded.
  [[nodiscard]] std::uint32_t proven() const;
};
[[nodiscard]] InstanceSets classify(const Placements& placed, const WorkloadRecord& record,
                                    const SpecialCases& nodes);
// Adds one placement, which must be newer than all in `instances`.
void classify_into(InstanceSets& instances, const Placement& placement,
                   const WorkloadRecord& record, const SpecialCases& nodes);

// The limits of an open rollout, in instances, like maxSurge and maxUnavailable in Kubernetes.
struct Budget {
  std::uint32_t wanted = 0;
  std::uint32_t surge = 0;
  std::uint32_t unavailable = 0;
  std::uint32_t canaries = 0;
};
[[nodiscard]] Budget budget_of(const WorkloadSpec& spec, std::uint32_t wanted);

// Instance counts of an open rollout.
struct Tally {
  std::uint32_t all = 0;        // `staying`, and those that move and cannot start
  std::uint32_t staying = 0;    // neither moving nor stopping
  std::uint32_t fresh = 0;      // with the new revision and its files, even if moving or stopping
  std::uint32_t healthy = 0;    // fresh, staying and healthy
  std::uint32_t unproven = 0;   // fresh and staying, but not healthy
  std::uint32_t available = 0;  // healthy, or ready and not new
};
[[nodiscard]] Tally tally_of(const WorkloadRecord& record, const InstanceSets& instances,
                             const SpecialCases& nodes);
[[nodiscard]] bool is_available(const WorkloadRecord& record, const Placement& placement);
// Whether the rollout's gates apply now. Gates never hold up a rollback.
[[nodiscard]] bool is_gated(const WorkloadRecord& record);
// Whether the instance ran on its node before the open rollout began. If so, a failure now is not
// the node's fault.
[[nodiscard]] inline bool took_change_in_place(const WorkloadRecord& record,
                                               const Placement& placement) {
  return record.roll.open() && placement.placed_at < record.applied_at;
}
// Whether the instance is a stand-in: it has the stable (last healthy) revision, was placed during
// the rollout, and is ready or starting.
[[nodiscard]] bool stands_in(const WorkloadRecord& record, const Placement& placement);

// Returns the instance of `among` to stop first: one that is failing, then one of `yielding`, then
// one that is not ready, then the youngest. The active instance is last. Pre: `among` is not empty.
[[nodiscard]] const Placement* first_to_stop(const Placements& among,
                                             const std::set<InstanceId>& yielding);

// Like first_to_stop(), for scaling down: the fullest zone and node come before the youngest.
[[nodiscard]] const Placement* first_to_scale_down(const ClusterState& state,
                                                   const Placements& among,
                                                   const std::set<InstanceId>& yielding);
// For a workload with an active instance, returns the standbys that share a node with another
// instance.
[[nodiscard]] Placements crowded_standbys(const Placements& among);

[[nodiscard]] std::string instance_text(const Placement& placement);  // "instance 7 on n2"
// "instance 7 on n2 is starting", followed by the message of its probe or its agent.
[[nodiscard]] std::string instance_status_text(const Placement& placement);

}  // namespace muster::failover
