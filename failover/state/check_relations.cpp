#include "failover/state/check_relations.h"

#include <algorithm>
#include <vector>

namespace muster::failover {

Status check_dependencies_of(const ClusterState& state, const std::string& name,
                             std::set<std::string_view>& validated) {
  struct Visit {
    const CheckSpec* spec;
    std::size_t next = 0;  // index of the next dependency to visit
  };
  std::vector<Visit> path{{&state.checks.at(name).spec}};
  std::set<std::string_view> on_path{name};
  while (!path.empty()) {
    const CheckSpec& spec = *path.back().spec;
    if (path.back().next == spec.depends_on.size()) {
      validated.insert(spec.name);
      on_path.erase(spec.name);
      path.pop_back();
      continue;
    }
    const std::string& other = spec.depends_on[path.back().next++];
    if (validated.contains(other)) continue;
    const auto found = state.checks.find(other);
    const std::string relation = "dependsOn: " + spec.name + " depends on " + other;
    if (found == state.checks.end()) return fail(Code::Conflict, relation + ", which is no check");
    if (!on_path.insert(other).second)
      return fail(Code::Conflict, relation + ", which closes a cycle");
    path.push_back({&found->second.spec});
  }
  return {};
}

Status check_dependencies_exist(const ClusterState& state) {
  for (const auto& [name, record] : state.checks) {
    for (const std::string& other : record.spec.depends_on) {
      if (state.checks.contains(other)) continue;
      return fail(Code::Conflict, ("check " + name + " depends on ").append(other) +
                                      ": change or delete that one first");
    }
  }
  return {};
}

Status check_public_names(const ClusterState& state) {
  const auto is_public = [](const auto& entry) { return !entry.second.spec.public_name.empty(); };
  const auto count = std::count_if(state.checks.begin(), state.checks.end(), is_public) +
                     std::count_if(state.workloads.begin(), state.workloads.end(), is_public);
  if (static_cast<std::size_t>(count) <= kPublicNamesMax) return {};
  return fail(Code::Exhausted, "publicName: the status page shows at most " +
                                   std::to_string(kPublicNamesMax) + " checks and workloads");
}

}  // namespace muster::failover
