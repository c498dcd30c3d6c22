// The part of Occupancy that finds the instance whose move evens the nodes out.
#include <algorithm>

#include "base/model/fitness.h"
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
    for (auto copy = full.copies.rbegin(); copy != full.copies.rend(); ++copy) {
      if (!tried.insert((*copy)->workload).second) continue;
      const Load* to = target_for(**copy, full);
      if (to == nullptr) continue;
      const double higher = std::max(share(full, **copy, -1), share(*to, **copy, 1));
      if (best && higher >= lowest) continue;
      lowest = higher;
      best = Move{*copy, to->node->info.name, told(full) + ", " + told(*to)};
    }
    return best;
  }

 private:
  struct Workload {
    const WorkloadSpec* spec = nullptr;  // null: its instances stay
    std::map<std::string_view, std::size_t> in_zone{};
    std::map<std::string_view, std::size_t> on_node{};
  };

  // Of what is scarcer, with so many more of `copy`.
  static double share(const Load& load, const Placement& copy, double more) {
    const auto part = [&](std::uint64_t held, std::uint64_t each, std::uint64_t whole) {
      return whole == 0 ? 0 : (double(held) + more * double(each)) / double(whole);
    };
    const Resources& capacity = load.node->info.capacity;
    return std::max(part(load.cpu_millis, copy.resources.cpu_millis, capacity.cpu_millis),
                    part(load.memory_bytes, copy.resources.memory_bytes, capacity.memory_bytes));
  }

  static std::string told(const Load& load) {
    return load.node->info.name + " has " + std::to_string(reserved(load) / 10) + "% reserved by " +
           std::to_string(load.copies.size());
  }

  static bool helps(const Placement& copy, const Load& from, const Load& to) {
    if (copy.resources == Resources{}) return to.copies.size() + 1 < from.copies.size();
    constexpr double kNoticed = 1e-9;
    return std::max(share(from, copy, -1), share(to, copy, 1)) < share(from, copy, 0) - kNoticed;
  }

  Workload& workload_of(const Placement& one) {
    const auto [known, fresh] = workloads_.try_emplace(one.workload);
    Workload& out = known->second;
    const auto found = nodes_.state_.workloads.find(one.workload);
    if (!fresh || found == nodes_.state_.workloads.end()) return out;
    const WorkloadRecord& record = found->second;
    const WorkloadSpec& spec = record.spec;
    if (spec.on_every_node || spec.restart.when != RestartWhen::Always || record.unmanaged ||
        record.roll.open() || lease_of(spec) != Duration{0} || spec.strategy == Strategy::Binpack ||
        !spec.host_volumes.empty() || !spec.volumes.empty()) {
      return out;
    }
    std::size_t ready = 0;
    for (const Placement* copy : nodes_.copies_of(spec.name)) {
      if (copy->lost) continue;
      const Load* load = nodes_.loads_.find(copy->node);
      if (copy->status.phase != Phase::Ready || copy->wanted == Wanted::Stop ||
          copy->revision != record.revision || load == nullptr || load->node == nullptr)
        return out;
      ++ready;
      ++out.in_zone[load->node->info.zone];
      ++out.on_node[copy->node];
    }
    if (ready == record.replicas()) out.spec = &spec;
    return out;
  }

  const Load* target_for(const Placement& copy, const Load& full) {
    Workload& workload = workload_of(copy);
    if (workload.spec == nullptr) return nullptr;
    const WorkloadSpec& spec = *workload.spec;
    const NodeInfo& here = full.node->info;
    for (auto next = nodes_.open_.begin(); next->second != &full; ++next) {
      const Load& load = *next->second;
      const NodeInfo& there = load.node->info;
      if (!helps(copy, full, load) || workload.on_node[there.name] >= workload.on_node[here.name])
        continue;
      if (there.zone != here.zone && workload.in_zone[there.zone] >= workload.in_zone[here.zone])
        continue;
      if (nodes_.flaps(load) || !nodes_.has_room(load, spec) || why_unsuited(*load.node, spec))
        continue;
      if (is_sick(*load.node) || start_failure(nodes_.state_.workloads.at(spec.name), copy.revision,
                                               *load.node) != nullptr)
        continue;
      if (unmet_wishes(load, spec) <= unmet_wishes(full, spec)) return &load;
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
