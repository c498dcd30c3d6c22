#include "failover/leases/fencing_need.h"

#include <algorithm>

#include "failover/placement/feasibility.h"

namespace muster::failover {

// A node that is down or cordoned counts, because it may be back at any time.
bool must_be_fenced(const ClusterState& state, const WorkloadRecord& record,
                    const Placement& placement, const Placements& all) {
  const auto is_rival = [&](const Placement* one) {
    return one != &placement && one->wanted == Wanted::Run;
  };
  const auto can_take_over = [&](const auto& node) {
    return node.first != placement.node && node.second.info.takes_workloads &&
           !why_unsuited(node.second, record.spec);
  };
  const auto own = state.nodes.find(placement.node);
  const bool holds = placement.exclusive ? placement.status.pid != 0
                                         : placement.status.standing == Standing::Active;
  return record.replicas() != 1 || record.spec.job || record.spec.on_every_node ||
         !placement.leased() || own == state.nodes.end() ||
         own->second.info.state_version < kRelease0_13 || !(holds || placement.fencing.is_off()) ||
         std::ranges::any_of(all, is_rival) ||
         (!keeps_data(record.spec) && std::ranges::any_of(state.nodes, can_take_over));
}

}  // namespace muster::failover
