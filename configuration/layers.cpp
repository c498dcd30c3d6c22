#include "configuration/layers.h"

#include <algorithm>

#include "failover/placement/feasibility.h"

namespace muster::configuration {

bool applies_to(const std::vector<Constraint>& nodes, const NodeInfo& node) {
  return std::all_of(nodes.begin(), nodes.end(),
                     [&](const Constraint& one) { return failover::meets(node, one); });
}

bool differ_for(const std::vector<Layer>& one, const std::vector<Layer>& other,
                const NodeInfo& node) {
  const auto settings_in = [&](const std::vector<Layer>& layers) {
    std::vector<std::string_view> all;
    for (const Layer& layer : layers) {
      if (applies_to(layer.nodes, node)) all.emplace_back(layer.settings);
    }
    return all;
  };
  return settings_in(one) != settings_in(other);
}

std::map<std::string, std::string> agents_files(const ClusterState& state, std::uint64_t version) {
  std::map<std::string, std::string> files;
  const auto set = state.sets.find(kAgentsSet);
  const SetVersion* one = set == state.sets.end() ? nullptr : version_in(set->second, version);
  if (one == nullptr) return files;
  for (const auto& [name, sha256] : one->files) files[name] = *state.contents.at(sha256).bytes;
  return files;
}

}  // namespace muster::configuration
