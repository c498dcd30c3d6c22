#include "configuration/rendering.h"

#include <algorithm>
#include <array>

#include "base/percent.h"
#include "base/problem.h"

namespace muster::configuration {
namespace {

constexpr std::string_view kNamedPortPrefix = "MUSTER_PORT_";

std::string port_variable(const std::string& name) {
  std::string variable(kNamedPortPrefix);
  for (const char c : name)
    variable += c == '-' ? '_' : c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
  return variable;
}

// Returns a quoted string that is valid in both JSON and YAML. YAML forbids or folds some non-ASCII
// characters, so these are escaped too.
std::string double_quoted(std::string_view text) {
  std::string out = "\"";
  for (std::size_t i = 0; i < text.size();) {
    const auto first = static_cast<unsigned char>(text[i]);
    const std::size_t length = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    std::uint32_t code = length == 1 ? first : first & (0xffU >> (length + 1));
    for (std::size_t more = 1; more < length; ++more)
      code = code << 6 | (static_cast<unsigned char>(text[i + more]) & 0x3fU);
    if (code == '"' || code == '\\' || code == '\n') {
      out += '\\';
      out += code == '\n' ? 'n' : text[i];
    } else if (code < 0x20 || (code >= 0x7f && code <= 0x9f) || code == 0x2028 || code == 0x2029 ||
               code == 0xfeff || code == 0xfffe || code == 0xffff) {
      out += "\\u";
      for (int shift = 12; shift >= 0; shift -= 4) out += "0123456789abcdef"[code >> shift & 15];
    } else {
      out += text.substr(i, length);
    }
    i += length;
  }
  return out + '"';
}

}  // namespace

std::vector<ServiceInstance> ready_instances(const discovery::ServiceList& list,
                                             std::string_view service) {
  std::vector<ServiceInstance> instances;
  const Service* found = list.find(service);
  if (found == nullptr) return instances;
  instances.reserve(found->endpoints.size());
  for (const auto& [id, one] : found->endpoints) {
    if (!list.is_published(found->terms, one)) continue;
    instances.push_back({one.address, one.node, one.workload, one.weight,
                         (id & kNotAnInstance) != 0 ? 0 : id, one.ports, one.index});
  }
  return instances;
}

std::map<std::string, std::string> node_names(const NodeInfo& node) {
  std::map<std::string, std::string> names = node.labels;
  names["name"] = node.name;
  names["address"] = node.rpc.host;
  if (!node.zone.empty()) names["zone"] = node.zone;
  return names;
}

bool is_instance_variable(std::string_view name) {
  constexpr std::array<std::string_view, 7> kNames{
      "MUSTER_PORT", "MUSTER_INDEX",    kFilesVariable,      "MUSTER_ADDRESS",
      "MUSTER_NODE", "MUSTER_WORKLOAD", "MUSTER_INSTANCE_ID"};
  return std::ranges::count(kNames, name) != 0 ||
         (name.starts_with(kNamedPortPrefix) && name.size() <= 2 * kNamedPortPrefix.size() + 3 &&
          name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == name.npos);
}

Variables variables_of(const WorkloadSpec& spec, const InstanceFacts& facts) {
  Variables all{{"MUSTER_NODE", facts.node},
                {"MUSTER_ADDRESS", facts.address},
                {"MUSTER_WORKLOAD", spec.name},
                {"MUSTER_INSTANCE_ID", std::to_string(facts.instance)}};
  if (spec.port != 0) all["MUSTER_PORT"] = std::to_string(spec.port);
  for (const auto& [name, port] : spec.named_ports) all[port_variable(name)] = std::to_string(port);
  if (facts.index) all["MUSTER_INDEX"] = std::to_string(*facts.index);
  if (!spec.files.empty()) all[kFilesVariable] = facts.directory;
  return all;
}

Variables example_variables(WorkloadSpec spec, const std::map<std::string, std::string>& node,
                            const std::string& directory) {
  std::uint16_t next = kAutoPortFirst;
  if (spec.auto_port) spec.port = next;
  for (NamedPort& one : spec.named_ports) {
    if (one.port == 0) one.port = next++;
  }
  InstanceFacts facts{.directory = directory};
  if (node.contains("name")) facts.node = node.at("name");
  if (node.contains("address")) facts.address = node.at("address");
  if (!spec.job && !spec.on_every_node) facts.index = 0;
  return variables_of(spec, facts);
}

Result<std::string> escaped_for(std::string_view language, std::string_view value) {
  if (language == "url") return url_component(value);
  if (language != "shell") {
    if (valid_utf8(value)) return double_quoted(value);
    return fail(Code::InvalidArgument, "is not UTF-8, as " + std::string(language) + " needs");
  }
  if (value.find('\0') != value.npos)
    return fail(Code::InvalidArgument, "has a zero byte, which no shell can hold");
  std::string out = "'";
  for (const char c : value) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

Blob concealed(const std::string& secret) {
  return std::make_shared<const std::string>("<secret " + secret + ">");
}

}  // namespace muster::configuration
