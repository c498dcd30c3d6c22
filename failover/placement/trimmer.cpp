#include "failover/placement/trimmer.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/holds.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/relocation.h"

namespace muster::failover {
namespace {

std::string copies_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " instance" : " instances");
}

// The phase of an instance begins again with its agent, and its process does not.
WallTime runs_since(const Placement& copy) {
  return copy.status.restarts == 0 ? copy.placed_at : std::max(copy.placed_at, copy.status.at);
}

}  // namespace

// Stops what cannot wait for its replacement any longer.
void Trimmer::vacate(const WorkloadRecord& record) {
  if (draft_.nodes().vacated.empty()) return;
  Placements there;
  for (const Placement* copy : draft_.occupancy().copies_of(record.spec.name)) {
    const bool runs = copy->wanted == Wanted::Run && !copy->lost && !done(*copy);
    if (runs && draft_.nodes().vacated.contains(copy->node)) there.push_back(copy);
  }
  std::stable_partition(there.begin(), there.end(), [](const auto* copy) { return !copy->active; });
  for (const Placement* copy : there) {
    const NodeRecord& node = draft_.state().nodes.at(copy->node);
    const bool drains = node.maintenance == Maintenance::Draining;
    if (node.leaves() && draft_.is_stuck()) {
      draft_.stop(*copy, copy->node + " is leaving, and no other node can take it");
    } else if (drains && draft_.now() >= node.drain_by && !draft_.circumstances().clock_doubted) {
      draft_.stop(*copy, copy->node + " is draining, and its deadline has come");
    } else if (drains) {
      draft_.look_again(node.drain_by);
      if (!draft_.is_stuck() || !draft_.is_unplaceable(record.spec.name)) continue;
      if (cannot_start(copy->status) || is_spare_standby(record, *copy)) {
        draft_.stop(*copy, copy->node + " is draining, and the workload can do without it");
        continue;
      }
      draft_.plan().waits[record.spec.name] = "no other node can take " + instance_text(*copy) +
                                              ": it stays until the deadline of the drain";
    }
  }
}

// The active member is elsewhere. It may need a standby to accept writes.
bool Trimmer::is_spare_standby(const WorkloadRecord& record, const Placement& copy) {
  if (!has_active(record.spec) || copy.active) return false;
  bool served = false;
  bool backed = !record.spec.group || record.spec.group->promote.empty();
  for (const Placement* other : draft_.copies_of(record).current) {
    if (!works(*other) || draft_.nodes().cut_off.contains(other->node)) continue;
    served = served || (other->active && other->status.standing == Standing::Active);
    backed = backed || (!other->active && other->status.standing == Standing::Standby);
  }
  return served && backed;
}

// An instance that moves and whose end costs nothing, however the others are: its replacement is
// ready, or is on its way while it is not ready itself. Null: none.
const Placement* Trimmer::needless(const Copies& copies) const {
  for (const Placement* next : copies.current) {
    const auto old = std::ranges::find(copies.old, next->replaces, &Placement::instance);
    if (old == copies.old.end() || !draft_.nodes().moves(**old) || (*old)->active) continue;
    if (works(*next) || (going_nowhere(**old) && !going_nowhere(*next))) return *old;
  }
  return nullptr;
}

// Stops old instances that the wanted number can do without.
void Trimmer::stop_replaced(const WorkloadRecord& record) {
  for (;;) {
    const Copies& copies = draft_.copies_of(record);
    if (copies.old.empty()) return;
    const Placement* const spare = needless(copies);
    const Placement* victim =
        spare != nullptr ? spare : given_up_first(copies.old, copies.replaced);
    const std::uint32_t ready = copies.proven() + Copies::ready(copies.old) -
                                (victim->status.phase == Phase::Ready ? 1U : 0U);
    const bool enough = ready >= record.replicas();
    const bool useless = (going_nowhere(*victim) || done(*victim)) && !copies.current.empty();
    if (!enough && !useless && spare == nullptr) {
      const std::string whose = !draft_.nodes().moves(*victim) ? " of an earlier revision"
                                : !draft_.nodes().vacated.contains(victim->node) ? " that must move"
                                : draft_.state().nodes.at(victim->node).leaves()
                                    ? " on nodes that are leaving"
                                    : " on nodes that are draining";
      return draft_.wait(record, copies_text(copies.old.size()) + whose + " go on until " +
                                     std::to_string(record.replicas()) + " are ready without them");
    }
    if (std::string why = why_spared(record, copies, *victim); !why.empty()) {
      return draft_.wait(record, std::move(why));
    }
    draft_.stop(*victim, why_it_goes(draft_, record, *victim));
  }
}

// Stops instances beyond the wanted number, never one that is needed to have that many ready.
void Trimmer::trim(const WorkloadRecord& record) {
  const std::uint32_t wanted = record.replicas();
  const auto surplus = [&] { return "more instances than the wanted " + std::to_string(wanted); };
  while (draft_.copies_of(record).current.size() >= wanted &&
         !draft_.copies_of(record).moving.empty()) {
    draft_.stop(*draft_.copies_of(record).moving.front(), surplus());
  }
  if (draft_.copies_of(record).current.size() <= wanted) return free_shared_index(record);
  const std::set<InstanceId> first = yielding(record, draft_.copies_of(record));
  const OnReturn rule = record.spec.on_return;
  const bool numbered = uses_index(record.spec) && !has_active(record.spec);
  for (;;) {
    const Copies& copies = draft_.copies_of(record);
    if (copies.current.size() <= wanted) return;
    Placements among =
        numbered ? surplus_by_index(copies.current) : sharing_an_index(copies.current);
    if (among.empty()) among = copies.current;
    const Placement* victim = first_too_many(draft_.state(), among, first);
    if (has_active(record.spec) && !going_nowhere(*victim)) {
      const Placements crowded = crowded_standbys(copies.current);
      if (!crowded.empty()) victim = given_up_first(crowded, first);
    }
    const bool counts = victim->status.phase == Phase::Ready || succeeded(*victim);
    const std::uint32_t ready = copies.proven() - (counts ? 1U : 0U);
    if (ready < wanted && !going_nowhere(*victim)) return draft_.watch(record);
    const bool ruled = rule != OnReturn::KeepReplacement && first.contains(victim->instance);
    draft_.stop(*victim,
                surplus() + (ruled ? ", and onReturn is " + std::string(to_text(rule)) : ""));
  }
}

// The number is right, so another index is missing, and no node has room for it beside the others.
void Trimmer::free_shared_index(const WorkloadRecord& record) {
  const Placement* twin = surplus_twin(draft_, record);
  if (twin != nullptr) draft_.stop(*twin, "another instance has the same index");
}

// Of each instance that is back and the one that took its place, at whatever remove: the one not
// kept.
std::set<InstanceId> Trimmer::yielding(const WorkloadRecord& record, const Copies& copies) {
  std::map<InstanceId, const Placement*> current;
  for (const Placement* copy : copies.current) current.emplace(copy->instance, copy);
  std::set<InstanceId> ids;
  if (record.spec.on_return == OnReturn::KeepReplacement) ids = copies.replaced;
  for (const Placement* copy : copies.current) {
    InstanceId id = copy->replaces;
    while (!current.contains(id) && draft_.state().placements.contains(id)) {
      id = draft_.state().placements.at(id).replaces;
    }
    const auto original = current.find(id);
    if (original == current.end()) continue;
    ids.insert(keeps_original(record.spec, *original->second, *copy) ? copy->instance : id);
  }
  return ids;
}

// Of equals the replacement stays: it has the higher fencing token.
bool Trimmer::keeps_original(const WorkloadSpec& spec, const Placement& original,
                             const Placement& replacement) {
  switch (spec.on_return) {
    case OnReturn::KeepReplacement: return false;
    case OnReturn::KeepOriginal: return true;
    case OnReturn::LongestRunning: return runs_since(original) < runs_since(replacement);
    case OnReturn::BestScore: break;
  }
  if (!draft_.state().nodes.contains(original.node) ||
      !draft_.state().nodes.contains(replacement.node)) {
    return false;  // a job that has ended, on a node that is forgotten
  }
  return draft_.occupancy().without({&original, &replacement}, [&] {
    return draft_.occupancy().is_better(spec, original.node, replacement.node);
  });
}

std::string why_it_goes(const PlanDraft& draft, const WorkloadRecord& record,
                        const Placement& old) {
  if (draft.nodes().vacated.contains(old.node))
    return old.node + (draft.state().nodes.at(old.node).leaves() ? " is leaving" : " is draining");
  const auto ousted = draft.nodes().ousted.find(old.instance);
  if (ousted != draft.nodes().ousted.end()) return ousted->second;
  return "revision " + std::to_string(record.revision) + " has replaced it";
}

}  // namespace muster::failover
