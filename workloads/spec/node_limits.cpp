#include "workloads/spec/node_limits.h"

namespace muster::workloads {

bool sets_limit(const Limits& limits, std::string_view name) {
  if (name == "cpu") return limits.cpu_millis != 0;
  return name == "memory" ? limits.memory_bytes != 0 : limits.pids != 0;
}

std::vector<std::string> limits_text(const std::map<std::string, std::string>& unkept) {
  std::vector<std::string> texts;
  for (const char* const name : kLimitNames) {
    const auto why = unkept.find(name);
    texts.push_back(why == unkept.end() ? name : name + (": " + why->second));
  }
  return texts;
}

std::optional<std::string> why_unkept(const NodeInfo& node, std::string_view name) {
  for (const std::string& text : node.limits) {
    if (text == name) return std::nullopt;
    if (text.starts_with(std::string(name) + ": ")) return text.substr(name.size() + 2);
  }
  return "muster " + node.version + " keeps no limits";
}

}  // namespace muster::workloads
