#include "failover/leases/actives.h"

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

bool vacated(const ClusterState& state, const Placement& copy) {
  const auto node = state.nodes.find(copy.node);
  if (node == state.nodes.end()) return false;
  const WorkloadSpec& spec = spec_of(state.workloads.at(copy.workload), copy.revision);
  return node->second.vacates() ||
         (state.version >= kRolloutsSince && why_ousted(node->second, spec));
}

// The newest revision, once it may have more than canaries; else an earlier one; else that.
int rank_of_revision(const WorkloadRecord& record, const Placement& copy) {
  if (copy.revision != record.revision) return 1;
  const bool proven = record.roll.free() && (!record.roll.open() || copy.proof == Proof::Healthy);
  return proven || copy.pins != record.pins ? 0 : 2;
}

// What keeps it from serving; empty: nothing.
std::string trouble_of(const ClusterState& state, const Placement& copy) {
  const auto node = state.nodes.find(copy.node);
  if (copy.lost || node == state.nodes.end()) return "is lost with its node";
  if (node->second.cut_off) return "is on a node that cannot renew a lease";
  if (copy.wanted == Wanted::Stop) return "is ending";
  if (copy.lease == Duration{0} || copy.exclusive) return "is of a revision without standbys";
  if (!node->second.conditions.empty()) {
    const WorkloadSpec& spec = spec_of(state.workloads.at(copy.workload), copy.revision);
    if (const NodeCondition* link = link_trouble(node->second, spec))
      return "cannot have the floating IP: " + link->text;
  }
  const InstanceStatus& status = copy.status;
  const std::string why = status.why.empty() ? "" : ": " + status.why;
  if (status.standing == Standing::Unfit) return "could not be made active" + why;
  if (status.phase == Phase::Ready) return "";
  // An agent that has only begun again has asked nothing yet.
  if (copy.active && status.standing != Standing::Standby && status.probe.empty() &&
      status.why == kAdopted) {
    return "";
  }
  return "is not ready (" + std::string(to_text(status.phase)) + why + ")";
}

std::string why_no_candidate(const ClusterState& state, const Placement& copy) {
  if (std::string trouble = trouble_of(state, copy); !trouble.empty()) return trouble;
  if (copy.status.standing != Standing::Standby) return "is not a standby yet";
  return "";
}

// An earlier holder that nothing would keep from staying active beside `candidate`; null: none.
const Placement* unfenced_holder(const ClusterState& state, const Placements& holders,
                                 const Placement& candidate, const Placements& copies) {
  const auto found = std::ranges::find_if(holders, [&](const Placement* holder) {
    return holder != &candidate &&
           fence_of(state, *holder, candidate, copies).kind == HolderFence::Kind::None;
  });
  return found == holders.end() ? nullptr : *found;
}

// And nothing has been said against it yet.
bool first_starts(const ClusterState& state, const Placement& copy) {
  const InstanceStatus& status = copy.status;
  return !is_out_of_reach(state, copy) && status.probe.empty() && copy.wanted == Wanted::Run &&
         status.restarts == 0 &&
         (status.phase == Phase::Pending || status.phase == Phase::Starting ||
          (status.phase == Phase::Running && status.why.empty()));
}

// Why an instance that serves gives way to `next`; empty: it does not.
std::string why_give_way(const ClusterState& state, const WorkloadRecord& record,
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
                    !is_sick(state.nodes.at(next.node));
  return back ? next.node + " is preferred, and well again" : "";
}

// The instance that has the address by `withoutQuorum: takeover`, if the chosen one has not.
const Placement* taken_over_by(const ClusterState& state, const WorkloadRecord& record,
                               const Placements& copies, const Placement* active) {
  if (record.spec.without_quorum != WithoutQuorum::Takeover) return nullptr;
  if (active != nullptr && !active->lost && active->status.standing == Standing::Active)
    return nullptr;
  for (const Placement* copy : copies) {
    const bool holds = !copy->active && copy->status.took_over;
    if (holds && trouble_of(state, *copy).empty()) return copy;
  }
  return nullptr;
}

// The lowest is the best.
auto rank_of(const ClusterState& state, const WorkloadRecord& record, const Placement& copy) {
  const auto node = state.nodes.find(copy.node);
  const bool is_preferred = record.spec.group && record.spec.group->prefer == copy.node;
  return std::tuple(copy.failed_promotions, vacated(state, copy),
                    node != state.nodes.end() && is_sick(node->second),
                    rank_of_revision(record, copy), !is_preferred, copy.instance);
}

struct Field {  // each may be null
  const Placement* active = nullptr;
  const Placement* best = nullptr;      // of the candidates
  const Placement* awaited = nullptr;   // the best of those that start for the first time
  const Placement* unfenced = nullptr;  // an earlier holder that excludes a ready standby
};

Field field_of(const ClusterState& state, const WorkloadRecord& record, const Placements& copies) {
  const auto keep_better = [&](const Placement*& best, const Placement* copy) {
    if (best == nullptr || rank_of(state, record, *copy) < rank_of(state, record, *best))
      best = copy;
  };
  Placements holders;
  std::ranges::copy_if(copies, std::back_inserter(holders), [&](const Placement* copy) {
    return may_stay_active(state, *copy) && is_out_of_reach(state, *copy);
  });
  Field field;
  const Placement* on_trial = nullptr;  // the best of those that only an ARP probe could admit
  for (const Placement* copy : copies) {
    if (copy->active) field.active = copy;
    if (first_starts(state, *copy)) keep_better(field.awaited, copy);
    if (copy->active || !why_no_candidate(state, *copy).empty()) continue;
    const Placement* unfenced = unfenced_holder(state, holders, *copy, copies);
    if (unfenced != nullptr) field.unfenced = unfenced;
    keep_better(unfenced == nullptr ? field.best : on_trial, copy);
  }
  if (field.best == nullptr && only_shares_address(record.spec)) field.best = on_trial;
  return field;
}

}  // namespace

Succession succession(const ClusterState& state, const WorkloadRecord& record,
                      const Placements& copies, WallTime at, const Brakes& brakes) {
  const WallTime calm_at = flapping_until(record.setbacks, brakes, at);
  const std::string preferred = record.spec.group ? record.spec.group->prefer : "";
  const auto [active, best, awaited, unfenced] = field_of(state, record, copies);
  if (const Placement* holder = taken_over_by(state, record, copies, active))
    return {Activate{holder->instance, "it took the floating IP over without a quorum"}, ""};
  const std::string trouble = active == nullptr ? "" : trouble_of(state, *active);
  if (active == nullptr && awaited != nullptr) {
    if (awaited->node == preferred) {
      return {{}, "the instance on " + preferred + ", which is preferred, starts"};
    }
    const WallTime until = awaited->placed_at + kFirstInLineFor;
    if (best != nullptr && rank_of(state, record, *awaited) < rank_of(state, record, *best) &&
        at >= awaited->placed_at && at < until) {
      return {{}, instance_text(*awaited) + ", which is first in line, starts", until};
    }
  }
  if (best == nullptr && unfenced != nullptr && (active == nullptr || !trouble.empty()))
    return {{}, unfenced_text(*unfenced)};
  if (best == nullptr && active == nullptr) {
    return {{}, record.replicas() == 0 ? "" : "no instance is ready to be made active"};
  }
  if (best == nullptr && !trouble.empty()) {
    return {{}, instance_text(*active) + " " + trouble + ", and no standby is ready"};
  }
  if (active != nullptr && trouble.empty() && active->status.files.stale) {
    const WallTime changed = active->status.files.changed_at;
    const WallTime until = changed + kOthersChangeWithin;
    if (at > changed - kOthersChangeWithin && at < until) return {{}, "", until};
  }
  const std::string reason = active == nullptr  ? "none is active"
                             : !trouble.empty() ? instance_text(*active) + " " + trouble
                             : best != nullptr
                                 ? why_give_way(state, record, *active, *best, calm_at > at)
                                 : "";
  if (active != nullptr && reason.empty()) {
    const InstanceStatus& status = active->status;
    if (status.standing == Standing::Active) return {{}, "", calm_at > at ? calm_at : WallTime{}};
    return {{},
            instance_text(*active) + " is being made active" +
                (status.why.empty() ? "" : ": " + status.why)};
  }
  Activate activate{
      best->instance, reason,
      active != nullptr && !trouble.empty() && (active->lost || active->wanted == Wanted::Run)};
  for (const Placement* copy : copies) {
    constexpr std::size_t kGroundsMax = 16;
    if (copy == best || copy == active || activate.grounds.size() == kGroundsMax) continue;
    const std::string why = why_no_candidate(state, *copy);
    activate.grounds.push_back(instance_text(*copy) + " " +
                               (why.empty() ? "is a candidate of lower rank" : why));
  }
  return {std::move(activate), instance_text(*best) + " is being made active"};
}

}  // namespace muster::failover
