#include "failover/occupancy.h"

#include <algorithm>
#include <utility>

#include "failover/feasibility.h"
#include "failover/reconcile.h"
#include "workloads/unit_name.h"

namespace muster::failover {
namespace {

std::uint64_t per_mille(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : part * 1000 / whole;
}

// How the copies of a workload are spread.
class Spread {
 public:
  using Neighbours = std::pair<std::uint32_t, std::uint32_t>;  // in a node's zone, and on it

  void add(const NodeInfo& node) {
    ++in_zone_[node.zone];
    ++on_node_[node.name];
  }
  [[nodiscard]] Neighbours around(const NodeInfo& node) const {
    return {count(in_zone_, node.zone), count(on_node_, node.name)};
  }
  // No node of these zones has fewer.
  [[nodiscard]] Neighbours fewest(const std::set<std::string_view>& zones) const {
    std::uint32_t least = UINT32_MAX;
    for (auto zone = zones.begin(); zone != zones.end() && least > 0; ++zone) {
      least = std::min(least, count(in_zone_, *zone));
    }
    return {least, 0};
  }

 private:
  using Counts = std::map<std::string_view, std::uint32_t>;
  static std::uint32_t count(const Counts& counts, std::string_view name) {
    const auto found = counts.find(name);
    return found == counts.end() ? 0 : found->second;
  }
  Counts in_zone_;
  Counts on_node_;
};

// Which of a node's copies is the unit that `spec` names; null: none.
const Placement* unit_owner(const ClusterState& state, const Placements& copies,
                            const WorkloadSpec& spec) {
  if (spec.unit.empty() || workloads::is_template(spec.unit)) return nullptr;
  for (const Placement* copy : copies) {
    const auto workload = state.workloads.find(copy->workload);
    if (workload == state.workloads.end()) continue;
    if (spec_of(workload->second, copy->revision).unit == spec.unit) return copy;
  }
  return nullptr;
}

const Placement* port_owner(const Placements& copies, std::uint16_t port) {
  if (port == 0) return nullptr;
  const auto found = std::find_if(copies.begin(), copies.end(),
                                  [&](const Placement* copy) { return copy->port == port; });
  return found == copies.end() ? nullptr : *found;
}

}  // namespace

Occupancy::Occupancy(const ClusterState& state)
    : state_(state), by_workload_(&Placement::workload, state) {
  for (const auto& [name, node] : state.nodes) loads_.emplace_hint(loads_.end(), name, Load{&node});
  for (const auto& [id, copy] : state.placements) {
    if (Load* load = load_with(copy)) hold(*load, copy);
  }
  for (const auto& [name, load] : loads_) offer(load);
}

Occupancy::Rank Occupancy::rank_of(const Load& load) {
  const NodeInfo& node = load.node->info;
  return {std::max(per_mille(load.cpu_millis, node.capacity.cpu_millis),
                   per_mille(load.memory_bytes, node.capacity.memory_bytes)),
          load.copies.size(), node.name};
}

// A copy that has done its work holds neither its port nor its resources any more.
Occupancy::Load* Occupancy::load_with(const Placement& copy) {
  if (copy.lost || copy.status.phase == Phase::Done) return nullptr;
  const auto found = loads_.find(copy.node);
  return found == loads_.end() ? nullptr : &found->second;
}

void Occupancy::hold(Load& load, const Placement& copy) {
  load.cpu_millis += copy.resources.cpu_millis;
  load.memory_bytes += copy.resources.memory_bytes;
  load.copies.insert(place_in(load.copies, copy), &copy);
}

void Occupancy::offer(const Load& load) {
  if (why_closed(*load.node)) return;
  open_.emplace(rank_of(load), &load);
  zones_.insert(load.node->info.zone);
}

void Occupancy::add(const Placement& copy) {
  by_workload_.add(copy);
  Load* const load = load_with(copy);
  if (load == nullptr) return;
  open_.erase(rank_of(*load));
  hold(*load, copy);
  offer(*load);
}

void Occupancy::remove(const Placement& copy) {
  by_workload_.remove(copy);
  Load* const load = load_with(copy);
  if (load == nullptr) return;
  open_.erase(rank_of(*load));
  load->cpu_millis -= copy.resources.cpu_millis;
  load->memory_bytes -= copy.resources.memory_bytes;
  load->copies.erase(place_in(load->copies, copy));
  offer(*load);
}

std::optional<std::string> Occupancy::why_no_room(const Load& load,
                                                  const WorkloadSpec& spec) const {
  const auto named = [](const Placement& copy) {
    return std::to_string(copy.instance) + " of " + copy.workload;
  };
  if (const Placement* owner = unit_owner(state_, load.copies, spec)) {
    return spec.unit + " is instance " + named(*owner) +
           " there: only of a template, such as web@.service, a node runs several";
  }
  if (const Placement* owner = port_owner(load.copies, spec.port)) {
    return "port " + std::to_string(spec.port) + " is taken by instance " + named(*owner);
  }
  const Resources& capacity = load.node->info.capacity;
  if (load.cpu_millis + spec.resources.cpu_millis > capacity.cpu_millis) {
    return "cpu: " + std::to_string(spec.resources.cpu_millis) + "m wanted, " +
           std::to_string(load.cpu_millis) + "m of " + std::to_string(capacity.cpu_millis) +
           "m are reserved";
  }
  if (spec.resources.memory_bytes > capacity.memory_bytes ||
      load.memory_bytes > capacity.memory_bytes - spec.resources.memory_bytes) {
    return "memory: " + std::to_string(spec.resources.memory_bytes >> 20) + " MiB wanted, " +
           std::to_string(load.memory_bytes >> 20) + " of " +
           std::to_string(capacity.memory_bytes >> 20) + " MiB are reserved";
  }
  return std::nullopt;
}

std::optional<std::string> Occupancy::why_not(const NodeRecord& node,
                                              const WorkloadSpec& spec) const {
  if (auto why = why_closed(node)) return why;
  if (auto why = why_unsuited(node.info, spec)) return why;
  return why_no_room(loads_.at(node.info.name), spec);
}

std::vector<Rejection> Occupancy::rejections(const WorkloadSpec& spec) const {
  std::vector<Rejection> all;
  for (const auto& [name, node] : state_.nodes) {
    if (auto why = why_not(node, spec)) all.push_back({name, std::move(*why)});
  }
  return all;
}

Choice Occupancy::choose(const WorkloadSpec& spec, const std::vector<NodeName>& given_up_on,
                         std::string_view gone) const {
  // Copies of the present revision count first: they are the ones that a roll-out leaves.
  Spread present;
  Spread all;
  const auto record = state_.workloads.find(spec.name);
  for (const Placement* copy : copies_of(spec.name)) {
    const auto load = loads_.find(copy->node);
    if (copy->lost || copy->node == gone || load == loads_.end()) continue;
    all.add(load->second.node->info);
    if (record == state_.workloads.end() || copy->revision == record->second.revision) {
      present.add(load->second.node->info);
    }
  }
  // What counts before the rank, in whose order nodes come: of equals the first is the best.
  using Score = std::tuple<std::ptrdiff_t, Spread::Neighbours, Spread::Neighbours>;
  const Score ideal{0, present.fewest(zones_), all.fewest(zones_)};
  Score best;
  const Load* chosen = nullptr;
  for (const auto& [rank, load] : open_) {
    const NodeInfo& node = load->node->info;
    if (node.name == gone || unmet_constraint(node, spec) != nullptr) continue;  // without words
    const Score score{std::count(given_up_on.begin(), given_up_on.end(), node.name),
                      present.around(node), all.around(node)};
    if (chosen != nullptr && best <= score) continue;
    if (why_unsuited(node, spec) || why_no_room(*load, spec)) continue;
    best = score;
    chosen = load;
    if (best == ideal) break;
  }
  if (chosen == nullptr) return {};
  const NodeInfo& node = chosen->node->info;
  const auto [in_zone, on_node] = present.around(node);
  return {node.name, std::to_string(in_zone) + " copies in zone \"" + node.zone + "\", " +
                         std::to_string(on_node) + " on " + node.name + ", " +
                         std::to_string(std::get<0>(rank_of(*chosen)) / 10) + " % reserved"};
}

}  // namespace muster::failover
