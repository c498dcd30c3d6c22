// Reads the keys of a workload that concern its lease and its floating IPs.
//
// A driver (YAML); used by workloads/spec/yaml_workload.cpp.
#pragma once

#include <optional>
#include <vector>

#include "base/io/yaml_reader.h"
#include "base/model/workload.h"

namespace muster::workloads {

// Accepts one {ip, interface}, or a list of them.
void read_floating_addresses(const YamlNode& from, std::optional<FloatingAddress>& first,
                             std::vector<FloatingAddress>& more);
void read_max_pause(const YamlNode& from, Duration& out, bool& never);

}  // namespace muster::workloads
