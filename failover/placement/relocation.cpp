#include "failover/placement/relocation.h"

#include <algorithm>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/preparation.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// A revision that runs nowhere, and that so many nodes could not start, is itself at fault.
constexpr std::size_t kNodesTriedMax = 8;

class Relocation {
 public:
  Relocation(PlanDraft& draft, const WorkloadRecord& record)
      : draft_(draft), record_(record), all_(draft.occupancy().copies_of(record.spec.name)) {}

  void follow_orders();
  void leave_faulty_nodes();
  void give_room_back();
  void spread_standbys();

 private:
  [[nodiscard]] const NodeRecord* node_of(const Placement& copy) const {  // null: it has no say
    return copy.lost || done(copy) ? nullptr : draft_.occupancy().node(copy.node);
  }
  [[nodiscard]] bool is_replaced(const Placement& copy) const {
    return std::ranges::any_of(all_, [&](const Placement* other) {
      return other->replaces == copy.instance && other->wanted == Wanted::Run && !other->lost;
    });
  }
  [[nodiscard]] const NodeCondition* hindrance(const Placement& copy, const NodeRecord& node) const;
  [[nodiscard]] std::size_t count_unhindered() const;
  [[nodiscard]] bool has_tried_enough(std::uint64_t revision) const;
  [[nodiscard]] bool has_better_node(const Placement& copy) const;
  [[nodiscard]] NodeName draining_node() const;
  void move_unstartable(const Placement& copy);

  PlanDraft& draft_;
  const WorkloadRecord& record_;
  const Placements& all_;
};

void Relocation::follow_orders() {
  for (const Placement* copy : all_) {
    const NodeRecord* node = node_of(*copy);
    if (node == nullptr) continue;
    if (const auto why = why_ousted(*node, spec_of(record_, copy->revision))) {
      draft_.oust(*copy, "it may not stay there: " + *why);
    } else if (!copy->moves_to.empty()) {
      draft_.oust(*copy, "a rebalance moves it");
    } else if (const auto evicted = draft_.evicted().find(copy->instance);
               evicted != draft_.evicted().end()) {
      draft_.oust(*copy, evicted->second);
    }
  }
}

// What keeps it from having the floating IP, or a standby from being promoted; null: nothing.
const NodeCondition* Relocation::hindrance(const Placement& copy, const NodeRecord& node) const {
  if (const NodeCondition* link = link_trouble(node, spec_of(record_, copy.revision))) return link;
  if (copy.active || !record_.spec.group || record_.spec.group->promote.empty()) return nullptr;
  const auto disk =
      std::ranges::find(node.conditions, ConditionKind::StateDirectory, &NodeCondition::kind);
  return disk == node.conditions.end() ? nullptr : &*disk;
}

std::size_t Relocation::count_unhindered() const {
  return static_cast<std::size_t>(std::ranges::count_if(all_, [&](const Placement* copy) {
    const NodeRecord* node = node_of(*copy);
    return node != nullptr && copy->wanted == Wanted::Run && hindrance(*copy, *node) == nullptr;
  }));
}

bool Relocation::has_tried_enough(std::uint64_t revision) const {
  const auto tried = static_cast<std::size_t>(
      std::ranges::count_if(record_.start_failures, [&](const StartFailure& one) {
        return one.revision == revision && is_recent(one, draft_.now());
      }));
  if (tried < kNodesTriedMax) return false;
  return tried >= kStartFailuresMax || std::ranges::none_of(all_, [&](const Placement* copy) {
           return copy->revision == revision && copy->status.pid != 0;
         });
}

bool Relocation::has_better_node(const Placement& copy) const {
  const bool stable = record_.roll.open() && copy.revision == record_.roll.stable;
  PlacementRequest request{.gone = copy.node, .revision = stable ? copy.revision : 0};
  if (record_.roll.open() && !stable) request.excluded = {record_.roll.refused_on};
  const Choice choice = draft_.occupancy().choose_for(
      stable ? spec_of(record_, copy.revision) : record_.spec, request);
  return !choice.node.empty() && !choice.last_resort &&
         (cannot_start(copy.status) ||
          hindrance(copy, draft_.state().nodes.at(choice.node)) == nullptr);
}

// The former instance comes back where its drain has time left.
NodeName Relocation::draining_node() const {
  for (const NodeName& name : draft_.nodes().vacated) {
    if (takes_back(draft_, record_, name)) return name;
  }
  return {};
}

void Relocation::move_unstartable(const Placement& copy) {
  if (stays_with_its_data(record_, copy))
    return draft_.wait(record_, how_it_is(copy) + "; it stays on its node, where it keeps data");
  // RolloutJudge's, unless the rollout is paused and has no other revision to go on with.
  if (record_.roll.open() && is_new(record_, copy) &&
      (record_.roll.pause == Pause::No || fallback_of(draft_.state(), record_).has_value()))
    return;
  const bool superseded = record_.roll.stable != 0 && copy.revision != record_.roll.stable &&
                          copy.revision != record_.revision;
  if (superseded && record_.roll.open() && record_.roll.pause == Pause::No &&
      !record_.spec.exclusive)
    return;  // the rollout stops it first, and places its own instance
  const auto moved = draft_.state().placements.find(copy.replaces);
  if (moved != draft_.state().placements.end() && !moved->second.moves_to.empty()) return;
  if (!is_replaced(copy) && (has_tried_enough(copy.revision) || !has_better_node(copy))) {
    const NodeName former = record_.spec.exclusive ? draining_node() : "";
    if (former.empty()) {
      const std::string failures = start_failures_text(record_, copy.revision);
      if (!failures.empty()) draft_.wait(record_, "no node can start it: " + failures);
      for (const StartFailure& one : record_.start_failures)
        draft_.look_again(one.at + kStartFailureCounts);
      return;
    }
    draft_.return_to(former);
  }
  draft_.oust(copy, "its node cannot start it: " + copy.status.why);
}

// Of instances that take turns, two that nothing hinders are enough: the active one and a standby.
void Relocation::leave_faulty_nodes() {
  // During a rollout the fault may be that of the new revision, and old instances are the cure.
  const std::size_t enough = record_.roll.open() ? 1 : std::min(record_.replicas(), 2U);
  bool too_few =
      (record_.spec.floating_address || record_.spec.group) && count_unhindered() < enough;
  const bool has_standby = std::ranges::any_of(all_, [&](const Placement* copy) {
    return !copy->active && copy->wanted == Wanted::Run && node_of(*copy) != nullptr;
  });
  for (const Placement* copy : all_) {
    const NodeRecord* node = node_of(*copy);
    if (node == nullptr || copy->wanted == Wanted::Stop || draft_.nodes().has_lost(*copy)) continue;
    const NodeCondition* fault = hindrance(*copy, *node);
    if (cannot_start(copy->status)) {
      move_unstartable(*copy);
    } else if (fault != nullptr && is_replaced(*copy)) {
      draft_.oust(*copy, fault->text);
    } else if (fault != nullptr && too_few) {
      draft_.keep_on_agenda();  // for a node that comes
      if (!has_better_node(*copy)) {
        draft_.wait(record_, instance_text(*copy) + " stays, though " + fault->text);
      } else if (!copy->active || !has_standby) {
        draft_.oust(*copy, fault->text);
        too_few = false;
      }
    }
  }
}

// Make before break: what was preempted comes back when its successor only crashes.
void Relocation::give_room_back() {
  if (record_.spec.priority == 0 || record_.start_failures.empty()) return;
  for (const Placement* copy : all_) {
    const NodeRecord* node = node_of(*copy);
    if (node == nullptr || copy->wanted == Wanted::Stop || !going_nowhere(*copy) ||
        start_failure(record_, copy->revision, *node) == nullptr)
      continue;
    const std::string other = draft_.occupancy().without(
        {copy}, [&] { return starved_for(draft_, record_.spec, copy->node); });
    if (!other.empty())
      return draft_.stop(*copy, "it does not start, and " + other + " needs its room");
  }
}

// A floating IP whose instances are all on one node has no standby when that node fails.
void Relocation::spread_standbys() {
  const Copies& copies = draft_.copies_of(record_);
  const Placements& all = copies.current;
  // A move under way goes on, or a successor that fails once would be one too many, again and
  // again.
  for (const Placement* next : all.size() > record_.replicas() ? all : Placements()) {
    const Placements crowded = crowded_standbys(all);
    const auto old = std::ranges::find(crowded, next->replaces, &Placement::instance);
    if (old != crowded.end() && (*old)->node != next->node)
      return draft_.oust(**old, "it shares " + (*old)->node + " with another instance");
  }
  if (all.size() < 2 || all.size() != record_.replicas() || !copies.old.empty()) return;
  const NodeName node = all.front()->node;
  if (std::ranges::any_of(all, [&](const Placement* one) { return one->node != node; })) return;
  draft_.keep_on_agenda();  // for a node that comes
  const Choice other = draft_.occupancy().choose(record_.spec);
  if (other.node.empty() || other.node == node || other.last_resort ||
      draft_.circumstances().silent.contains(other.node))
    return;
  draft_.oust(*given_up_first(all, {}), "all instances are on " + node);
}

}  // namespace

bool takes_back(const PlanDraft& draft, const WorkloadRecord& record, const NodeName& name) {
  if (!draft.nodes().vacated.contains(name)) return false;
  const NodeRecord& node = draft.state().nodes.at(name);
  return !node.leaves() && !node.cut_off && draft.now() < node.drain_by &&
         ever_fits(node, record.spec) && start_failure(record, record.revision, node) == nullptr &&
         draft.occupancy().has_room_on(name, record.spec);
}

const Placement* surplus_twin(PlanDraft& draft, const WorkloadRecord& record) {
  if (record.replicas() < 2 || record.roll.open()) return nullptr;
  const Copies& copies = draft.copies_of(record);
  if (copies.current.size() != record.replicas() || !copies.old.empty() ||
      !copies.stopping.empty() || Copies::ready(copies.current) != record.replicas())
    return nullptr;
  const Placements twins = sharing_an_index(copies.current);
  if (twins.empty() || has_active(record.spec)) return nullptr;
  return given_up_first(twins, {});
}

void find_ousted(PlanDraft& draft, const WorkloadRecord& record) {
  if (draft.state().version < kRolloutsSince) return;
  Relocation relocation(draft, record);
  relocation.follow_orders();
  if (record.spec.job || record.spec.on_every_node) return;
  if (draft.state().version >= kConditionsSince) {
    relocation.leave_faulty_nodes();
    relocation.give_room_back();
  }
  if (const Placement* twin = surplus_twin(draft, record)) {
    const Choice other = draft.occupancy().choose(record.spec);
    if (!other.node.empty() && !other.last_resort)
      draft.oust(*twin, "another instance has the same index");
  }
  if (has_active(record.spec) && !record.roll.open()) relocation.spread_standbys();
}

}  // namespace muster::failover
