#include "agent/core/coordinator/command_batch.h"

#include <algorithm>

#include "base/policy/policy.h"
#include "failover/leases/lease.h"
#include "failover/state/commands.h"

namespace muster::agent {

void CommandBatch::add(CommandBody body) {
  if (kind_of(body).since > written_for_ || is_too_early(body)) return;
  Command command{std::move(body), at_, {}};
  command.version = written_for_;
  if (failover::apply(scratch_, scratch_.index, command)) commands_.push_back(std::move(command));
}

void CommandBatch::add_all(std::vector<CommandBody> bodies) {
  for (CommandBody& body : bodies) add(std::move(body));
}

// Returns how long the other instances' promises not to take over (failover/leases/failsafe.h) may
// still last. An instance whose node has left in failsafe mode may still be stopping under those
// promises.
Duration CommandBatch::rest_of_promises(const Placement& placement) const {
  const auto node = scratch_.nodes.find(placement.node);
  if (placement.status.newest_peer == 0 || node == scratch_.nodes.end()) return {};
  const NodeRecord& record = node->second;
  if (record.state != NodeState::Left || at_ < record.since) return {};
  return failover::LeaseTimes{placement.lease}.wait() - (at_ - record.since);
}

// True if the command must wait. An instance must stay in the state while it may hold a lease, and
// a node's announced restart must stay there while it extends a lease. The next coordinator relies
// on both.
bool CommandBatch::is_too_early(const CommandBody& body) {
  if (const auto* failed = get_if<NodeFailed>(&body)) {
    const Instant extended = leases_.extended_until(failed->node);
    if (extended > now_) again_ = std::min(again_, extended);
    return extended > now_;
  }
  const auto* forget = get_if<ForgetInstance>(&body);
  if (forget == nullptr) return false;
  const auto placement = scratch().placements.find(forget->instance);
  if (placement == scratch().placements.end()) return false;
  const Instant until =
      std::max(leases_.held_until(placement->second), now_ + rest_of_promises(placement->second));
  if (until <= now_) return false;
  again_ = std::min(again_, until);
  // ForgetInstance may come from a registration, which is processed only once. So mark the instance
  // as stopped, and a later plan forgets it.
  InstanceStatus ended = placement->second.status;
  if (placement->second.wanted == Wanted::Run)
    add(StopInstance{forget->instance, forget->reason, cause_of_loss(scratch_, placement->second)});
  if (ended.phase == Phase::Stopped || ended.phase == Phase::Done) return true;
  ended.phase = Phase::Stopped;
  ended.standing = Standing::Standby;
  ended.pid = 0;
  ended.at = at_;
  ended.why = forget->reason;
  add(ReportInstances{{std::move(ended)}});
  return true;
}

}  // namespace muster::agent
