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

std::string instance_count_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " instance" : " instances");
}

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
void Trimmer::vacate(const WorkloadRecord& record) {
  if (draft_.nodes().vacated.empty()) return;
  Placements there;
  for (const Placement* placement : draft_.occupancy().instances_of(record.spec.name)) {
    const bool runs = placement->wanted == Wanted::Run && !placement->lost && !done(*placement);
    if (runs && draft_.nodes().vacated.contains(placement->node)) there.push_back(placement);
  }
  std::stable_partition(there.begin(), there.end(),
                        [](const auto* placement) { return !placement->active; });
  for (const Placement* placement : there) {
    const NodeRecord& node = draft_.state().nodes.at(placement->node);
    const bool drains = node.maintenance == Maintenance::Draining;
    if (node.leaves() && draft_.is_stuck()) {
      draft_.stop(*placement, placement->node + " is leaving, and no other node can take it");
    } else if (node.leaves() && is_repaired(record, *placement)) {
      draft_.stop(*placement, why_replaced(draft_, record, *placement));
    } else if (drains && draft_.now() >= node.drain_by && !draft_.context().clock_doubted) {
      draft_.stop(*placement, placement->node + " is draining, and its deadline has come");
    } else if (drains) {
      draft_.replan_at(node.drain_by);
      if (!draft_.is_stuck() || !draft_.is_unplaceable(record.spec.name)) continue;
      if (cannot_start(placement->status) || is_spare_standby(record, *placement)) {
        draft_.stop(*placement,
                    placement->node + " is draining, and the workload can do without it");
        continue;
      }
      draft_.plan().waits[record.spec.name] = "no other node can take " +
                                              instance_text(*placement) +
                                              ": it stays until the deadline of the drain";
    }
  }
}

// Whether an open rollout has replaced the instance with a ready one of the stable revision. The
// rollout itself keeps the instance for as long as any other one is missing.
bool Trimmer::is_repaired(const WorkloadRecord& record, const Placement& placement) {
  const auto replaces_it = [&](const Placement* other) {
    return other->replaces == placement.instance && other->revision == record.roll.stable &&
           is_ready(*other) && (!other->active || other->status.standing == Standing::Active);
  };
  return record.roll.open() &&
         std::ranges::any_of(draft_.occupancy().instances_of(record.spec.name), replaces_it) &&
         why_spared(record, draft_.instances_of(record), placement).empty();
}

// Whether the workload can do without this standby: the active member serves elsewhere. In a group
// with `promote`, another standby must remain too, because the active member may need a standby to
// accept writes.
bool Trimmer::is_spare_standby(const WorkloadRecord& record, const Placement& placement) {
  if (!has_active(record.spec) || placement.active) return false;
  bool served = false;
  bool backed = !record.spec.group || record.spec.group->promote.empty();
  for (const Placement* other : draft_.instances_of(record).current) {
    if (other->wanted != Wanted::Run || draft_.nodes().cut_off.contains(other->node)) continue;
    const Serving serving = serving_of(draft_.state(), record.spec, *other);
    served = served || (other->active && serving == Serving::Yes);
    backed = backed || (!other->active && serving == Serving::Standby &&
                        other->status.standing == Standing::Standby);
  }
  return served && backed;
}

// Returns a moving instance that can stop whatever the state of the others, or null. Its
// replacement is ready, or is starting while the instance itself is failing.
const Placement* Trimmer::needless(const InstanceSets& instances) const {
  for (const Placement* next : instances.current) {
    const auto old = std::ranges::find(instances.old, next->replaces, &Placement::instance);
    if (old == instances.old.end() || !draft_.nodes().moves(**old) || (*old)->active) continue;
    if (is_ready(*next) || (is_failing(**old) && !is_failing(*next))) return *old;
  }
  return nullptr;
}

// Stops old instances that are not needed to keep the wanted number ready.
void Trimmer::stop_replaced(const WorkloadRecord& record) {
  for (;;) {
    const InstanceSets& instances = draft_.instances_of(record);
    if (instances.old.empty()) return;
    const Placement* const spare = needless(instances);
    const Placement* victim =
        spare != nullptr ? spare : first_to_stop(instances.old, instances.replaced);
    const std::uint32_t ready = instances.proven() + InstanceSets::ready(instances.old) -
                                (victim->status.phase == Phase::Ready ? 1U : 0U);
    const bool enough = ready >= record.replicas();
    const bool useless = (is_failing(*victim) || done(*victim)) && !instances.current.empty();
    if (!enough && !useless && spare == nullptr) {
      const std::string whose = !draft_.nodes().moves(*victim) ? " of an earlier revision"
                                : !draft_.nodes().vacated.contains(victim->node) ? " that must move"
                                : draft_.state().nodes.at(victim->node).leaves()
                                    ? " on nodes that are leaving"
                                    : " on nodes that are draining";
      return draft_.wait(record, instance_count_text(instances.old.size()) + whose +
                                     " go on until " + std::to_string(record.replicas()) +
                                     " are ready without them");
    }
    if (std::string why = why_spared(record, instances, *victim); !why.empty()) {
      return draft_.wait(record, std::move(why));
    }
    draft_.stop(*victim, why_replaced(draft_, record, *victim));
  }
}

// Stops instances beyond the wanted number, never one that is needed to have that many ready.
void Trimmer::trim(const WorkloadRecord& record) {
  const std::uint32_t wanted = record.replicas();
  const auto surplus = [&] { return "more instances than the wanted " + std::to_string(wanted); };
  while (draft_.instances_of(record).current.size() >= wanted &&
         !draft_.instances_of(record).moving.empty()) {
    draft_.stop(*draft_.instances_of(record).moving.front(), surplus());
  }
  if (draft_.instances_of(record).current.size() <= wanted) return free_shared_index(record);
  const std::set<InstanceId> first = yielding(record, draft_.instances_of(record));
  const bool numbered = uses_index(record.spec) && !has_active(record.spec);
  for (;;) {
    const InstanceSets& instances = draft_.instances_of(record);
    if (instances.current.size() <= wanted) return;
    Placements among =
        numbered ? surplus_by_index(instances.current) : sharing_an_index(instances.current);
    if (among.empty()) among = instances.current;
    const Placement* victim = first_to_scale_down(draft_.state(), among, first);
    // An original that has returned is not given up for a single crash.
    if (!record.spec.on_return && victim->was_ready && is_failing(*victim) &&
        !keeps_crashing(*victim) && !first.empty() && !first.contains(victim->instance))
      return draft_.watch(record);
    if (has_active(record.spec) && !is_failing(*victim)) {
      const Placements crowded = crowded_standbys(instances.current);
      if (!crowded.empty()) victim = first_to_stop(crowded, first);
    }
    const bool counts = victim->status.phase == Phase::Ready || succeeded(*victim);
    const std::uint32_t ready = instances.proven() - (counts ? 1U : 0U);
    const bool yields = first.contains(victim->instance);
    const bool is_useless = is_failing(*victim) || (yields && !counts && !victim->was_ready);
    if (ready < wanted && !is_useless) return draft_.watch(record);
    const std::optional<OnReturn> rule = yields ? record.spec.on_return : std::nullopt;
    draft_.stop(*victim,
                surplus() + (rule ? ", and onReturn is " + std::string(to_text(*rule)) : ""));
  }
}

// Stops an instance whose index is a duplicate. The instance count is right, so another index is
// missing, and no node has room for that index until the duplicate stops.
void Trimmer::free_shared_index(const WorkloadRecord& record) {
  const Placement* twin = with_duplicate_index(draft_, record);
  if (twin != nullptr) draft_.stop(*twin, "another instance has the same index");
}

// Pairs each instance that has returned with its direct or indirect replacement. Returns the
// instance of each pair that is not kept.
std::set<InstanceId> Trimmer::yielding(const WorkloadRecord& record,
                                       const InstanceSets& instances) {
  std::map<InstanceId, const Placement*> current;
  for (const Placement* placement : instances.current)
    current.emplace(placement->instance, placement);
  std::set<InstanceId> ids;
  if (record.spec.on_return == OnReturn::KeepReplacement) ids = instances.replaced;
  for (const Placement* placement : instances.current) {
    InstanceId id = placement->replaces;
    while (!current.contains(id) && draft_.state().placements.contains(id)) {
      id = draft_.state().placements.at(id).replaces;
    }
    const auto original = current.find(id);
    if (original == current.end()) continue;
    ids.insert(keeps_original(record.spec, *original->second, *placement) ? placement->instance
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
  if (!draft_.state().nodes.contains(original.node) ||
      !draft_.state().nodes.contains(replacement.node)) {
    return false;  // a finished job on a node that was removed
  }
  return draft_.occupancy().without({&original, &replacement}, [&] {
    return draft_.occupancy().is_better(spec, original.node, replacement.node);
  });
}

std::string why_replaced(const PlanDraft& draft, const WorkloadRecord& record,
                         const Placement& old) {
  if (draft.nodes().vacated.contains(old.node))
    return old.node + (draft.state().nodes.at(old.node).leaves() ? " is leaving" : " is draining");
  const auto displaced = draft.nodes().displaced.find(old.instance);
  if (displaced != draft.nodes().displaced.end()) return displaced->second;
  return "revision " + std::to_string(record.revision) + " has replaced it";
}

}  // namespace muster::failover
