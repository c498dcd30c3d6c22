// Which documents of the agents' configuration count for a node?
//
// Plain values and pure functions; agent/config/yaml_layers.h reads them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::configuration {

struct Layer {  // one document
  std::vector<Constraint> nodes;
  std::string settings;  // all else of it, as JSON
};
// By the names of their files, then by their places. InvalidArgument: every problem, each on a line
// with its place. From outside, as cores know no YAML.
using ReadLayers =
    std::function<Result<std::vector<Layer>>(const std::map<std::string, std::string>& files)>;

[[nodiscard]] bool is_for(const std::vector<Constraint>& nodes, const NodeInfo& node);
// Whether the one says something else to this node than the other.
[[nodiscard]] bool differ_for(const std::vector<Layer>& one, const std::vector<Layer>& other,
                              const NodeInfo& node);

// Of a version of kAgentsSet; none: there is no such version.
[[nodiscard]] std::map<std::string, std::string> agents_files(const ClusterState& state,
                                                              std::uint64_t version);

}  // namespace muster::configuration
