#include "failover/leases/failsafe_gate.h"

#include <algorithm>

#include "base/model/instance_index.h"
#include "failover/leases/lease.h"

namespace muster::failover {
namespace {

bool never_promises(const ClusterState& state, const Placement& peer) {
  const auto node = state.nodes.find(peer.node);
  return peer.status.phase == Phase::Done ||
         (node != state.nodes.end() && node->second.info.state_version < kPausesSince);
}

// One of the instances that the holder knows promises it nothing, or none on another node is left.
bool is_promise_withheld(const ClusterState& state, const Placement& holder,
                         const Placements& all) {
  bool any_known = false;
  for (const Placement* other : all) {
    if (other->instance == holder.instance || other->instance > holder.status.newest_peer) continue;
    if (other->status.follows > holder.token || never_promises(state, *other)) return true;
    any_known = any_known || other->node != holder.node;
  }
  return !any_known;
}

}  // namespace

std::string FailsafeGate::why_not(const ClusterState& state, const Placement& successor,
                                  const rpc::LeaseAsk& ask, Instant now) {
  const Placements all = placements_of(state, successor.workload);
  for (const Placement* holder : all) {
    if (holder->instance == successor.instance || holder->status.newest_peer == 0) continue;
    const std::string may_be_active = "instance " + std::to_string(holder->instance) + " on " +
                                      holder->node + " may still be active";
    if (ask.promised) return may_be_active;
    if (successor.instance <= holder->status.newest_peer) continue;
    if (!is_promise_withheld(state, *holder, all)) {
      return may_be_active + ", and all instances that it knows are out of reach too: if " +
             holder->node + " is off, run `muster node forget " + holder->node + "`";
    }
    const Instant since = withheld_.try_emplace(holder->token, now).first->second;
    if (now < since + LeaseTimes{holder->lease}.wait()) return may_be_active;
  }
  return "";
}

}  // namespace muster::failover
