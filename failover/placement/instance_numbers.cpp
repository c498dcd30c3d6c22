#include "failover/placement/instance_numbers.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/model/fitness.h"

namespace muster::failover {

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
  // An instance that overlaps an old one gets the index whose data is on its node.
  for (const Placement* one : has_homes(record) ? placed : Placements()) {
    if (one->node == next.node && stays(*one) &&
        holders[one->index.value_or(0)] == Holder::OtherRevision)
      return one->index;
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
