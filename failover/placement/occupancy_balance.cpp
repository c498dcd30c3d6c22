// Finds the instance whose move evens out the load of the nodes.
#include <algorithm>

#include "base/policy/policy.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {

class Occupancy::Balancing {
 public:
  explicit Balancing(const Occupancy& nodes) : nodes_(nodes) {}

  std::optional<Move> from(const Load& full) {
    std::optional<Move> best;
    double lowest = 0;
    std::set<std::string_view> tried;
    for (auto placement = full.placements.rbegin(); placement != full.placements.rend();
         ++placement) {
      if (!tried.insert((*placement)->workload).second) continue;
      const Load* to = target_for(**placement, full);
      if (to == nullptr) continue;
      const double higher = std::max(share(full, **placement, -1), share(*to, **placement, 1));
      if (best && higher >= lowest) continue;
      lowest = higher;
      best = Move{*placement, to->node->info.name, load_text(full) + ", " + load_text(*to)};
    }
    return best;
  }

 private:
  struct Workload {
    const WorkloadSpec* spec = nullptr;  // null if the workload's instances must not move
    std::map<std::string_view, std::size_t> in_zone{};
    std::map<std::string_view, std::size_t> on_node{};
  };

  // Returns the reserved share of the scarcer resource, with `more` instances like `placement`
  // added.
  static double share(const Load& load, const Placement& placement, double more) {
    const auto part = [&](std::uint64_t held, std::uint64_t each, std::uint64_t whole) {
      return whole == 0 ? 0 : (double(held) + more * double(each)) / double(whole);
    };
    const Resources& capacity = load.node->info.capacity;
    return std::max(
        part(load.cpu_millis, placement.resources.cpu_millis, capacity.cpu_millis),
        part(load.memory_bytes, placement.resources.memory_bytes, capacity.memory_bytes));
  }

  static std::string load_text(const Load& load) {
    return load.node->info.name + " has " + std::to_string(reserved(load) / 10) + "% reserved by " +
           std::to_string(load.placements.size());
  }

  static bool helps(const Placement& placement, const Load& from, const Load& to) {
    if (placement.resources == Resources{})
      return to.placements.size() + 1 < from.placements.size();
    constexpr double kNoticed = 1e-9;
    return std::max(share(from, placement, -1), share(to, placement, 1)) <
           share(from, placement, 0) - kNoticed;
  }

  Workload& workload_of(const Placement& one) {
    const auto [known, fresh] = workloads_.try_emplace(one.workload);
    Workload& out = known->second;
    const auto found = nodes_.state_.workloads.find(one.workload);
    if (!fresh || found == nodes_.state_.workloads.end()) return out;
    const WorkloadRecord& record = found->second;
    const WorkloadSpec& spec = record.spec;
    if (!may_end(action_for(spec, Cause::Rebalanced)) || spec.restart.when != RestartWhen::Always ||
        record.unmanaged || record.roll.open() || lease_of(spec) != Duration{0} ||
        spec.strategy == Strategy::Binpack) {
      return out;
    }
    std::size_t ready = 0;
    for (const Placement* placement : nodes_.instances_of(spec.name)) {
      if (placement->lost) continue;
      const Load* load = nodes_.loads_.find(placement->node);
      if (placement->status.phase != Phase::Ready || placement->wanted == Wanted::Stop ||
          placement->revision != record.revision || load == nullptr || load->node == nullptr)
        return out;
      ++ready;
      ++out.in_zone[load->node->info.zone];
      ++out.on_node[placement->node];
    }
    if (ready == record.replicas()) out.spec = &spec;
    return out;
  }

  const Load* target_for(const Placement& placement, const Load& full) {
    Workload& workload = workload_of(placement);
    if (workload.spec == nullptr) return nullptr;
    const WorkloadSpec& spec = *workload.spec;
    const NodeInfo& here = full.node->info;
    for (auto next = nodes_.open_.begin(); next->second != &full; ++next) {
      const Load& load = *next->second;
      const NodeInfo& there = load.node->info;
      if (!helps(placement, full, load) ||
          workload.on_node[there.name] >= workload.on_node[here.name])
        continue;
      if (there.zone != here.zone && workload.in_zone[there.zone] >= workload.in_zone[here.zone])
        continue;
      if (nodes_.flaps(load) || !nodes_.has_room(load, spec) || why_unsuited(*load.node, spec))
        continue;
      if (is_unhealthy(*load.node) || start_failure(nodes_.state_.workloads.at(spec.name),
                                                    placement.revision, *load.node) != nullptr)
        continue;
      if (unmet_preferences(load, spec) <= unmet_preferences(full, spec)) return &load;
    }
    return nullptr;
  }

  const Occupancy& nodes_;
  std::map<std::string_view, Workload> workloads_;
};

std::optional<Move> Occupancy::best_move() const {
  Balancing balancing(*this);
  for (auto full = open_.rbegin(); full != open_.rend(); ++full) {
    if (std::optional<Move> move = balancing.from(*full->second)) return move;
  }
  return std::nullopt;
}

}  // namespace muster::failover
