#include "failover/placement/trimmer.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/serving/serving.h"
#include "failover/placement/holds.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/relocation.h"

namespace muster::failover {
namespace {

// Returns since when the process has been running. `status.at` alone would be wrong: it is reset
// when the agent restarts, although the process keeps running.
WallTime runs_since(const Placement& placement) {
  return placement.status.restarts == 0 ? placement.placed_at
                                        : std::max(placement.placed_at, placement.status.at);
}

// An original that is not ready now keeps its replacement as a spare, unless the spec allows
// replacing an unready instance. A short absence does not count, however young the original is.
bool has_served_longer(const WorkloadSpec& spec, const Placement& original,
                       const Placement& replacement, WallTime returned) {
  constexpr std::chrono::minutes kShortAbsence{5};
  const auto absence = returned - replacement.placed_at;
  if (has_served(replacement) && absence > kShortAbsence &&
      absence > replacement.placed_at - original.placed_at)
    return false;
  if (!is_ready(original)) return original.was_ready && spec.restart.elsewhere != true;
  return original.was_ready || !is_ready(replacement) || original.ready_at <= replacement.ready_at;
}

// Work leaves such a node for good, before further failures use up the workload's own flap budget.
bool fails_too_often(const NodeRecord& node, Brakes brakes, WallTime now) {
  brakes.flaps = (brakes.flaps + 1) / 2;
  return flapping_until(node.setbacks, brakes, now) > now;
}

}  // namespace

// Stops the instances on vacated nodes that cannot wait for their replacement any longer.
void Trimmer::vacate() {
  if (draft_.nodes().vacated.empty()) return;
  Placements there;
  for (const Placement* placement : draft_.placed()) {
    const bool runs = placement->wanted == Wanted::Run && !placement->lost && !done(*placement);
    if (runs && draft_.nodes().vacated.contains(placement->node)) there.push_back(placement);
  }
  std::ranges::stable_partition(there, [](const auto* placement) { return !placement->active; });
  for (const Placement* placement : there) {
    const NodeRecord& node = draft_.state().nodes.at(placement->node);
    const bool drains = node.maintenance == Maintenance::Draining;
    const auto stop = [&](const char* more) {
      EndCause end = draft_.cause_of(*placement);
      end.detail += more;
      draft_.act(*placement, std::move(end));
    };
    if (node.leaves() && draft_.is_stuck()) {
      stop(", and no other node can take it");
    } else if (node.leaves() && is_repaired(*placement)) {
      stop("");
    } else if (drains && draft_.now() >= node.drain_by && !draft_.context().clock_doubted) {
      stop(", and its deadline has come");
    } else if (drains) {
      draft_.replan_at(node.drain_by);
      if (!draft_.is_stuck() || !draft_.is_unplaceable(record_.spec.name)) continue;
      if (cannot_start(placement->status) || is_spare_standby(*placement)) {
        stop(", and the workload can do without it");
        continue;
      }
      draft_.plan().waits[record_.spec.name] = "no other node can take " +
                                               instance_text(*placement) +
                                               ": it stays until the deadline of the drain";
    }
  }
}

// Whether an open rollout has replaced the instance with a ready one of the stable revision. The
// rollout itself keeps the instance for as long as any other one is missing.
bool Trimmer::is_repaired(const Placement& placement) {
  const auto replaces_it = [&](const Placement* other) {
    return other->replaces == placement.instance && other->revision == record_.roll.stable &&
           is_ready(*other) && (!other->active || other->status.standing == Standing::Active);
  };
  return record_.roll.open() && std::ranges::any_of(draft_.placed(), replaces_it) &&
         why_spared(record_, draft_.instances(), placement).empty();
}

// Whether the workload can do without this standby: the active member serves elsewhere. In a group
// with `promote`, another standby must remain too, because the active member may need a standby to
// accept writes.
bool Trimmer::is_spare_standby(const Placement& placement) {
  if (!has_active(record_.spec) || placement.active) return false;
  bool served = false;
  bool backed = !record_.spec.group || record_.spec.group->promote.empty();
  for (const Placement* other : draft_.instances().current) {
    if (other->wanted != Wanted::Run || draft_.nodes().cut_off.contains(other->node)) continue;
    const Serving serving = serving_of(draft_.state(), record_.spec, *other);
    served = served || (other->active && serving == Serving::Yes);
    backed = backed || (!other->active && serving == Serving::Standby &&
                        other->status.standing == Standing::Standby);
  }
  return served && backed;
}

// Stops instances beyond the wanted number, never one that is needed to have that many ready.
void Trimmer::trim() {
  const std::uint32_t wanted = record_.replicas();
  const auto stop = [&](const Placement& one, const std::string& more) {
    return draft_.act(
        one, {Cause::Surplus, "more instances than the wanted " + std::to_string(wanted) + more});
  };
  while (draft_.instances().current.size() >= wanted && !draft_.instances().moving.empty()) {
    if (!stop(*draft_.instances().moving.front(), "")) return;
  }
  // If the count is right, a duplicate index keeps the missing one from having room.
  if (const Placement* twin = with_duplicate_index(draft_, record_))
    draft_.act(*twin, {Cause::Surplus, "another instance has the same index"});
  if (draft_.instances().current.size() <= wanted) return;
  const std::set<InstanceId> first = yielding(draft_.instances());
  const bool numbered =
      (uses_index(record_.spec) || keeps_data(record_.spec)) && !has_active(record_.spec);
  for (;;) {
    const InstanceSets& instances = draft_.instances();
    if (instances.current.size() <= wanted) return;
    Placements among =
        numbered ? surplus_by_index(instances.current) : sharing_an_index(instances.current);
    if (among.empty()) among = instances.current;
    const Placement* victim = first_to_scale_down(draft_.state(), among, first);
    // An original that has returned is not given up for a single crash.
    if (!record_.spec.on_return && victim->was_ready && is_failing(*victim) &&
        !keeps_crashing(*victim) && !first.empty() && !first.contains(victim->instance))
      return draft_.watch();
    if (has_active(record_.spec) && !is_failing(*victim)) {
      const Placements crowded = crowded_standbys(instances.current);
      if (!crowded.empty()) victim = first_to_stop(crowded, first);
    }
    const bool counts = victim->status.phase == Phase::Ready || succeeded(*victim);
    const std::uint32_t ready = instances.proven() - (counts ? 1U : 0U);
    const bool yields = first.contains(victim->instance);
    const bool is_useless = is_failing(*victim) || (yields && !counts && !victim->was_ready);
    if (ready < wanted && !is_useless) return draft_.watch();
    const std::optional<OnReturn> rule = yields ? record_.spec.on_return : std::nullopt;
    if (!stop(*victim, rule ? ", and onReturn is " + std::string(to_text(*rule)) : "")) return;
  }
}

// Pairs each instance that has returned with its direct or indirect replacement. Returns the
// instance of each pair that is not kept.
std::set<InstanceId> Trimmer::yielding(const InstanceSets& instances) {
  std::map<InstanceId, const Placement*> current;
  for (const Placement* placement : instances.current)
    current.emplace(placement->instance, placement);
  std::set<InstanceId> ids;
  if (record_.spec.on_return == OnReturn::KeepReplacement) ids = instances.replaced;
  for (const Placement* placement : instances.current) {
    InstanceId id = placement->replaces;
    while (!current.contains(id) && draft_.state().placements.contains(id)) {
      id = draft_.state().placements.at(id).replaces;
    }
    const auto original = current.find(id);
    if (original == current.end()) continue;
    ids.insert(keeps_original(record_.spec, *original->second, *placement) ? placement->instance
                                                                           : id);
  }
  return ids;
}

// In a tie the replacement stays, because it has the higher fencing token.
bool Trimmer::keeps_original(const WorkloadSpec& spec, const Placement& original,
                             const Placement& replacement) {
  if (!spec.on_return) {
    const NodeRecord* node = draft_.occupancy().node(original.node);
    return node != nullptr && !node->cut_off &&
           has_served_longer(spec, original, replacement, node->since) &&
           !fails_too_often(*node, draft_.context().brakes, draft_.now());
  }
  switch (*spec.on_return) {
    case OnReturn::KeepReplacement: return false;
    case OnReturn::KeepOriginal: return true;
    case OnReturn::LongestRunning: return runs_since(original) < runs_since(replacement);
    case OnReturn::BestScore: break;
  }
  const auto& nodes = draft_.state().nodes;  // a finished instance may outlast its node
  if (!nodes.contains(original.node) || !nodes.contains(replacement.node)) return false;
  return draft_.occupancy().without({&original, &replacement}, [&] {
    return draft_.occupancy().is_better(spec, original.node, replacement.node);
  });
}

}  // namespace muster::failover
