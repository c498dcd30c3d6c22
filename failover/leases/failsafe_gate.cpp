#include "failover/leases/failsafe_gate.h"

#include <algorithm>

#include "base/model/floating_ip.h"
#include "base/model/instance_index.h"
#include "failover/leases/lease.h"
#include "failover/leases/promisers.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr int kWaitsForConfirmation = 5;  // each lasts about one lease

}  // namespace

void FailsafeGate::follow(const Placement* was, const Placement* is) {
  if (was != nullptr && was->promisers) {
    for (const std::string& ip : was->promisers->addresses) {
      holders_[ip].erase(was->instance);
      if (holders_[ip].empty()) holders_.erase(ip);
    }
  }
  if (is == nullptr || !is->promisers) return;
  for (const std::string& ip : is->promisers->addresses) holders_[ip].insert(is->instance);
}

// Returns an instance of another workload that may have one of the addresses, or null.
const Placement* FailsafeGate::other_holder(const ClusterState& state, const WorkloadSpec& spec,
                                            bool (&may_hold)(const Placement&)) const {
  for (const IpAddress& ip : floating_ips(spec)) {
    const auto holders = holders_.find(ip.text());
    if (holders == holders_.end()) continue;
    for (const InstanceId id : holders->second) {
      const auto one = state.placements.find(id);
      if (one != state.placements.end() && one->second.workload != spec.name &&
          may_hold(one->second))
        return &one->second;
    }
  }
  return nullptr;
}

FailsafeGate::Verdict FailsafeGate::check(const ClusterState& state, const Placement& successor,
                                          const rpc::LeaseRequest& ask, Instant now) {
  using Kind = HolderFence::Kind;
  const auto record = state.workloads.find(successor.workload);
  if (record == state.workloads.end()) return {};
  if (ask.promised && record->second.holder_unknown)
    return {"an instance from before the restore may still be active"};
  const WorkloadSpec& spec = spec_of(record->second, successor.revision);
  if (const Placement* other = other_holder(state, spec, may_run_unfenced))
    return {unfenced_holder_text(*other)};
  const Placements all = placements_of(state, successor.workload);
  // The lease does not exclude an instance that takes the address over on its own.
  const auto is_away = [&](const Placement* one) { return is_out_of_reach(state, *one); };
  Verdict verdict{.unproven = other_holder(state, spec, may_stay_active) != nullptr ||
                              (spec.without_quorum == WithoutQuorum::Takeover &&
                               std::ranges::any_of(all, is_away))};
  for (const Placement* holder : all) {
    if (holder->instance == successor.instance || !may_stay_active(*holder)) continue;
    const Kind fence = fence_of(state, *holder, successor, all).kind;
    const auto has_waited = [&](SinceByToken& since, int times) {
      return now >= since.try_emplace(holder->token, now).first->second +
                        times * LeaseTimes{holder->lease}.wait();
    };
    // A node that never confirms its assignments is treated as out of reach.
    const bool is_unfenced =
        fence == Kind::None || (fence == Kind::Reachable && is_out_of_reach(state, *holder) &&
                                has_waited(unconfirmed_, kWaitsForConfirmation));
    if (is_unfenced && only_shares_address(spec) && !ask.promised) {
      verdict.unproven = true;
      continue;
    }
    if (fence == Kind::None) return {unfenced_text(*holder)};
    const bool has_ended =
        fence == Kind::Successor || (fence == Kind::Withheld && has_waited(withheld_, 1));
    if (ask.promised || !has_ended) return {instance_text(*holder) + " may still be active"};
  }
  return verdict;
}

}  // namespace muster::failover
