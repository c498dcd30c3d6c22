#include "failover/rollout/limits.h"

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/plan.h"
#include "failover/placement/preparation.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"

namespace muster::failover {

bool is_only_tainted(const NodeRecord& node, const WorkloadSpec& spec) {
  if (node.marks.taints.empty() || ever_fits(node, spec) || why_displaced(node, spec)) return false;
  WorkloadSpec tolerant = spec;
  tolerant.tolerations = {Toleration{}};
  return ever_fits(node, tolerant);
}

RolloutLimits::RolloutLimits(const ClusterState& state, const WorkloadRecord& record)
    : state_(state),
      record_(record),
      budget_(budget_of(record.spec, record.roll.open() ? wanted_copies(state, record) : 0)) {}

std::optional<Revision> RolloutLimits::fallback() const { return fallback_of(state_, record_); }

bool RolloutLimits::may_add(std::uint32_t fresh) const {
  const WorkloadRollout& roll = record_.roll;
  return roll.free() || (roll.pause == Pause::No && fresh < budget_.canaries);
}

// Besides nodes that cannot take the revision, a node whose instance was already unready is set
// aside, because it is no evidence against the new revision.
bool RolloutLimits::is_set_aside(const Placement& placement, bool any_good) const {
  const WorkloadRollout& roll = record_.roll;
  const auto node = state_.nodes.find(placement.node);
  if (placement.node == roll.refused_on || node == state_.nodes.end() || why_closed(node->second) ||
      is_only_tainted(node->second, record_.spec) ||
      (any_good && condition_that(node->second, &ConditionTraits::may_fail_starts) != nullptr &&
       (!is_new(record_, placement) || placement.rollout_health != RolloutHealth::Healthy)))
    return true;
  const bool as_before =
      is_new(record_, placement)
          ? roll.rollback_to != 0 && placement.placed_at < record_.applied_at
          : placement.revision == roll.stable ||
                (roll.stable == 0 && record_.spec.on_every_node && cannot_start(placement.status));
  return any_good && as_before && placement.status.phase != Phase::Ready;
}

}  // namespace muster::failover
