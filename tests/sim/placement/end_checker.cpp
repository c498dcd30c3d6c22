#include "end_checker.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "failover/leases/lease.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {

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
  causes_.on_state(state, wrong);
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
  // Nothing could succeed it. The agent may not know that yet, or may have paused it before.
  if (placement.fencing.is_off() && placement.status.fencing == placement.fencing &&
      process.paused_since == kNever && !host.disk_full)
    return false;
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
