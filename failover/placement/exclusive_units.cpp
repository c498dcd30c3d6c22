#include "failover/placement/exclusive_units.h"

#include <algorithm>

#include "failover/placement/feasibility.h"
#include "workloads/spec/unit_name.h"

namespace muster::failover {
namespace {

// Each instance of a template has a name of its own, which nobody else starts.
bool has_exclusive_unit(const WorkloadSpec& spec) {
  return spec.exclusive && !spec.unit.empty() && !workloads::is_template(spec.unit);
}

}  // namespace

std::vector<NodeName> ExclusiveUnits::follow(const ClusterState& state) {
  bool concerns_all = false;
  state.workloads.changes_since(workloads_, [&](const auto* was, const auto* is) {
    if (was != nullptr && is != nullptr && was->second.applied_at == is->second.applied_at &&
        was->second.revision == is->second.revision &&
        was->second.unmanaged == is->second.unmanaged)
      return;
    if (was != nullptr && names_.erase(was->first) != 0) concerns_all = true;
    if (is != nullptr && has_exclusive_unit(is->second.spec))
      concerns_all = names_.insert(is->first).second;
  });
  std::vector<NodeName> changed;
  if (concerns_all) nodes_ = {};
  if (concerns_all || !names_.empty()) {
    state.nodes.changes_since(nodes_, [&](const auto* /*was*/, const auto* is) {
      if (is != nullptr) changed.push_back(is->first);
    });
  }
  workloads_ = state.workloads;
  nodes_ = state.nodes;
  return changed;
}

std::vector<rpc::ExclusiveUnit> ExclusiveUnits::of(const NodeName& node) const {
  std::vector<rpc::ExclusiveUnit> units;
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return units;
  for (const std::string& name : names_) {
    const WorkloadRecord& record = workloads_.at(name);
    if (ever_fits(found->second, record.spec))
      units.push_back({record.spec.unit, name, record.applied_at, record.unmanaged});
  }
  return units;
}

}  // namespace muster::failover
