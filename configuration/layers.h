// Selects the YAML documents of the config set `agents` that apply to a node.
//
// Plain values and pure functions. agent/config/yaml_layers.h parses the documents.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::configuration {

struct Layer {  // one YAML document
  std::vector<Constraint> nodes;
  std::string settings;  // the document's settings, as JSON
};
// Returns the documents sorted by file name, then by position in the file. InvalidArgument lists
// every problem on its own line, with its location. The function is injected because cores do not
// parse YAML.
using ReadLayers =
    std::function<Result<std::vector<Layer>>(const std::map<std::string, std::string>& files)>;

[[nodiscard]] bool applies_to(const std::vector<Constraint>& nodes, const NodeInfo& node);
// Whether the two lists of documents give this node different settings.
[[nodiscard]] bool differ_for(const std::vector<Layer>& one, const std::vector<Layer>& other,
                              const NodeInfo& node);

// Returns the files of a version of kAgentsSet. Empty if there is no such version.
[[nodiscard]] std::map<std::string, std::string> agents_files(const ClusterState& state,
                                                              std::uint64_t version);

}  // namespace muster::configuration
