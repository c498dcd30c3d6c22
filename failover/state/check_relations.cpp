#include "failover/state/check_relations.h"

#include <algorithm>
#include <vector>

#include "base/state_version.h"

namespace muster::failover {
namespace {

bool is_workload_dependency(const ClusterState& state, const std::string& name) {
  return state.version >= kRelease0_12 && state.workloads.contains(name);
}

bool had_workload_dependency(const ClusterState& before, const std::string& check,
                             const std::string& name) {
  const auto found = before.checks.find(check);
  return found != before.checks.end() && !before.checks.contains(name) &&
         std::ranges::count(found->second.spec.depends_on, name) != 0;
}

}  // namespace

Status check_dependencies_of(const ClusterState& before, const ClusterState& state,
                             const std::string& name, std::set<std::string_view>& validated) {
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
    if (found == state.checks.end()) {
      if (is_workload_dependency(state, other) || had_workload_dependency(before, spec.name, other))
        continue;
      return fail(Code::Conflict,
                  relation + (state.workloads.contains(other)
                                  ? ", which is a workload: upgrade all masters to 0.12 first"
                                  : ", which is no check and no workload"));
    }
    if (!on_path.insert(other).second)
      return fail(Code::Conflict, relation + ", which closes a cycle");
    path.push_back({&found->second.spec});
  }
  return {};
}

Status check_dependencies_exist(const ClusterState& before, const ClusterState& state) {
  for (const auto& [name, record] : state.checks) {
    for (const std::string& other : record.spec.depends_on) {
      const bool is_deleted = before.checks.contains(other) && !state.checks.contains(other);
      if (!is_deleted || is_workload_dependency(state, other)) continue;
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
