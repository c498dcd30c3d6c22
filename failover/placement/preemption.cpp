#include "failover/placement/preemption.h"

#include <algorithm>
#include <utility>

#include "failover/placement/data_homes.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/preparation.h"

namespace muster::failover {
namespace {

// A higher priority waits this long for the replacement of an instance that it preempts.
constexpr std::chrono::seconds kEvictionTimeout{30};

// Whether the victim keeps running until its replacement is ready elsewhere.
bool moves_first(PlanDraft& draft, PlacementHolds& holds, const Placement& victim) {
  const auto found = draft.state().workloads.find(victim.workload);
  if (found == draft.state().workloads.end() || !is_ready(victim)) return false;
  const WorkloadRecord& record = found->second;
  if (action_for(record.spec, Cause::Preempted) != Action::Replace ||
      lease_of(record.spec) != Duration{0} || record.roll.open())
    return false;
  for (const Placement* next : draft.occupancy().instances_of(victim.workload)) {
    if (next->replaces != victim.instance || next->wanted == Wanted::Stop) continue;
    const WallTime until = draft.since(next->placed_at) + kEvictionTimeout;
    return draft.is_before(until) && !is_ready(*next) && !is_failing(*next);
  }
  const Choice choice = draft.occupancy().choose_for(record.spec, {.gone = victim.node});
  return !choice.node.empty() && !choice.last_resort && holds.why_no_move(victim).empty() &&
         record.spec.after.empty();
}

}  // namespace

bool preempt(PlanDraft& draft, PlacementHolds& holds, const WorkloadRecord& record,
             std::string_view only) {
  const WorkloadSpec& spec = record.spec;
  if (spec.priority == 0) return false;
  PlacementRequest request;
  DataHomes(draft, record).restrict(nullptr, request);
  if (request.only_at_home) {
    const auto home = std::ranges::find_if(request.homes, [&](const auto& one) {
      return one.second && !why_closed(draft.state().nodes.at(one.first));
    });
    if (home == request.homes.end()) return false;
    only = home->first;
  }
  const InstanceSets& instances = draft.instances();
  // A workload that has lost instances cannot wait.
  const bool can_wait = std::ranges::all_of(instances.lost, [&](const Placement* placement) {
    return instances.replaced.contains(placement->instance);
  });
  std::optional<Eviction> eviction;
  Preparation found;
  std::vector<std::string> refusals;
  for (std::vector<NodeName> excluded; excluded.size() < kNodesAskedMax;) {
    eviction = draft.occupancy().eviction_for(spec, only, excluded);
    if (!eviction) break;
    const bool breaks =
        std::ranges::any_of(eviction->victims, [](const auto* one) { return is_ready(*one); });
    found = can_wait && breaks ? prepare(draft, record, eviction->node) : Preparation();
    if (found.state != Preparation::State::Refused || !only.empty()) break;
    refusals.push_back(found.why);
    excluded.push_back(std::exchange(eviction, std::nullopt)->node);
  }
  if (!eviction && refusals.empty()) return false;
  if (!eviction) {
    draft.unplaceable(std::move(refusals));
    return true;
  }
  if (found.state != Preparation::State::Ready) {
    if (found.state == Preparation::State::Asked) draft.occupancy().promise(spec, eviction->node);
    draft.wait("nothing makes room for it yet: " + found.why);
    return true;
  }
  for (const Placement* victim : eviction->victims) {
    EndCause end{Cause::Preempted, "makes room for " + spec.name +
                                       ", which has the higher priority " +
                                       std::to_string(spec.priority)};
    const bool moves = can_wait && moves_first(draft, holds, *victim);
    moves ? draft.evict(*victim, std::move(end)) : void(draft.act(*victim, std::move(end)));
  }
  draft.occupancy().promise(spec, eviction->node);
  draft.wait("the next instance needs the room of instances that end on " + eviction->node);
  return true;
}

}  // namespace muster::failover
