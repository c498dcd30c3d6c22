#include "failover/leases/lease_table.h"

#include <algorithm>
#include <optional>

#include "base/model/floating_ip.h"
#include "failover/leases/lease.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

std::optional<IpAddress> address_of(const ClusterState& state, const Placement& copy) {
  const auto record = state.workloads.find(copy.workload);
  if (record == state.workloads.end()) return std::nullopt;
  return floating_ip(spec_of(record->second, copy.revision));
}

// Its workload was stopped, and maybe applied again: what it says now need not be what the instance
// has.
bool may_have_lost_its_spec(const ClusterState& state, const Placement& copy) {
  const auto record = state.workloads.find(copy.workload);
  return record == state.workloads.end() ||
         (copy.wanted == Wanted::Stop && copy.placed_at <= record->second.applied_at);
}

}  // namespace

LeaseTable::LeaseTable(const ClusterState& state, Instant now) {
  for (const auto& [id, copy] : state.placements) {
    if (copy.lease == Duration{0}) continue;  // a standby may have been active a moment ago
    Grant& grant = grants_[copy.workload];
    grant.until = std::max(grant.until, now + LeaseTimes{copy.lease}.wait());
    if (const auto ip = address_of(state, copy)) grant.addresses.insert(*ip);
    if (may_have_lost_its_spec(state, copy)) grant.any_address_until = grant.until;
  }
}

std::string LeaseTable::other_with(const IpAddress& ip, const std::string& workload,
                                   Instant now) const {
  for (const auto& [name, grant] : grants_) {
    const bool has = now < grant.any_address_until || grant.addresses.contains(ip);
    if (has && name != workload && now < grant.until) return name;
  }
  return "";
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
  const std::optional<IpAddress> ip = address_of(state, copy);
  // Who has it is the only one, and may go on while it ends in order.
  if (!ask.held) {
    if (copy.wanted == Wanted::Stop || !copy.leased())
      return {ask.instance, "it is another's turn"};
    if (!free && grant.instance == 0) {
      return {ask.instance, "an earlier coordinator may have granted it to another copy"};
    }
    if (!free && grant.holder != asker)
      return {ask.instance, "an earlier agent of this node has it"};
    // A node that is cut off answers no check for duplicates.
    if (const std::string other = ip ? other_with(*ip, copy.workload, now) : ""; !other.empty()) {
      return {ask.instance, "a copy of " + other + " may still have " + ip->text()};
    }
  }
  if (free) grant = {};
  grant.instance = copy.instance;
  grant.holder = asker;
  grant.until = std::max(grant.until, received + LeaseTimes{copy.lease}.wait());
  if (ip) grant.addresses.insert(*ip);
  if (now < grant.any_address_until && may_have_lost_its_spec(state, copy))
    grant.any_address_until = grant.until;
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
