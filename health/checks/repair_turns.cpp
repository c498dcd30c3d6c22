#include "health/checks/repair_turns.h"

#include "base/health/check_dependencies.h"
#include "base/health/health.h"

namespace muster::health {

RepairTurn turn_of(const ClusterState& state, const CheckObservations& observations,
                   const CheckRecord& record, const NodeName& node, WallAnchor now) {
  if (!record.spec.depends_on.empty()) {
    const CheckVote* vote = vote_of(record.votes, node);
    if (vote == nullptr || health_of(state, record, now.wall).parent ||
        waits_for_dependency(state, observations, record, vote, now.wall))
      return RepairTurn::Wait;
  }
  // A node that has been failing for much longer has another fault, which its repair has not
  // fixed.
  constexpr std::chrono::minutes kSameFaultWithin{10};
  const WallTime since = observations.at(observation_key(record.spec.name, node)).since;
  NodeName holder;
  bool is_known = true;
  each_observation(observations, record.spec.name, [&](NodeName one, const CheckObservation& seen) {
    if (seen.absent) return;
    is_known = is_known && seen.report.ran_at != WallTime{};
    const bool repairs = seen.report.is_repairing && since - seen.since < kSameFaultWithin;
    if (holder.empty() && (repairs || now.at < seen.turn_ends)) holder = std::move(one);
  });
  return holder == node || (holder.empty() && is_known) ? RepairTurn::Granted : RepairTurn::IfDead;
}

}  // namespace muster::health
