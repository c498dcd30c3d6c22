#include "failover/placement/relocation.h"

#include <algorithm>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/preparation.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// A revision is itself at fault if it runs nowhere and this many nodes could not start it.
constexpr std::size_t kNodesTriedMax = 8;

class Relocation {
 public:
  explicit Relocation(PlanDraft& draft) : draft_(draft) {}

  void follow_orders();
  void leave_faulty_nodes();
  void give_room_back();
  void spread_standbys();

 private:
  // Returns null if the node does not matter, because the instance is lost or done.
  [[nodiscard]] const NodeRecord* node_of(const Placement& placement) const {
    return placement.lost || done(placement) ? nullptr : draft_.occupancy().node(placement.node);
  }
  [[nodiscard]] bool is_replaced(const Placement& placement) const {
    return std::ranges::any_of(all_, [&](const Placement* other) {
      return other->replaces == placement.instance && other->wanted == Wanted::Run && !other->lost;
    });
  }
  [[nodiscard]] const NodeCondition* hindrance(const Placement& placement,
                                               const NodeRecord& node) const;
  [[nodiscard]] bool has_tried_enough(std::uint64_t revision) const;
  [[nodiscard]] bool has_better_node(const Placement& placement) const;
  void move_unstartable(const Placement& placement);

  PlanDraft& draft_;
  const WorkloadRecord& record_ = draft_.workload();
  const Placements& all_ = draft_.placed();
};

void Relocation::follow_orders() {
  for (const Placement* placement : all_) {
    const NodeRecord* node = node_of(*placement);
    if (node == nullptr) continue;
    if (const auto why = why_displaced(*node, spec_of(record_, placement->revision))) {
      draft_.displace(*placement, {Cause::RuledOut, "it may not stay there: " + *why});
    } else if (!placement->moves_to.empty()) {
      draft_.displace(*placement, {Cause::Rebalanced, "a rebalance moves it"});
    } else if (const auto evicted = draft_.evicted().find(placement->instance);
               evicted != draft_.evicted().end()) {
      draft_.displace(*placement, evicted->second);
    }
  }
}

// Returns the node condition that blocks the floating IP or a standby's promotion; null if none.
const NodeCondition* Relocation::hindrance(const Placement& placement,
                                           const NodeRecord& node) const {
  if (const NodeCondition* link = link_condition(node, spec_of(record_, placement.revision)))
    return link;
  if (placement.active || !record_.spec.group || record_.spec.group->promote.empty())
    return nullptr;
  return condition_that(node, &ConditionTraits::blocks_promotion);
}

bool Relocation::has_tried_enough(std::uint64_t revision) const {
  const auto tried = static_cast<std::size_t>(
      std::ranges::count_if(record_.start_failures, [&](const StartFailure& one) {
        return one.revision == revision && is_recent(one, draft_.now());
      }));
  if (tried < kNodesTriedMax) return false;
  return tried >= kStartFailuresMax || std::ranges::none_of(all_, [&](const Placement* placement) {
           return placement->revision == revision && placement->status.pid != 0;
         });
}

bool Relocation::has_better_node(const Placement& placement) const {
  const bool stable = record_.roll.open() && placement.revision == record_.roll.stable;
  PlacementRequest request{.gone = placement.node, .revision = stable ? placement.revision : 0};
  if (record_.roll.open() && !stable) request.excluded = {record_.roll.refused_on};
  const Choice choice = draft_.occupancy().choose_for(
      stable ? spec_of(record_, placement.revision) : record_.spec, request);
  return !choice.node.empty() && !choice.last_resort &&
         (cannot_start(placement.status) ||
          hindrance(placement, draft_.state().nodes.at(choice.node)) == nullptr);
}

void Relocation::move_unstartable(const Placement& placement) {
  const Cause cause = unready_cause_of(record_, placement);
  if (!may_end(action_for(record_.spec, cause)))
    return draft_.wait(instance_status_text(placement) + "; " + why_left_alone(record_.spec));
  // RolloutJudge handles this, unless the rollout is paused and has no revision to fall back on.
  if (record_.roll.open() && is_new(record_, placement) &&
      (record_.roll.pause == Pause::No || fallback_of(draft_.state(), record_).has_value()))
    return;
  const bool superseded = record_.roll.stable != 0 && placement.revision != record_.roll.stable &&
                          placement.revision != record_.revision;
  if (superseded && record_.roll.open() && record_.roll.pause == Pause::No &&
      !record_.spec.exclusive)
    return;  // the rollout stops it first, and places its own instance
  const auto moved = draft_.state().placements.find(placement.replaces);
  if (moved != draft_.state().placements.end() && !moved->second.moves_to.empty()) return;
  if (!is_replaced(placement) &&
      (has_tried_enough(placement.revision) || !has_better_node(placement))) {
    const auto former = std::ranges::find_if(draft_.nodes().vacated, [&](const NodeName& name) {
      return record_.spec.exclusive && takes_back(draft_, record_, name);
    });
    if (former == draft_.nodes().vacated.end()) {
      const std::string failures = start_failures_text(record_, placement.revision);
      if (!failures.empty()) draft_.wait("no node can start it: " + failures);
      for (const StartFailure& one : record_.start_failures)
        draft_.replan_at(one.at + kStartFailureLifetime);
      return;
    }
    draft_.return_to({*former, *former + " is draining, but no other node can start it"});
  }
  draft_.displace(placement, {cause, "its node cannot start it: " + placement.status.why});
}

// Moves instances off nodes that cannot start them or that have a hindrance(). With a floating IP
// or a group, two instances without a hindrance are enough: the active one and a standby.
void Relocation::leave_faulty_nodes() {
  // During a rollout the new revision may be at fault, and the old instances are then the remedy.
  const std::ptrdiff_t enough = record_.roll.open() ? 1 : std::min(record_.replicas(), 2U);
  const auto is_unhindered = [&](const Placement* one) {
    const NodeRecord* node = node_of(*one);
    return node != nullptr && one->wanted == Wanted::Run && hindrance(*one, *node) == nullptr;
  };
  bool too_few = (record_.spec.floating_address || record_.spec.group) &&
                 std::ranges::count_if(all_, is_unhindered) < enough;
  const bool has_standby = std::ranges::any_of(all_, [&](const Placement* placement) {
    return !placement->active && placement->wanted == Wanted::Run && node_of(*placement) != nullptr;
  });
  for (const Placement* placement : all_) {
    const NodeRecord* node = node_of(*placement);
    if (node == nullptr || placement->wanted == Wanted::Stop || draft_.nodes().has_lost(*placement))
      continue;
    const NodeCondition* fault = hindrance(*placement, *node);
    if (cannot_start(placement->status)) {
      move_unstartable(*placement);
    } else if (fault != nullptr && is_replaced(*placement)) {
      draft_.displace(*placement, {Cause::NodeUnfit, fault->text});
    } else if (fault != nullptr && too_few) {
      draft_.keep_on_agenda();  // a suitable node may appear
      if (!has_better_node(*placement)) {
        draft_.wait(instance_text(*placement) + " stays, though " + fault->text);
      } else if (!placement->active || !has_standby) {
        draft_.displace(*placement, {Cause::NodeUnfit, fault->text});
        too_few = false;
      }
    }
  }
}

// Stops an instance that keeps failing to start, if a workload of a lower priority is down and
// needs its room.
void Relocation::give_room_back() {
  if (record_.spec.priority == 0 || record_.start_failures.empty()) return;
  for (const Placement* placement : all_) {
    const NodeRecord* node = node_of(*placement);
    if (node == nullptr || placement->wanted == Wanted::Stop || !is_failing(*placement) ||
        start_failure(record_, placement->revision, *node) == nullptr)
      continue;
    const std::string other = draft_.occupancy().without(
        {placement}, [&] { return starved_for(draft_, record_.spec, placement->node); });
    if (other.empty()) continue;
    draft_.act(*placement,
               {Cause::Preempted, "it does not start, and " + other + " needs its room"});
    return;
  }
}

// If all instances of a floating IP are on one node, no standby is left when that node fails.
void Relocation::spread_standbys() {
  const InstanceSets& instances = draft_.instances();
  const Placements& all = instances.current;
  // Continue a move in progress. Otherwise a successor that fails once would be stopped as surplus,
  // over and over.
  for (const Placement* next : all.size() > record_.replicas() ? all : Placements()) {
    const Placements crowded = crowded_standbys(all);
    const auto old = std::ranges::find(crowded, next->replaces, &Placement::instance);
    if (old != crowded.end() && (*old)->node != next->node)
      return draft_.displace(
          **old, {Cause::NodeUnfit, "it shares " + (*old)->node + " with another instance"});
  }
  if (all.size() < 2 || all.size() != record_.replicas() || !instances.old.empty()) return;
  const NodeName node = all.front()->node;
  if (std::ranges::any_of(all, [&](const Placement* one) { return one->node != node; })) return;
  draft_.keep_on_agenda();  // a suitable node may appear
  const Choice other = draft_.occupancy().choose(record_.spec);
  if (other.node.empty() || other.node == node || other.last_resort ||
      draft_.context().silent.contains(other.node))
    return;
  draft_.displace(*first_to_stop(all, {}), {Cause::NodeUnfit, "all instances are on " + node});
}

}  // namespace

bool takes_back(const PlanDraft& draft, const WorkloadRecord& record, const NodeName& name) {
  if (!draft.nodes().vacated.contains(name)) return false;
  const NodeRecord& node = draft.state().nodes.at(name);
  return !node.leaves() && !node.cut_off && draft.now() < node.drain_by &&
         ever_fits(node, record.spec) && start_failure(record, record.revision, node) == nullptr &&
         draft.occupancy().has_room_on(name, record.spec);
}

const Placement* with_duplicate_index(PlanDraft& draft, const WorkloadRecord& record) {
  if (record.replicas() < 2 || record.roll.open()) return nullptr;
  const InstanceSets& instances = draft.instances();
  if (instances.current.size() != record.replicas() || !instances.old.empty() ||
      !instances.stopping.empty() || InstanceSets::ready(instances.current) != record.replicas())
    return nullptr;
  const Placements twins = sharing_an_index(instances.current);
  if (twins.empty() || has_active(record.spec)) return nullptr;
  return first_to_stop(twins, {});
}

void find_displaced(PlanDraft& draft, const WorkloadRecord& record) {
  Relocation relocation(draft);
  relocation.follow_orders();
  if (record.spec.job || record.spec.on_every_node) return;
  relocation.leave_faulty_nodes();
  relocation.give_room_back();
  if (const Placement* twin = with_duplicate_index(draft, record)) {
    const Choice other = draft.occupancy().choose(record.spec);
    if (!other.node.empty() && !other.last_resort)
      draft.displace(*twin, {Cause::Surplus, "another instance has the same index"});
  }
  if (has_active(record.spec) && !record.roll.open()) relocation.spread_standbys();
}

}  // namespace muster::failover
