// Reads the ports of a workload from YAML: `port` and `service.ports`.
//
// A driver (base/io/yaml_reader.h); used by workloads/spec/yaml_workload.cpp.
#pragma once

#include <cstdint>

#include "base/io/yaml_reader.h"
#include "base/model/service.h"

namespace muster::workloads {

// Accepts a number, `auto`, or named ports: {a: 1, b: auto}. The first named port is the main port.
// JSON keys have no order, so the list [{a: 1}, {b: auto}] is accepted too.
void read_own_ports(const YamlNode& from, std::uint16_t& main, bool& automatic, NamedPorts& named);
// Reads {NAME: NUMBER}, and sorts the result by name.
void read_port_numbers(const YamlNode& from, NamedPorts& out);

}  // namespace muster::workloads
