#include "base/model/instance_index.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/error.h"

namespace muster {
namespace {

std::vector<const Placement*> listed(const ClusterState& state,
                                     const InstanceIndex::Instances& index,
                                     std::string Placement::*by, const std::string& name) {
  std::vector<const Placement*> placements;
  if (const auto known = index.find(name); known != index.end()) {
    placements.reserve(known->second.size());
    auto found = state.placements.end();
    for (const InstanceId instance : known->second) {
      // Instances that were placed together have consecutive numbers.
      const bool is_next = found != state.placements.end() && found->first + 1 == instance;
      found = is_next ? std::next(found) : state.placements.find(instance);
      CHECK(found != state.placements.end() && found->first == instance);
      placements.push_back(&found->second);
    }
  }
  for (auto it = state.placements.lower_bound(state.instance_index.next);
       it != state.placements.end(); ++it) {
    if (it->second.*by == name) placements.push_back(&it->second);
  }
  return placements;
}

void unlist(InstanceIndex::Instances& index, const std::string& name, InstanceId instance) {
  std::vector<InstanceId>* instances = index.edit(name);
  if (instances == nullptr) return;
  std::erase(*instances, instance);
  if (instances->empty()) index.erase(name);
}

}  // namespace

std::vector<const Placement*> placements_of(const ClusterState& state,
                                            const std::string& workload) {
  return listed(state, state.instance_index.of_workload, &Placement::workload, workload);
}

std::vector<const Placement*> placements_on(const ClusterState& state, const NodeName& node) {
  return listed(state, state.instance_index.on_node, &Placement::node, node);
}

void index_placements(ClusterState& state) {
  InstanceIndex& index = state.instance_index;
  if (!index.kept || index.next == state.next_instance) return;
  for (auto it = state.placements.lower_bound(index.next);
       it != state.placements.end() && it->first < state.next_instance; ++it) {
    index.of_workload[it->second.workload].push_back(it->first);
    index.on_node[it->second.node].push_back(it->first);
  }
  index.next = state.next_instance;
}

void insert_placement(ClusterState& state, Placement placement) {
  const InstanceId instance = placement.instance;
  InstanceIndex& index = state.instance_index;
  if (instance < index.next) {
    for (auto* list : {&index.of_workload[placement.workload], &index.on_node[placement.node]})
      list->insert(std::ranges::lower_bound(*list, instance), instance);
  }
  state.placements.put(instance, std::move(placement));
}

void erase_placement(ClusterState& state, InstanceId instance) {
  const Placement& placement = state.placements.at(instance);
  unlist(state.instance_index.of_workload, placement.workload, instance);
  unlist(state.instance_index.on_node, placement.node, instance);
  state.placements.erase(instance);
}

}  // namespace muster
