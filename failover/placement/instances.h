// What may happen to each instance of a workload?
//
// Pure functions; internal to failover/placement_*.cpp.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/instance_index.h"

namespace muster::failover {

[[nodiscard]] inline bool done(const Placement& copy) { return copy.status.phase == Phase::Done; }
[[nodiscard]] inline bool succeeded(const Placement& copy) {
  return done(copy) && !copy.status.failed;
}
[[nodiscard]] bool going_nowhere(const Placement& copy);
// Clients get something from it, as far as the masters know.
[[nodiscard]] inline bool works(const Placement& copy) {
  return copy.wanted == Wanted::Run && !copy.lost && copy.status.phase == Phase::Ready;
}

// The few nodes that are alive and not as usual.
struct Unusual {
  std::set<NodeName> vacated;
  std::set<NodeName> cut_off;
  // Of the workload in hand: instances that are to leave a node that is not vacated, and why.
  std::map<InstanceId, std::string> ousted;
  NodeName returns_to;  // likewise: a draining node, where no other can start the instance
  std::map<InstanceId, InstanceId> seconds;  // likewise: those set aside, and their first ones
  // An exclusive instance that has gone back to a draining node gets its chance there first.
  [[nodiscard]] bool moves(const Placement& copy) const {
    return (vacated.contains(copy.node) && !(copy.is_second && copy.node == copy.drained_from)) ||
           ousted.contains(copy.instance);
  }
  [[nodiscard]] bool has_second(const Placement& first) const;
  // An instance that cannot renew its lease is as good as lost.
  [[nodiscard]] bool has_lost(const Placement& copy) const {
    return copy.lost || (copy.leased() && cut_off.contains(copy.node));
  }
};

// Instances of one workload. Pointers into the state.
struct Copies {
  Placements current;             // of the wanted revision
  Placements old;                 // of an earlier one, or one that moves
  Placements stopping;            // still on their way out, and their node can say when they are
  Placements moving;              // given up where they were, to be placed elsewhere
  Placements lost;                // and not done, nor told to stop
  std::set<InstanceId> replaced;  // whose work others have taken over
  [[nodiscard]] static std::uint32_t ready(const Placements& copies);
  // Instances of the wanted revision that have shown that it works.
  [[nodiscard]] std::uint32_t proven() const;
};
[[nodiscard]] Copies sorted(const Placements& placed, const WorkloadRecord& record,
                            const Unusual& nodes);
// One more, newer than all in `copies`.
void sort_into(Copies& copies, const Placement& copy, const WorkloadRecord& record,
               const Unusual& nodes);

// What an open Roll may do, in instances; as a Deployment's maxSurge and maxUnavailable.
struct Budget {
  std::uint32_t wanted = 0;
  std::uint32_t surge = 0;
  std::uint32_t unavailable = 0;
  std::uint32_t canaries = 0;
};
[[nodiscard]] Budget budget_of(const WorkloadSpec& spec, std::uint32_t wanted);

// How the instances of an open Roll stand.
struct Tally {
  std::uint32_t all = 0;        // also those that end, but none that moves
  std::uint32_t staying = 0;    // ... and none that ends
  std::uint32_t fresh = 0;      // of the new revision with its files, wherever they are going
  std::uint32_t healthy = 0;    // of those, the ones that stay
  std::uint32_t unproven = 0;   // the others that stay
  std::uint32_t available = 0;  // healthy, or ready and not new
};
[[nodiscard]] Tally tally_of(const WorkloadRecord& record, const Copies& copies,
                             const Unusual& nodes);
[[nodiscard]] bool is_available(const WorkloadRecord& record, const Placement& copy);
// Its gates count now: the way back is held up by none.
[[nodiscard]] bool is_gated(const WorkloadRecord& record);
// It ran on its node before the open rollout began, so a failure now is not that node's.
[[nodiscard]] inline bool took_change_in_place(const WorkloadRecord& record,
                                               const Placement& copy) {
  return record.roll.open() && copy.placed_at < record.applied_at;
}
// Of the stable revision, placed during the rollout, and ready or on its way.
[[nodiscard]] bool stands_in(const WorkloadRecord& record, const Placement& copy);

// Which of `among` is given up first: the active one last; one that cannot run, then one of
// `yielding`, then one that is not ready, then the youngest. Pre: there is one.
[[nodiscard]] const Placement* given_up_first(const Placements& among,
                                              const std::set<InstanceId>& yielding);

// Likewise to scale down: before the youngest, one of the fullest zone and node.
[[nodiscard]] const Placement* first_too_many(const ClusterState& state, const Placements& among,
                                              const std::set<InstanceId>& yielding);
// Of a workload with an active instance: the standbys that share a node with another instance.
[[nodiscard]] Placements crowded_standbys(const Placements& among);

[[nodiscard]] std::string instance_text(const Placement& copy);  // "instance 7 on n2"
// "instance 7 on n2 is starting", with what its probe or its agent says of it.
[[nodiscard]] std::string how_it_is(const Placement& copy);

}  // namespace muster::failover
