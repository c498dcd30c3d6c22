// How do the set `agents` and a node's own file become the settings that hold there?
//
// A driver (YAML, RE2); any thread. Later documents win over earlier ones, and the own file over
// all.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "base/error.h"
#include "base/io/yaml_reader.h"
#include "base/model/supplies.h"
#include "base/setting.h"
#include "configuration/layers.h"

namespace muster::agent {

// The keys of agent/config/shared_keys.h in a node's own file, and Config::written.
void read_shared(const YamlNode& root, Config& out);

// A configuration::ReadLayers.
[[nodiscard]] Result<std::vector<configuration::Layer>> read_layers(
    const std::map<std::string, std::string>& files);

struct Layered {
  Config config;
  std::vector<Setting> settings;  // all that are shared
};
// InvalidArgument: as read_layers(), or what the documents and `own` say does not go together.
[[nodiscard]] Result<Layered> layered(const Config& own, const AgentsConfig& agents);

}  // namespace muster::agent
