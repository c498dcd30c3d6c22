#include "failover/placement/prefetch.h"

#include <optional>
#include <set>

#include "failover/placement/occupancy.h"

namespace muster::failover {

std::map<NodeName, std::vector<std::string>> images_ahead(const ClusterState& state) {
  std::map<NodeName, std::set<std::string>> images;
  std::optional<Occupancy> occupancy;
  for (const auto& [name, record] : state.workloads) {
    const WorkloadSpec& spec = record.spec;
    if (!spec.prefetch || spec.on_every_node) continue;
    if (!occupancy) occupancy.emplace(state);
    std::set<NodeName> holders;
    for (const Placement* copy : occupancy->copies_of(name)) {
      if (copy->wanted == Wanted::Run && state.nodes.contains(copy->node))
        holders.insert(copy->node);
    }
    for (const NodeName& holder : holders) {
      if (const NodeName heir = occupancy->choose(spec, {}, holder).node; !heir.empty()) {
        images[heir].insert(spec.image);
      }
    }
  }
  std::map<NodeName, std::vector<std::string>> listed;
  for (const auto& [node, names] : images) listed[node] = {names.begin(), names.end()};
  return listed;
}

}  // namespace muster::failover
