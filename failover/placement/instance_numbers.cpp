#include "failover/placement/instance_numbers.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// Returns the nodes on which each index has been ready, oldest first. The nodes of instances that
// are ready now are added, because the record does not list them yet.
std::vector<IndexHome> homes_of(const WorkloadRecord& record, const Placements& placed) {
  if (!keeps_data(record.spec)) return {};
  std::vector<IndexHome> homes = record.homes;
  for (const Placement* one : placed) {
    if (one->index && one->status.phase == Phase::Ready) homes.push_back({one->node, *one->index});
  }
  std::erase_if(homes, [&](const IndexHome& home) { return home.index >= record.replicas(); });
  return homes;
}

}  // namespace

std::optional<std::uint32_t> next_index(const WorkloadRecord& record, const Placements& placed,
                                        const PlaceInstance& next) {
  if (record.spec.job || record.spec.on_every_node) return std::nullopt;
  if (record.spec.exclusive) return 0;
  enum class Holder : std::uint8_t { None, OtherRevision, SameRevision };
  std::vector<Holder> holders(std::max<std::size_t>(record.replicas(), placed.size() + 1));
  const auto stays = [&](const Placement& one) {
    return one.index && *one.index < holders.size() && one.wanted == Wanted::Run && !one.lost &&
           one.instance != next.replaces;
  };
  std::optional<std::uint32_t> inherited;
  for (const Placement* one : placed) {
    if (one->instance == next.replaces) inherited = one->index;
    if (!stays(*one)) continue;
    const Holder holder =
        one->revision == next.revision ? Holder::SameRevision : Holder::OtherRevision;
    holders[*one->index] = std::max(holders[*one->index], holder);
  }
  if (next.is_second && inherited) return inherited;
  const std::vector<IndexHome> homes = homes_of(record, placed);
  for (const Holder taken_by : {Holder::None, Holder::OtherRevision}) {
    for (auto home = homes.rbegin(); home != homes.rend(); ++home) {
      if (home->node == next.node && holders[home->index] == taken_by) return home->index;
    }
  }
  if (inherited && (*inherited >= holders.size() || holders[*inherited] != Holder::SameRevision))
    return inherited;
  const auto free =
      static_cast<std::uint32_t>(std::ranges::find(holders, Holder::None) - holders.begin());
  if (free < record.replicas()) return free;
  // A rollout stops the youngest of the old instances first.
  for (auto one = placed.rbegin(); one != placed.rend(); ++one) {
    if (!stays(**one)) continue;
    const std::uint32_t index = (*one)->index.value_or(0);
    if (index < record.replicas() && holders[index] == Holder::OtherRevision) return index;
  }
  return free;
}

void prefer_homes(const WorkloadRecord& record, const Occupancy& nodes, const Placement* replaces,
                  PlacementRequest& request) {
  const WorkloadSpec& spec = record.spec;
  const Placements& placed = nodes.instances_of(spec.name);
  const std::vector<IndexHome> homes = homes_of(record, placed);
  // The newest home of each index, among the nodes that could take the instance.
  std::map<std::uint32_t, NodeName> newest;
  for (const IndexHome& home : homes) {
    const NodeRecord* node = nodes.node(home.node);
    if (node != nullptr && !why_closed(*node) && !why_unsuited(*node, spec) &&
        home.node != request.gone && std::ranges::count(request.given_up_on, home.node) == 0)
      newest[home.index] = home.node;
  }
  // A spare node would separate an index from its volume, so each instance is replaced on its node.
  request.only_at_home = record.roll.open() && !spec.host_volumes.empty() && !spec.exclusive &&
                         !has_active(spec) && update_of(spec).make_room && replaces == nullptr &&
                         newest.size() == record.replicas();
  std::set<std::uint32_t> taken;
  std::set<NodeName> in_use;
  for (const Placement* one : placed) {
    const bool yields = request.only_at_home && one->revision != record.revision;
    if (!one->index || one == replaces || one->wanted == Wanted::Stop || one->lost || yields)
      continue;
    taken.insert(*one->index);
    in_use.insert(one->node);
  }
  for (const IndexHome& home : homes) {
    if (record.replicas() > 1 && taken.contains(home.index) && !in_use.contains(home.node))
      request.homes[home.node] = false;
  }
  for (const auto& [index, node] : newest) {
    if (!taken.contains(index)) request.homes[node] = true;
  }
}

bool stays_with_its_data(const WorkloadRecord& record, const Placement& placement) {
  if (!keeps_data(spec_of(record, placement.revision))) return false;
  return placement.was_ready ||
         (placement.index &&
          std::ranges::count(record.homes, IndexHome{placement.node, *placement.index}) != 0);
}

std::string why_stays_on_its_node(const WorkloadRecord& record, const Placement& placement) {
  if (stays_with_its_data(record, placement)) return "it stays on its node, where it keeps data";
  if (!stays_by_default(record, placement)) return "";
  return std::string("it stays on its node, where it has been ready; ") + kUnreadyRemedy;
}

Placements sharing_an_index(const Placements& current) {
  std::vector<bool> seen(current.size());
  for (const Placement* one : current) {
    if (!one->index || *one->index >= kWorkloadInstancesMax) continue;
    seen.resize(std::max<std::size_t>(seen.size(), *one->index + 1));
    if (!seen[*one->index]) {
      seen[*one->index] = true;
      continue;
    }
    Placements holders = current;
    std::erase_if(holders, [&](const Placement* other) { return other->index != one->index; });
    return holders;
  }
  return {};
}

Placements surplus_by_index(const Placements& current) {
  std::map<std::uint32_t, Placements> by_index;
  for (const Placement* one : current) by_index[one->index.value_or(UINT32_MAX)].push_back(one);
  for (const auto& [index, holders] : by_index) {
    if (holders.size() > 1) return holders;
  }
  return by_index.empty() ? Placements() : by_index.rbegin()->second;
}

}  // namespace muster::failover
