#include "failover/leases/succession.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/legacy_texts.h"
#include "failover/leases/promisers.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

bool vacated(const ClusterState& state, const Placement& placement) {
  const auto node = state.nodes.find(placement.node);
  if (node == state.nodes.end()) return false;
  const WorkloadSpec& spec = spec_of(state.workloads.at(placement.workload), placement.revision);
  return node->second.vacates() || why_displaced(node->second, spec);
}

// Lower is better. The newest revision ranks first once it is past its canaries. Until then,
// earlier revisions rank before it.
int rank_of_revision(const WorkloadRecord& record, const Placement& placement) {
  if (placement.revision != record.revision) return 1;
  const bool proven = record.roll.free() &&
                      (!record.roll.open() || placement.rollout_health == RolloutHealth::Healthy);
  return proven || placement.pins != record.pins ? 0 : 2;
}

// Returns why the instance cannot serve; empty if it can.
std::string trouble_of(const ClusterState& state, const Placement& placement) {
  const auto node = state.nodes.find(placement.node);
  if (placement.lost || node == state.nodes.end()) return "is lost with its node";
  if (node->second.cut_off) return "is on a node that cannot renew a lease";
  if (placement.wanted == Wanted::Stop) return "is ending";
  if (placement.lease == Duration{0} || placement.exclusive)
    return "is of a revision without standbys";
  if (!node->second.conditions.empty()) {
    const WorkloadSpec& spec = spec_of(state.workloads.at(placement.workload), placement.revision);
    if (const NodeCondition* link = link_condition(node->second, spec))
      return "cannot have the floating IP: " + link->text;
  }
  const InstanceStatus& status = placement.status;
  const std::string why = status.why.empty() ? "" : ": " + status.why;
  if (status.standing == Standing::Unfit) return "could not be made active" + why;
  if (status.phase == Phase::Ready) return "";
  // An agent that has just restarted has not run any probe yet.
  if (placement.active && status.standing != Standing::Standby && status.probe.empty() &&
      status.why == kAdopted) {
    return "";
  }
  return "is not ready (" + std::string(to_text(status.phase)) + why + ")";
}

std::string why_no_candidate(const ClusterState& state, const Placement& placement) {
  if (std::string trouble = trouble_of(state, placement); !trouble.empty()) return trouble;
  if (placement.status.standing != Standing::Standby) return "is not a standby yet";
  return "";
}

// Returns an earlier holder that nothing would prevent from staying active beside `candidate`, or
// null.
const Placement* unfenced_holder(const ClusterState& state, const Placements& holders,
                                 const Placement& candidate, const Placements& instances) {
  const auto found = std::ranges::find_if(holders, [&](const Placement* holder) {
    return holder != &candidate &&
           fence_of(state, *holder, candidate, instances).kind == HolderFence::Kind::None;
  });
  return found == holders.end() ? nullptr : *found;
}

// True if the instance is starting for the first time, and no problem has been reported yet.
bool is_in_first_start(const ClusterState& state, const Placement& placement) {
  const InstanceStatus& status = placement.status;
  return !is_out_of_reach(state, placement) && status.probe.empty() &&
         placement.wanted == Wanted::Run && status.restarts == 0 &&
         (status.phase == Phase::Pending || status.phase == Phase::Starting ||
          (status.phase == Phase::Running && status.why.empty()));
}

// Returns why the serving instance `active` should hand over to `next`; empty if it should not.
std::string why_hand_over(const ClusterState& state, const WorkloadRecord& record,
                          const Placement& active, const Placement& next, bool flaps) {
  if (vacated(state, next)) return "";
  const bool worth_a_try = next.failed_promotions == 0 || state.nodes.at(active.node).leaves();
  if (vacated(state, active) && worth_a_try) return active.node + " is being vacated";
  if (next.failed_promotions != 0 || rank_of_revision(record, next) != 0) return "";
  if (active.revision != record.revision) {
    return "it is of revision " + std::to_string(record.revision) + ", and " +
           instance_text(active) + " is not";
  }
  if (next.status.files.stale || next.turn != next.status.files.turn) return "";
  if (active.status.files.stale) return instance_text(active) + " is to restart for new files";
  const BoxedOptional<GroupSpec>& group = record.spec.group;
  const bool back = group && group->failback && group->prefer == next.node && !flaps &&
                    !is_unhealthy(state.nodes.at(next.node));
  return back ? next.node + " is preferred, and well again" : "";
}

// Returns the instance that has taken the floating IP by `withoutQuorum: takeover`, unless the
// chosen instance is active.
const Placement* taken_over_by(const ClusterState& state, const WorkloadRecord& record,
                               const Placements& instances, const Placement* active) {
  if (record.spec.without_quorum != WithoutQuorum::Takeover) return nullptr;
  if (active != nullptr && !active->lost && active->status.standing == Standing::Active)
    return nullptr;
  for (const Placement* placement : instances) {
    const bool holds = !placement->active && placement->status.took_over;
    if (holds && trouble_of(state, *placement).empty()) return placement;
  }
  return nullptr;
}

// Lower is better.
auto rank_of(const ClusterState& state, const WorkloadRecord& record, const Placement& placement) {
  const auto node = state.nodes.find(placement.node);
  const bool is_preferred = record.spec.group && record.spec.group->prefer == placement.node;
  return std::tuple(placement.failed_promotions, vacated(state, placement),
                    node != state.nodes.end() && is_unhealthy(node->second),
                    rank_of_revision(record, placement), !is_preferred, placement.instance);
}

struct Contenders {  // each pointer may be null
  const Placement* active = nullptr;
  const Placement* best = nullptr;      // the best candidate
  const Placement* awaited = nullptr;   // the best instance that is starting for the first time
  const Placement* unfenced = nullptr;  // an earlier holder that excludes a ready standby
};

Contenders contenders_of(const ClusterState& state, const WorkloadRecord& record,
                         const Placements& instances, const Callback& back) {
  const auto rank = [&](const Placement* one) {
    const bool is_called_back = one->node == back.node && one->failed_promotions == 0;
    return std::pair(!is_called_back, rank_of(state, record, *one));
  };
  const auto keep_better = [&](const Placement*& best, const Placement* placement) {
    if (best == nullptr || rank(placement) < rank(best)) best = placement;
  };
  Placements holders;
  std::ranges::copy_if(instances, std::back_inserter(holders), [&](const Placement* placement) {
    return may_stay_active(*placement) && is_out_of_reach(state, *placement);
  });
  Contenders contenders;
  const Placement* best_unproven = nullptr;  // the best standby that needs an ARP probe to be safe
  for (const Placement* placement : instances) {
    if (placement->active) contenders.active = placement;
    if (back.is_required && placement->node != back.node) continue;
    if (is_in_first_start(state, *placement)) keep_better(contenders.awaited, placement);
    if (placement->active || !why_no_candidate(state, *placement).empty()) continue;
    const Placement* unfenced = unfenced_holder(state, holders, *placement, instances);
    if (unfenced != nullptr) contenders.unfenced = unfenced;
    keep_better(unfenced == nullptr ? contenders.best : best_unproven, placement);
  }
  if (contenders.best == nullptr && only_shares_address(record.spec))
    contenders.best = best_unproven;
  return contenders;
}

// After a move was called off, the former holder may still be restarting as a standby.
std::optional<Succession> await_former_holder(const WorkloadRecord& record,
                                              const Placements& instances, const Callback& back,
                                              WallTime at) {
  const auto former = std::ranges::find_if(instances, [&](const Placement* one) {
    return one->node == back.node && one->wanted == Wanted::Run;
  });
  if (back.is_required)
    return Succession{
        {}, "it waits until " + release_hook_of(record.spec) + " has succeeded on " + back.node};
  if (former == instances.end()) return std::nullopt;
  const std::string why = instance_text(**former) + " is made active again when it is ready";
  if ((*former)->status.standing == Standing::Demoting) return Succession{{}, why};
  const WallTime from = record.failed_release->at;
  if (at < from || at >= from + kFirstInLineFor) return std::nullopt;
  return Succession{{}, why, from + kFirstInLineFor};
}

}  // namespace

Succession succession(const ClusterState& state, const WorkloadRecord& record,
                      const Placements& instances, WallTime at, const Brakes& brakes) {
  const WallTime flapping_ends = flapping_until(record.setbacks, brakes, at);
  const std::string preferred = record.spec.group ? record.spec.group->prefer : "";
  const Callback back = callback_of(state, record, at);
  const auto [active, best, awaited, unfenced] = contenders_of(state, record, instances, back);
  if (const Placement* holder = taken_over_by(state, record, instances, active))
    return {Activate{holder->instance, "it took the floating IP over without a quorum"}, ""};
  const std::string trouble = active == nullptr ? "" : trouble_of(state, *active);
  if (back.is_required && active != nullptr && active->node != back.node &&
      active->status.standing == Standing::Standby && best != nullptr)
    return {Activate{best->instance, release_hook_of(record.spec) + " has failed there"}, ""};
  if (active == nullptr && !back.node.empty() && (best == nullptr || best->node != back.node)) {
    if (auto wait = await_former_holder(record, instances, back, at)) return std::move(*wait);
  }
  if (active == nullptr && awaited != nullptr && back.node.empty()) {
    if (awaited->node == preferred)
      return {{}, "the instance on " + preferred + ", which is preferred, starts"};
    const WallTime until = awaited->placed_at + kFirstInLineFor;
    if (best != nullptr && rank_of(state, record, *awaited) < rank_of(state, record, *best) &&
        at >= awaited->placed_at && at < until) {
      return {{}, instance_text(*awaited) + ", which is first in line, starts", until};
    }
  }
  if (best == nullptr && unfenced != nullptr && (active == nullptr || !trouble.empty()))
    return {{}, unfenced_text(*unfenced)};
  if (best == nullptr && active == nullptr)
    return {{}, record.replicas() == 0 ? "" : "no instance is ready to be made active"};
  if (best == nullptr && !trouble.empty())
    return {{}, instance_text(*active) + " " + trouble + ", and no standby is ready"};
  if (active != nullptr && trouble.empty() && active->status.files.stale) {
    const WallTime changed = active->status.files.changed_at;
    const WallTime until = changed + kOthersChangeWithin;
    if (at > changed - kOthersChangeWithin && at < until) return {{}, "", until};
  }
  const std::string reason = active == nullptr  ? "none is active"
                             : !trouble.empty() ? instance_text(*active) + " " + trouble
                             : best != nullptr
                                 ? why_hand_over(state, record, *active, *best, flapping_ends > at)
                                 : "";
  if (active != nullptr && reason.empty()) {
    const InstanceStatus& status = active->status;
    if (status.standing == Standing::Active)
      return {{}, "", flapping_ends > at ? flapping_ends : WallTime{}};
    return {{},
            instance_text(*active) + " is being made active" +
                (status.why.empty() ? "" : ": " + status.why)};
  }
  if (active != nullptr && trouble.empty() && active->node == back.node && best->node != back.node)
    return {{}, called_off_text(record, back.node)};
  Activate activate{
      best->instance, reason,
      active != nullptr && !trouble.empty() && (active->lost || active->wanted == Wanted::Run)};
  for (const Placement* placement : instances) {
    constexpr std::size_t kCandidatesNamedMax = 16;
    if (placement == best || placement == active || activate.grounds.size() == kCandidatesNamedMax)
      continue;
    const std::string why = why_no_candidate(state, *placement);
    activate.grounds.push_back(instance_text(*placement) + " " +
                               (why.empty() ? "is a candidate of lower rank" : why));
  }
  return {std::move(activate), instance_text(*best) + " is being made active"};
}

}  // namespace muster::failover
