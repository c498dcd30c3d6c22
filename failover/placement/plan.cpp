#include "failover/placement/plan.h"

#include <algorithm>

#include "failover/placement/feasibility.h"

namespace muster::failover {

std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec) {
  if (spec.job) return 0;
  if (!spec.on_every_node) return spec.replicas;
  const auto fits = [&](const auto& node) { return ever_fits(node.second, spec); };
  return static_cast<std::uint32_t>(std::ranges::count_if(state.nodes, fits));
}

}  // namespace muster::failover
