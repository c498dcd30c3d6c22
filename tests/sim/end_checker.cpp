#include "end_checker.h"

#include <algorithm>

#include "base/model/instance_index.h"
#include "failover/leases/lease.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {

void EndChecker::on_answer(const rpc::HeartbeatAck& ack, Instant asked, Instant now) {
  for (const rpc::LeaseAnswer& answer : ack.leases) {
    if (answer.refusal.empty()) granted_[answer.instance][now] = asked;
  }
}

std::vector<std::string> EndChecker::on_state(const ClusterState& state, const WallAnchor& clock) {
  const Instant now = clock.at;
  std::vector<std::string> wrong;
  if (state.index <= state_.index) return wrong;
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr) return;
    const Placement& before = was->second;
    const Placement& copy = is->second;
    if (copy.lost || before.lost) unwanted_[copy.instance] = now;
    const bool replaced = before.leased() && before.wanted == Wanted::Run &&
                          (!copy.leased() || copy.wanted == Wanted::Stop);
    if (!replaced) return;
    unwanted_[copy.instance] = now;
    // Its loss was the only thing against it.
    const auto record = state.workloads.find(copy.workload);
    const auto node = state.nodes.find(copy.node);
    if (!copy.lost || record == state.workloads.end() || node == state.nodes.end()) return;
    if (record->second.revision != copy.revision || record->second.roll.open()) return;
    if (node->second.state != NodeState::Failed || node->second.vacates()) return;
    const Setbacks& setbacks = record->second.setbacks;
    if (setbacks.empty() || setbacks == state_.workloads.at(copy.workload).setbacks) return;
    // The decision may have been on its way through the log for long.
    const Instant decided = now - (clock.wall - setbacks.back().at);
    Instant passed_on{};  // it has given back what it was granted before another instance
    for (const Placement* other : placements_of(state, copy.workload)) {
      const auto& grants = granted_[other->instance];
      if (other->instance != copy.instance && !grants.empty())
        passed_on = std::max(passed_on, grants.rbegin()->first);
    }
    const bool good = std::ranges::any_of(granted_[copy.instance], [&](const auto& grant) {
      return grant.first > passed_on && grant.first < decided - std::chrono::milliseconds(2) &&
             grant.second > decided - copy.lease * 3 / 4;
    });
    if (decided <= now && good)
      wrong.push_back(failover::instance_text(copy) + " is replaced while its lease is good");
  });
  state_ = state;
  return wrong;
}

bool EndChecker::has_cause_in_lease(const Host& host, const Process& process, const Placement& copy,
                                    const WorkloadSpec& spec, Instant now) const {
  // The disk was full: a new agent finds the record of an earlier process, which may be active.
  const auto stored = host.instances.durable.find(process.instance);
  if (host.started > process.started && stored != host.instances.durable.end() &&
      stored->second.pid != process.pid && stored->second.may_be_active)
    return true;
  // Only its agent knew that a promotion had not begun, or that a demotion was over.
  if (!process.exclusive && !process.promoted) return host.well_since > process.guarded_at;
  if (!copy.leased() || copy.token != process.acts_with) return true;  // another's turn has come
  const Instant steady = std::max(process.started, process.hook_ran);
  // Its agent ended before it had stored that the promotion was over.
  if (process.promoted && host.started > steady && !process.stored_active) return true;
  if (process.paused_since != kNever)
    return now - process.paused_since >= max_pause_of(spec) * 98 / 100 - copy.lease / 4;
  // What cannot be paused: an instance that its agent has not seen start, or amid a hook.
  const auto granted = granted_.find(copy.instance);
  const bool disturbed = host.well_since > steady || host.disk_full;
  const bool unrenewed = granted == granted_.end() || granted->second.empty() ||
                         granted->second.rbegin()->first < steady + copy.lease / 4;
  return max_pause_of(spec) == Duration{0} || ((disturbed || unrenewed) && !process.was_pausable);
}

std::string EndChecker::judge(const Host& host, const Process& process, Instant now) const {
  const auto found = state_.placements.find(process.instance);
  if (host.leaving || process.hook_failed || found == state_.placements.end()) return "";
  const Placement& copy = found->second;
  const auto record = state_.workloads.find(copy.workload);
  if (copy.wanted == Wanted::Stop || record == state_.workloads.end()) return "";
  const WorkloadSpec& spec = failover::spec_of(record->second, copy.revision);
  if (is_configured(spec)) return "";  // the ConfigChecker judges restarts for files
  // An agent hears of a decision late, when it may have been taken back.
  const auto unwanted = unwanted_.find(copy.instance);
  const bool lost = unwanted != unwanted_.end() && unwanted->second >= process.started;
  if (lost && !copy.leased()) return "";
  if (has_cause_in_lease(host, process, copy, spec, now)) return "";
  return failover::instance_text(copy) + " is ended without a cause";
}

}  // namespace muster::sim
