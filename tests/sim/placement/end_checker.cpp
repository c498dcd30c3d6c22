#include "end_checker.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "failover/leases/lease.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {
namespace {

// Whether an operator, or the autoscaler, has asked for something that ends the instance.
bool is_ordered(const ClusterState& state, const WorkloadRecord& record, const NodeRecord& node,
                const Placement& placement) {
  const WorkloadSpec& spec = record.spec;
  const auto outranks = [&](const auto& other) {
    return other.second.spec.priority > spec.priority;
  };
  return placement.revision != record.revision || record.roll.open() || node.vacates() ||
         !placement.moves_to.empty() || failover::why_displaced(node, spec).has_value() ||
         std::ranges::any_of(state.workloads, outranks);
}

// Whether the instance has failed in a way for which its spec allows a move.
bool has_failed(const WorkloadRecord& record, const Placement& placement) {
  const RestartSpec& restart = record.spec.restart;
  if (placement.status.phase == Phase::Ready) return false;
  return failover::done(placement) || restart.elsewhere == true ||
         (failover::is_failing(placement) && (record.replicas() > 1 || restart.attempts != 0));
}

// Whether the instance is a spare or a replacement, or is one too many.
bool is_needless(const ClusterState& state, const WorkloadRecord& record,
                 const Placement& placement) {
  const Placements all = placements_of(state, placement.workload);
  const auto is_original = [&](const Placement* other) {
    return other->instance == placement.replaces && other->wanted == Wanted::Run;
  };
  // An unready original may go once its replacement is active: the other choice is a failover.
  const auto has_its_role = [&](const Placement* other) {
    return other->replaces == placement.instance && other->active;
  };
  const auto ready = std::ranges::count_if(all, [&](const Placement* other) {
    return other->instance != placement.instance && failover::is_ready(*other);
  });
  return placement.is_second || std::ranges::any_of(all, is_original) ||
         ((placement.status.phase == Phase::Ready || std::ranges::any_of(all, has_its_role)) &&
          std::cmp_greater_equal(ready, record.replicas()));
}

// Without a probe, "ready" only means "started", so a crash in the first seconds is a failed start.
bool had_served(const Placement& before, const Placement& after) {
  const bool has_crashed =
      failover::is_failing(after) || after.status.restarts != before.status.restarts;
  return failover::has_served(after) || (failover::has_served(before) && !has_crashed);
}

}  // namespace

// One call of on_state() may cover several commands, so a reason counts if either state has it.
bool EndChecker::may_stop(const ClusterState& state, const Placement& placement) const {
  const auto record = state.workloads.find(placement.workload);
  const auto node = state.nodes.find(placement.node);
  if (record == state.workloads.end() || node == state.nodes.end()) return true;
  const WorkloadSpec& spec = record->second.spec;
  // Once a node is back, `onReturn` chooses between the instance and its replacement.
  const bool has_failed_node = placement.lost || node->second.cut_off ||
                               !node->second.conditions.empty() ||
                               unwanted_.contains(placement.instance);
  const auto scaled = scaled_down_below_.find(placement.workload);
  // The successor in a move that was called off has no process yet, so its stop interrupts nothing.
  const BoxedOptional<FailedRelease>& release = record->second.failed_release;
  const bool is_called_back = release && release->called_off && release->node != placement.node &&
                              placement.exclusive && placement.status.pid == 0;
  return spec.job || has_failed_node || is_called_back || drained_.contains(placement.instance) ||
         has_failed(record->second, placement) ||
         is_ordered(state, record->second, node->second, placement) ||
         is_needless(state, record->second, placement) ||
         (scaled != scaled_down_below_.end() && placement.instance < scaled->second);
}

void EndChecker::check_stops(const ClusterState& state, std::vector<std::string>& wrong) {
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    if (was == nullptr) return;
    const bool is_recreated = is != nullptr && is->second.revision <= was->second.revision &&
                              is->second.applied_at != was->second.applied_at;
    if (is == nullptr || is_recreated || is->second.replicas() < was->second.replicas())
      scaled_down_below_[was->first] = state.next_instance;
  });
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* /*is*/) {
    if (was == nullptr || !was->second.vacates()) return;
    for (const Placement* one : placements_on(state_, was->first)) drained_.insert(one->instance);
  });
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr || was->second.wanted == is->second.wanted) return;
    if (!had_served(was->second, is->second) || may_stop(state_, was->second) ||
        may_stop(state, is->second))
      return;
    wrong.push_back(failover::instance_status_text(was->second) +
                    "; it has served, and is stopped without a reason");
  });
}

void EndChecker::on_answer(const rpc::HeartbeatAck& ack, const Host& holder, Instant asked,
                           Instant now) {
  // A member returns its lease when its process ends, so earlier grants do not cover the next one.
  std::map<InstanceId, Instant> started;
  for (const auto& [pid, process] : holder.processes) {
    if (!process.exclusive) started[process.instance] = process.started;
  }
  for (const rpc::LeaseAnswer& answer : ack.leases) {
    const Instant valid_from = started[answer.instance];
    for (auto& [granted_at, asked_at] : granted_[answer.instance]) {
      if (asked_at < valid_from) asked_at = Instant::min();
    }
    if (answer.refusal.empty() && asked >= valid_from) granted_[answer.instance][now] = asked;
  }
}

std::vector<std::string> EndChecker::on_state(const ClusterState& state, const WallAnchor& clock) {
  const Instant now = clock.at;
  std::vector<std::string> wrong;
  if (state.index <= state_.index) return wrong;
  check_stops(state, wrong);
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr) return;
    const Placement& before = was->second;
    const Placement& placement = is->second;
    if (placement.lost || before.lost) unwanted_[placement.instance] = now;
    const bool replaced = before.leased() && before.wanted == Wanted::Run &&
                          (!placement.leased() || placement.wanted == Wanted::Stop);
    if (!replaced) return;
    unwanted_[placement.instance] = now;
    // Continue only if the instance was replaced for no other reason than its loss.
    const auto record = state.workloads.find(placement.workload);
    const auto node = state.nodes.find(placement.node);
    if (!placement.lost || record == state.workloads.end() || node == state.nodes.end()) return;
    if (record->second.revision != placement.revision || record->second.roll.open()) return;
    if (node->second.state != NodeState::Failed || node->second.vacates()) return;
    // A crashed standby has no process and has returned its lease, so nothing can run twice.
    if (!before.exclusive && before.status.standing == Standing::Standby &&
        before.status.phase == Phase::Backoff)
      return;
    const Setbacks& setbacks = record->second.setbacks;
    if (setbacks.empty() || setbacks == state_.workloads.at(placement.workload).setbacks) return;
    // The decision may have taken a long time to be committed.
    const Instant decided = now - (clock.wall - setbacks.back().at);
    // The latest grant to another instance. This instance has released any earlier grant.
    Instant passed_on{};
    for (const Placement* other : placements_of(state, placement.workload)) {
      const auto& grants = granted_[other->instance];
      if (other->instance != placement.instance && !grants.empty())
        passed_on = std::max(passed_on, grants.rbegin()->first);
    }
    const bool good = std::ranges::any_of(granted_[placement.instance], [&](const auto& grant) {
      return grant.first > passed_on && grant.first < decided - std::chrono::milliseconds(2) &&
             grant.second > decided - placement.lease * 3 / 4;
    });
    if (decided <= now && good)
      wrong.push_back(failover::instance_text(placement) + " is replaced while its lease is good");
  });
  state_ = state;
  return wrong;
}

bool EndChecker::has_cause_in_lease(const Host& host, const Process& process,
                                    const Placement& placement, const WorkloadSpec& spec,
                                    Instant now) const {
  // The disk was full, so a new agent found the record of an earlier process that may be active.
  const auto stored = host.instances.durable.find(process.instance);
  if (host.started > process.started && stored != host.instances.durable.end() &&
      stored->second.pid != process.pid && stored->second.may_be_active)
    return true;
  // Only the previous agent knew that a promotion had not started, or that a demotion had finished.
  if (!process.exclusive && !process.promoted) return host.well_since > process.guarded_at;
  if (!placement.leased() || placement.token != process.acts_with)
    return true;  // the process no longer has the lease
  const Instant steady = std::max(process.started, process.hook_ran);
  // The agent exited before it had stored that the promotion was complete.
  if (process.promoted && host.started > steady && !process.stored_active) return true;
  if (process.paused_since != kNever)
    return now - process.paused_since >= max_pause_of(spec) * 98 / 100 - placement.lease / 4;
  // An instance cannot be paused if its agent has not seen it start, or while a hook runs.
  const auto granted = granted_.find(placement.instance);
  const bool disturbed = host.well_since > steady || host.disk_full;
  const bool unrenewed = granted == granted_.end() || granted->second.empty() ||
                         granted->second.rbegin()->first < steady + placement.lease / 4;
  return max_pause_of(spec) == Duration{0} || ((disturbed || unrenewed) && !process.was_pausable);
}

std::string EndChecker::judge(const Host& host, const Process& process, Instant now) const {
  const auto found = state_.placements.find(process.instance);
  if (host.leaving || process.hook_failed || found == state_.placements.end()) return "";
  const Placement& placement = found->second;
  const auto record = state_.workloads.find(placement.workload);
  if (placement.wanted == Wanted::Stop || record == state_.workloads.end()) return "";
  const WorkloadSpec& spec = failover::spec_of(record->second, placement.revision);
  if (is_configured(spec)) return "";  // ConfigChecker covers restarts for files
  // The operator has asked for a restart after this many failed liveness probes in a row.
  if (spec.liveness && process.liveness_failures >= spec.liveness->failure_threshold) return "";
  // An agent may receive a decision late, after the masters have reversed it.
  const auto unwanted = unwanted_.find(placement.instance);
  const bool lost = unwanted != unwanted_.end() && unwanted->second >= process.started;
  if (lost && !placement.leased()) return "";
  if (has_cause_in_lease(host, process, placement, spec, now)) return "";
  return failover::instance_text(placement) + " is stopped without a reason";
}

}  // namespace muster::sim
