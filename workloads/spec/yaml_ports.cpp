#include "workloads/spec/yaml_ports.h"

#include <algorithm>

#include "workloads/spec/service_validation.h"
#include "workloads/spec/yaml_probe.h"

namespace muster::workloads {
namespace {

bool is_auto(const YamlNode& from) {
  std::string written;
  return from.is_text() && from.read(written) && lower_case(written) == "auto";
}

void read_named_ports(const YamlNode& from, NamedPorts& out) {
  if (!from.is_mapping()) return from.wrong("write a name for each port: {web: 8080, admin: 9000}");
  for (const auto& [name, value] : from.entries(kNamedPortsMax)) {
    NamedPort& one = out.emplace_back(NamedPort{name});
    if (!is_auto(value)) read_port(value, one.port);
  }
}

}  // namespace

void read_own_ports(const YamlNode& from, std::uint16_t& main, bool& automatic, NamedPorts& named) {
  if (from.is_list()) {
    for (const YamlNode& item : from.items(kNamedPortsMax, "a list of {NAME: PORT}"))
      read_named_ports(item, named);
  } else if (from.is_mapping()) {
    read_named_ports(from, named);
  }
  if (named.empty()) {
    automatic = is_auto(from);
    if (!automatic) read_port(from, main);
    return;
  }
  main = named.front().port;
  automatic = main == 0;
}

void read_port_numbers(const YamlNode& from, NamedPorts& out) {
  if (from.is_list())
    return from.wrong("write {NAME: NUMBER}, for the names in the workload's port");
  for (const auto& [name, value] : from.entries(kNamedPortsMax))
    read_port(value, out.emplace_back(NamedPort{name}).port);
  std::sort(out.begin(), out.end());
}

}  // namespace muster::workloads
