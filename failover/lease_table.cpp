#include "failover/lease_table.h"

#include <algorithm>
#include <set>

#include "failover/lease.h"

namespace muster::failover {

LeaseTable::LeaseTable(const ClusterState& state, Instant now) {
  for (const auto& [id, copy] : state.placements) {
    if (copy.lease == Duration{0}) continue;  // a standby may have been active a moment ago
    Instant& until = grants_[copy.workload].until;
    until = std::max(until, now + LeaseTimes{copy.lease}.wait());
  }
}

rpc::LeaseAnswer LeaseTable::answer(const ClusterState& state, const Asker& asker,
                                    const rpc::LeaseAsk& ask, Instant received, Instant now) {
  const auto found = state.placements.find(ask.instance);
  if (found == state.placements.end() || found->second.node != asker.node ||
      found->second.lease == Duration{0}) {
    return {ask.instance, "the coordinator does not know this copy", true};
  }
  const Placement& copy = found->second;
  Grant& grant = grants_[copy.workload];
  const bool free = now >= grant.until;
  const bool another = !free && grant.instance != 0 && grant.instance != copy.instance;
  if (another) {
    return {ask.instance,
            "instance " + std::to_string(grant.instance) + " on " + grant.holder.node + " has it",
            true};
  }
  if (copy.lost) return {ask.instance, "its node counts as failed"};
  // Who has it is the only one, and may go on while it ends in order.
  if (!ask.held) {
    if (copy.wanted == Wanted::Stop || !copy.leased())
      return {ask.instance, "it is another's turn"};
    if (!free && grant.instance == 0) {
      return {ask.instance, "an earlier coordinator may have granted it to another copy"};
    }
    if (!free && grant.holder != asker)
      return {ask.instance, "an earlier agent of this node has it"};
  }
  const Instant until = received + LeaseTimes{copy.lease}.wait();
  grant = {copy.instance, asker, free ? until : std::max(grant.until, until)};
  workloads_[asker.node].try_emplace(copy.instance, copy.workload);
  return {ask.instance, "", false, copy.token};
}

bool LeaseTable::keep_only(const Asker& asker, const std::vector<rpc::LeaseAsk>& asks) {
  const auto had = workloads_.find(asker.node);
  if (had == workloads_.end()) return false;
  std::set<InstanceId> kept;
  for (const rpc::LeaseAsk& ask : asks) kept.insert(ask.instance);
  bool freed = false;
  std::erase_if(had->second, [&](const auto& one) {
    if (kept.contains(one.first)) return false;
    const auto grant = grants_.find(one.second);
    if (grant != grants_.end() && grant->second.instance == one.first &&
        grant->second.holder == asker) {
      grants_.erase(grant);
      freed = true;
    }
    return true;
  });
  if (had->second.empty()) workloads_.erase(had);
  return freed;
}

Instant LeaseTable::free_at(const Placement& copy) const {
  const auto grant = grants_.find(copy.workload);
  return grant == grants_.end() ? Instant{} : grant->second.until;
}

Instant LeaseTable::held_until(const Placement& copy) const {
  const auto grant = grants_.find(copy.workload);
  if (copy.lease == Duration{0} || grant == grants_.end()) return Instant{};
  const InstanceId holder = grant->second.instance;
  return holder == 0 || holder == copy.instance ? grant->second.until : Instant{};
}

}  // namespace muster::failover
