#include "base/policy/data_location.h"

#include <algorithm>
#include <ranges>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/policy.h"

namespace muster {
namespace {

bool is_within(std::string_view inner, std::string_view outer) {
  return inner.starts_with(outer) && (inner.size() == outer.size() || inner[outer.size()] == '/');
}

bool overlap(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others, [](const auto& one, const auto& other) {
           return is_within(one, other) || is_within(other, one);
         }) != some.end();
}

enum class Access : std::uint8_t { Read, Write };

std::vector<std::string> volume_sources(const WorkloadSpec& spec, Access access) {
  std::vector<std::string> sources = spec.host_volumes;
  for (const std::string& volume : spec.volumes) {
    if (access == Access::Write && volume.ends_with(":ro")) continue;
    std::string& path = sources.emplace_back(volume.substr(0, volume.find(':')));
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  }
  return sources;
}

// The present homes of the indexes that the workload needs now, or would need first.
std::vector<IndexHome> homes_in_use(const ClusterState& state, const WorkloadRecord& record) {
  std::vector<IndexHome> homes = present_homes(state, record);
  homes.resize(std::min<std::size_t>(homes.size(), std::max(record.replicas(), 1U)));
  return homes;
}

void add_nodes(const std::vector<IndexHome>& homes, std::set<NodeName>& nodes) {
  for (const IndexHome& home : homes) nodes.insert(home.node);
}

// Where deleted workloads, and then jobs, have written to one of `sources`.
std::vector<IndexHome> leftovers(const ClusterState& state,
                                 const std::vector<std::string>& sources) {
  std::vector<IndexHome> homes;
  if (sources.empty()) return homes;
  for (const auto& [name, left] : state.deleted_data) {
    if (overlap(sources, left.volumes)) homes.append_range(left.homes);
  }
  for (const auto& [name, runs] : state.jobs) {
    const WorkloadRecord& job = state.workloads.at(name);
    if (!job.homes.empty() && keeps_data(job.spec) && overlap(sources, written_sources(job.spec)))
      homes.push_back(job.homes.back());
  }
  return homes;
}

}  // namespace

// The record learns a home only when an instance is no longer ready, so the instances count too. A
// lost instance may have become ready since its last report.
std::vector<IndexHome> homes_of(const ClusterState& state, const WorkloadRecord& record) {
  const bool is_local = class_of(record.spec) == WorkloadClass::Local;
  Placements served = placements_of(state, record.spec.name);
  std::erase_if(served, [&](const Placement* one) {
    const bool may_serve = is_local && one->lost && one->wanted == Wanted::Run &&
                           one->status.phase != Phase::Done && !cannot_start(one->status);
    return !one->index || !(has_served(*one) || may_serve);
  });
  std::ranges::reverse(served);
  std::ranges::stable_sort(served, {}, [](const Placement* one) {
    return std::pair(one->lost, one->wanted == Wanted::Stop);
  });
  std::vector<IndexHome> homes;
  homes.reserve(served.size() + record.homes.size());
  for (const Placement* one : served) homes.push_back({one->node, one->index.value_or(0)});
  homes.append_range(std::views::reverse(record.homes));
  return homes;
}

std::vector<IndexHome> present_homes(const ClusterState& state, const WorkloadRecord& record) {
  std::vector<IndexHome> homes;
  std::set<std::uint32_t> seen;
  for (IndexHome& home : homes_of(state, record)) {
    if (seen.insert(home.index).second) homes.push_back(std::move(home));
  }
  return homes;
}

std::vector<std::string> written_sources(const WorkloadSpec& spec) {
  return volume_sources(spec, Access::Write);
}

NodeName inherited_home(const ClusterState& state, const WorkloadSpec& spec, std::uint32_t index) {
  if (!keeps_data(spec)) return {};
  for (const IndexHome& home : leftovers(state, written_sources(spec))) {
    const auto node = state.nodes.find(home.node);
    if (home.index != index || node == state.nodes.end()) continue;
    const NodeInfo& info = node->second.info;
    const auto is_met = [&](const Constraint& one) {
      return meets(info.name, info.zone, info.labels, one);
    };
    if (std::ranges::all_of(spec.constraints, is_met)) return home.node;
  }
  return {};
}

std::set<NodeName> nodes_with_volumes(const ClusterState& state, const WorkloadSpec& job) {
  const std::vector<std::string> sources = volume_sources(job, Access::Read);
  std::set<NodeName> nodes;
  if (sources.empty() || job.data.value_or(DataKind::Local) != DataKind::Local) return nodes;
  for (const auto& [name, record] : state.workloads) {
    const WorkloadSpec& spec = record.spec;
    if (!spec.job && keeps_data(spec) && overlap(sources, written_sources(spec)))
      add_nodes(homes_in_use(state, record), nodes);
  }
  if (nodes.empty()) add_nodes(leftovers(state, sources), nodes);
  return nodes;
}

bool has_local_data(const ClusterState& state, const NodeName& node) {
  const auto keeps_it = [&](const auto& entry) {
    const WorkloadRecord& record = entry.second;
    return keeps_data(record.spec) && !record.spec.group &&
           std::ranges::contains(present_homes(state, record), node, &IndexHome::node);
  };
  const auto has_left_it = [&](const auto& entry) {
    return std::ranges::contains(entry.second.homes, node, &IndexHome::node);
  };
  return std::ranges::any_of(state.workloads, keeps_it) ||
         std::ranges::any_of(state.deleted_data, has_left_it);
}

bool waits_by_plan(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  if (class_of(record.spec) != WorkloadClass::Local) return false;
  const auto is_away_by_plan = [&](const IndexHome& home) {
    const auto found = state.nodes.find(home.node);
    if (found == state.nodes.end()) return false;
    const NodeRecord& node = found->second;
    return node.vacates() ||
           (node.state == NodeState::Left &&
            (node.maintenance != Maintenance::None || now < node.since + kLeftFor));
  };
  const std::vector<IndexHome> homes = homes_in_use(state, record);
  return !homes.empty() && std::ranges::all_of(homes, is_away_by_plan);
}

std::string waits_for_data_text(const NodeRecord& home) {
  const NodeName& name = home.info.name;
  const bool is_down = home.state != NodeState::Alive;
  return "its data is on " + name + ", so it starts nowhere else: " +
         (is_down ? "bring " + name +
                        " back, or make sure that it is off and start it without the data by "
                        "`muster node forget " +
                        name + "`"
                  : "let " + name + " run it, or start it without the data by applying it with " +
                        "`data: none`");
}

}  // namespace muster
