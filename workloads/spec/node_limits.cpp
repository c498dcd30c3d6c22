#include "workloads/spec/node_limits.h"

namespace muster::workloads {

bool sets_limit(const Limits& limits, std::string_view name) {
  if (name == "cpu") return limits.cpu_millis != 0;
  return name == "memory" ? limits.memory_bytes != 0 : limits.pids != 0;
}

std::vector<std::string> limits_text(const std::map<std::string, std::string>& unenforced) {
  std::vector<std::string> texts;
  for (const char* const name : kLimitNames) {
    const auto why = unenforced.find(name);
    texts.push_back(why == unenforced.end() ? name : name + (": " + why->second));
  }
  return texts;
}

std::optional<std::string> why_unenforced(const NodeInfo& node, std::string_view name) {
  for (const std::string& text : node.limits) {
    if (text == name) return std::nullopt;
    if (text.starts_with(std::string(name) + ": ")) return text.substr(name.size() + 2);
  }
  return "muster " + node.version + " keeps no limits";
}

}  // namespace muster::workloads
