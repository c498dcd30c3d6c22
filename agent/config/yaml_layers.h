// Merges the config set `agents` with a node's own file into the node's effective settings.
//
// Driver (YAML, RE2); any thread. Later YAML documents override earlier ones, and the node's own
// file overrides all of them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "base/error.h"
#include "base/io/yaml_reader.h"
#include "base/model/config_items.h"
#include "base/setting.h"
#include "configuration/layers.h"

namespace muster::agent {

// Returns the sections of a node's own file that have shared settings, as JSON. Config::written
// stores the result.
[[nodiscard]] std::string shared_sections_json(const YamlNode& root);

// Implements configuration::ReadLayers.
[[nodiscard]] Result<std::vector<configuration::Layer>> read_layers(
    const std::map<std::string, std::string>& files);

struct LayeredConfig {
  Config config;
  std::vector<Setting> settings;  // every shared setting, with its value and source
};
// Applies the documents of `agents` that select this node, and then `own`. InvalidArgument: an
// error as in read_layers(), or the merged settings conflict.
[[nodiscard]] Result<LayeredConfig> apply_layers(const Config& own, const AgentsConfig& agents);

}  // namespace muster::agent
