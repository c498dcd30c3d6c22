// Reads a probe from YAML, for workloads and checks.
//
// A driver (base/io/yaml_reader.h). Problems are recorded in the file. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/io/yaml_reader.h"
#include "base/model/probe.h"

namespace muster::workloads {

// The key of its kind and the timing keys of the mapping `from`. What is not written there stays as
// it is in `out`. False: there is not exactly one kind.
// `last`: the kinds after it are not known here.
bool read_probe(const YamlNode& from, ProbeKind last, ProbeSpec& out);

void read_port(const YamlNode& from, std::uint16_t& out);
void read_items(const YamlNode& from, std::string_view expected, std::vector<std::string>& out);
void read_command(const YamlNode& from, std::vector<std::string>& out);  // it must be there
// Such as 25%. Nothing: it is absent or wrong.
[[nodiscard]] std::optional<std::uint32_t> read_percent(const YamlNode& from, std::uint32_t least,
                                                        std::uint32_t most);

}  // namespace muster::workloads
