#include "failover/placement/holds.h"

#include <algorithm>
#include <utility>

#include "base/quantity.h"
#include "failover/placement/preparation.h"

namespace muster::failover {
namespace {

constexpr std::chrono::minutes kMinute{1};

}  // namespace

// Lost instances stay in the state after they are replaced, so at most as many lost instances are
// counted as the workload is missing.
PlacementHolds::Held PlacementHolds::held_back(const WorkloadRecord& record,
                                               const InstanceSets& instances) {
  Held held;
  const auto count = [&](const Placement& placement) {
    std::string why = why_not_replaced(record, placement);
    if (why.empty()) return;
    ++held.instances;
    held.why = std::move(why);
  };
  const std::size_t there =
      instances.current.size() + instances.old.size() + instances.moving.size();
  for (const Placement* placement : instances.lost) {
    if (there + held.instances >= record.replicas()) break;
    if (!instances.replaced.contains(placement->instance)) count(*placement);
  }
  for (const Placement* placement : instances.moving) count(*placement);
  return held;
}

// Whether the replacement of a lost instance waits for its lease. No successor could start before
// the lease expires, and the holder may return until then.
bool PlacementHolds::is_lease_honoured(const Placement& placement) {
  const auto& lease_ends = draft_.context().lease_ends;
  if (!lease_ends || !placement.leased() || !draft_.nodes().has_lost(placement) || done(placement))
    return false;
  return draft_.is_before(lease_ends(placement) - kSuccessorLead);
}

// Pre: `placement` has failed or is lost.
std::string PlacementHolds::why_not_given_up(const WorkloadRecord& record,
                                             const Placement& placement) {
  if (is_lease_honoured(placement))
    return instance_text(placement) + " is out of reach, but its lease has not run out";
  if (may_run_unfenced(placement) && !keeps_data(record.spec) && draft_.nodes().has_lost(placement))
    return unfenced_holder_text(placement);
  if (placement.unconfirmed && !record.spec.job)
    return instance_text(placement) + ": " + kOutcomeLostInRestore;
  return "";
}

std::string PlacementHolds::why_no_failover(const WorkloadRecord& record, const Placement& active,
                                            const NodeName& standby) {
  const auto within = in_ms(draft_.context().brakes.flaps_within);
  const bool to_blame = std::ranges::any_of(record.setbacks, [&](const Setback& one) {
    return draft_.now() < one.at + within && (one.moved_off == standby || one.moved_off.empty());
  });
  std::string why = why_not_given_up(record, active);
  return why.empty() && to_blame ? why_flapping(record) : why;
}

std::string PlacementHolds::why_not_replaced(const WorkloadRecord& record,
                                             const Placement& placement) {
  if (draft_.nodes().has_lost(placement) && !done(placement) && brake_.holds(placement.node))
    return brake_.why;
  std::string why = why_not_given_up(record, placement);
  return why.empty() ? why_flapping(record) : why;
}

std::string PlacementHolds::why_flapping(const WorkloadRecord& record) {
  const Brakes& brakes = draft_.context().brakes;
  if (!draft_.is_before(flapping_until(record.setbacks, brakes, draft_.now()))) return "";
  return "its flap budget of " + std::to_string(brakes.flaps) + " within " +
         duration_text(brakes.flaps_within) +
         " is spent: it is not moved until that time is over, or `muster acknowledge workload " +
         record.spec.name + "`";
}

// Whether `node` has reported less than `wait` ago. The partition that cut off `node` may have cut
// off the lease holder too, which may then report soon.
bool PlacementHolds::has_only_just_reported(const NodeName& node, Duration wait) {
  const auto& registered_at = draft_.context().registered_at;
  if (!registered_at) return false;
  WallTime reported = registered_at(node);
  // The node may have returned on its old stream, or may have left since.
  if (const auto record = draft_.state().nodes.find(node); record != draft_.state().nodes.end()) {
    const WallTime since = record->second.since;
    if (record->second.state == NodeState::Left) reported = {};
    if (since <= draft_.now()) reported = std::max(reported, since);
  }
  return draft_.is_before(reported + in_ms(wait));
}

std::string PlacementHolds::why_not_succeeded(const Placement& holder, const NodeName& successor) {
  if (!draft_.nodes().has_lost(holder)) return "";
  if (draft_.context().silent.contains(successor))
    return instance_text(holder) + " is out of reach, and so is " + successor;
  const ClusterState& state = draft_.state();
  const auto node = state.nodes.find(holder.node);
  if (node == state.nodes.end() || node->second.state == NodeState::Left) return "";
  const Duration survives = holder.lease + max_pause_of(state.workloads.at(holder.workload).spec);
  const bool may_be_back = holder.status.newest_peer != 0 || node->second.cut_off ||
                           draft_.now() < node->second.since + in_ms(survives);
  if (!may_be_back || !has_only_just_reported(successor, holder.lease - kSuccessorLead)) return "";
  return instance_text(holder) + " may still report: " + successor + " has only just done so";
}

std::string PlacementHolds::why_holder_is_awaited(const WorkloadRecord& record,
                                                  const Placement& successor) {
  if (!record.holder_unknown) return "";
  const WallTime known_at = draft_.context().reports_by(record.spec);
  if (known_at == WallTime{} && only_shares_address(record.spec)) return "";
  const WallTime until = known_at + in_ms(successor.lease);
  if (!draft_.is_before(until) && !has_only_just_reported(successor.node, successor.lease))
    return "";
  return "the instance that was active before the restore may still report";
}

// Moves that a wrong clock has dated in the future do not count.
PlacementHolds::PlacementHolds(PlanDraft& draft, const std::multiset<WallTime>& moves)
    : draft_(draft),
      brake_(decide_brake(draft.state(), draft.occupancy(), draft.now(), draft.context())) {
  if (draft_.context().brakes.moves_per_minute == 0) return;
  std::for_each(moves.upper_bound(draft_.now() - kMinute), moves.upper_bound(draft_.now()),
                [this](WallTime at) { count_move(at); });
}

void PlacementHolds::count_move(WallTime at) {
  ++moves_;
  first_move_ = std::min(first_move_, at);
}

// The rate limit does not apply to a node that is leaving, because that node would not wait.
std::string PlacementHolds::why_no_move(const Placement& replaced) {
  const std::uint32_t most = draft_.context().brakes.moves_per_minute;
  if (most == 0 || moves_ < most) return "";
  const auto node = draft_.state().nodes.find(replaced.node);
  if (node != draft_.state().nodes.end() && node->second.leaves()) return "";
  draft_.replan_at(first_move_ + kMinute);
  return instance_text(replaced) +
         " waits for its turn to be moved: failover.moves_per_minute is " + std::to_string(most);
}

// Whether workloads that start after this one may start. A job must have succeeded.
bool PlacementHolds::serves(const WorkloadRecord& record) const {
  if (record.spec.job) {
    const JobRecord& runs = draft_.state().jobs.at(record.spec.name);
    const JobRun* last = runs.last_ended();
    const bool again = record.spec.job->schedule.empty() && runs.running() != 0;
    return last != nullptr && last->state == RunState::Succeeded && !again;
  }
  const bool job = record.spec.restart.when != RestartWhen::Always;
  bool any = false;
  for (const Placement* placement : draft_.occupancy().instances_of(record.spec.name)) {
    if (placement->wanted == Wanted::Stop ||
        (draft_.nodes().has_lost(*placement) && !done(*placement)))
      continue;
    if (job) {
      if (placement->revision != record.revision || !succeeded(*placement)) return false;
      any = true;
    } else if (placement->status.phase == Phase::Ready || succeeded(*placement)) {
      if (!has_active(record.spec)) return true;
      if (placement->active && placement->status.standing == Standing::Active) return true;
    }
  }
  return any;
}

// Leases go by name, so the lease of a renamed workload does not keep the two apart.
std::string PlacementHolds::why_pruned_is_awaited() {
  constexpr std::chrono::seconds kLookAgain{1};
  const auto& lease_ends = draft_.context().lease_ends;
  for (const auto& [id, placement] : draft_.state().placements) {
    if (placement.lease == Duration{0} || placement.wanted != Wanted::Stop || done(placement) ||
        placement.status.phase == Phase::Stopped ||
        draft_.state().workloads.contains(placement.workload))
      continue;
    const bool is_away = (placement.lost || draft_.nodes().cut_off.contains(placement.node)) &&
                         !may_run_unfenced(placement);
    const WallTime until = !is_away     ? draft_.now() + kLookAgain
                           : lease_ends ? lease_ends(placement)
                                        : WallTime{};
    if (!draft_.is_before(until)) continue;
    return "it starts when " + instance_text(placement) + " of the deleted workload " +
           placement.workload + " has ended";
  }
  return "";
}

std::string PlacementHolds::why_not_yet(const WorkloadRecord& record) {
  if (std::string why = record.follows_pruned ? why_pruned_is_awaited() : ""; !why.empty())
    return why;
  if (FoundUnit found = find_running_unit(draft_, record); !found.why_not_yet.empty())
    return std::move(found.why_not_yet);
  if (record.spec.after.empty()) return "";
  // A state from before 0.10 has no after_met.
  const auto is_of_it = [&](const Placement* placement) {
    return placement->revision == record.revision;
  };
  const bool has_run = record.after_met || std::ranges::any_of(draft_.placed(), is_of_it);
  return why_not_yet(record.spec, has_run && !record.spec.job);
}

std::string PlacementHolds::why_not_yet(const WorkloadSpec& spec, bool has_run) {
  for (const std::string& name : spec.after) {
    const auto other = draft_.state().workloads.find(name);
    const bool known = other != draft_.state().workloads.end();
    if (known && serves(other->second)) continue;
    if (has_run && (!known || other->second.spec.restart.when != RestartWhen::Always)) continue;
    if (!known || draft_.is_unplaceable(name)) draft_.set_stuck();
    const char* how = !known                                                   ? "is not applied"
                      : other->second.spec.restart.when != RestartWhen::Always ? "has not succeeded"
                      : has_active(other->second.spec) ? "has no active instance"
                                                       : "has no ready instance";
    return "it starts after " + name + ", which " + how;
  }
  return "";
}

// The previously active instance may be needed again until the next one is active.
std::string why_spared(const WorkloadRecord& record, const InstanceSets& instances,
                       const Placement& placement) {
  const WorkloadSpec& spec = record.spec;
  if (!has_active(spec) || (record.replicas() == 0 && !spec.on_every_node)) return "";
  if (placement.active)
    return instance_text(placement) + " is the active one until a standby takes over";
  const auto is_chosen = [](const Placement* one) { return one->active; };
  if (record.failed_release && record.failed_release->called_off &&
      record.failed_release->node == placement.node &&
      std::ranges::none_of(instances.current, is_chosen) &&
      std::ranges::none_of(instances.old, is_chosen))
    return instance_text(placement) + " is made active again";
  const bool turns = std::ranges::any_of(instances.current, [](const auto* one) {
    return one->active && one->status.standing != Standing::Active;
  });
  // The next member waits for the lease of an exclusive instance from before this became a group.
  if (!turns || is_failing(placement) || placement.exclusive) return "";
  return instance_text(placement) + " goes on until another is active";
}

}  // namespace muster::failover
