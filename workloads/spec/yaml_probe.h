// Reads a probe from YAML, for workloads and checks.
//
// A driver (base/io/yaml_reader.h). Problems are recorded in the YamlFile. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/io/yaml_reader.h"
#include "base/model/probe.h"
#include "workloads/spec/probe_validation.h"

namespace muster::workloads {

// Reads the probe's kind and its timing keys from the mapping `from`. Absent keys leave `out`
// unchanged. Returns false unless there is exactly one kind that `owner` may use.
bool read_probe(const YamlNode& from, ProbeOwner owner, ProbeSpec& out);

void read_port(const YamlNode& from, std::uint16_t& out);
void read_items(const YamlNode& from, std::string_view expected, std::vector<std::string>& out);
void read_command(const YamlNode& from, std::vector<std::string>& out);  // the command is required
// Reads a value such as 25%. Returns nothing if it is absent or invalid.
[[nodiscard]] std::optional<std::uint32_t> read_percent(const YamlNode& from, std::uint32_t least,
                                                        std::uint32_t most);

}  // namespace muster::workloads
