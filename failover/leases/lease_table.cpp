#include "failover/leases/lease_table.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/floating_ip.h"
#include "base/model/instance_index.h"
#include "failover/leases/lease.h"
#include "failover/placement/feasibility.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// A restored cluster does not know which leases were extended, so it waits for the default of
// node.return_within.
constexpr Duration kReportsAwaited = std::chrono::seconds(10);

std::set<IpAddress> addresses_of(const ClusterState& state, const Placement& placement) {
  const auto record = state.workloads.find(placement.workload);
  if (record == state.workloads.end()) return {};
  return floating_ips(spec_of(record->second, placement.revision));
}

// The lease extension for a node whose agent is restarting. It is read from the replicated state,
// so the next coordinator honours it too.
std::chrono::milliseconds extension_of(const ClusterState& state, const Requester& agent) {
  const auto node = state.nodes.find(agent.node);
  if (node == state.nodes.end()) return {};
  const NodeRecord& record = node->second;
  const bool announced = record.shutdown_notice && record.info.boot == agent.boot;
  return std::chrono::milliseconds(announced ? record.shutdown_notice->return_within_ms : 0);
}

// True if the workload was stopped, and perhaps applied again. Its current spec may then differ
// from the one that the instance runs with.
bool may_have_lost_its_spec(const ClusterState& state, const Placement& placement) {
  const auto record = state.workloads.find(placement.workload);
  return record == state.workloads.end() ||
         (placement.wanted == Wanted::Stop && placement.placed_at <= record->second.applied_at);
}

}  // namespace

LeaseTable::LeaseTable(const ClusterState& state, Instant now) {
  std::set<std::string> extended_for_former;
  for (const auto& [id, placement] : state.placements) {
    if (placement.lease == Duration{0}) continue;  // a standby counts: it may have been active
    Grant& grant = grants_[placement.workload];
    const auto node = state.nodes.find(placement.node);
    const Requester agent{placement.node, node == state.nodes.end() ? "" : node->second.info.boot};
    const Duration extension = extension_of(state, agent);
    const bool serves = placement.leased() || placement.status.standing != Standing::Standby;
    grant.until = std::max(
        grant.until, now + LeaseTimes{placement.lease + (serves ? extension : Duration{0})}.wait());
    const bool is_holder = placement.leased() && placement.wanted == Wanted::Run;
    if (serves && extension != Duration{0}) {
      grant.extended = true;
      if (!is_holder) extended_for_former.insert(placement.workload);
      extensions_[placement.node] = {agent.boot, now + extension};
    }
    if (is_holder) grant.holder = agent;
    grant.addresses.merge(addresses_of(state, placement));
    if (may_have_lost_its_spec(state, placement)) grant.any_address_until = grant.until;
  }
  // The successor's agent cannot give up the extension of a former holder.
  for (const std::string& workload : extended_for_former) grants_[workload].extended = false;
  if (state.restored_at == WallTime{}) return;
  for (const auto& [name, node] : state.nodes) {
    if (node.state == NodeState::Alive && node.info.takes_workloads)
      reports_by_[name] = now + kReportsAwaited;
  }
}

void LeaseTable::on_registered(const NodeName& node, Instant now) {
  registered_.insert(node);
  if (const auto due = reports_by_.find(node); due != reports_by_.end())
    due->second = std::min(due->second, now);
}

// The constraints may have changed since the snapshot. That is safe to ignore for replicas, because
// the new holder probes for their floating IP.
Instant LeaseTable::reports_by(const ClusterState& state, const WorkloadSpec& spec) const {
  Instant last{};
  for (const auto& [name, due] : reports_by_) {
    const auto node = state.nodes.find(name);
    const bool is_known = registered_.contains(name) ||
                          (node != state.nodes.end() && why_displaced(node->second, spec));
    if (!is_known || !only_shares_address(spec)) last = std::max(last, due);
  }
  return last;
}

std::string LeaseTable::other_with(const IpAddress& ip, const std::string& workload,
                                   Instant now) const {
  for (const auto& [name, grant] : grants_) {
    const bool has = now < grant.any_address_until || grant.addresses.contains(ip);
    if (has && name != workload && now < grant.until) return name;
  }
  return "";
}

std::string LeaseTable::why_not_taken(const ClusterState& state, const Placement& placement,
                                      const Requester& requester, const rpc::LeaseRequest& ask,
                                      Instant now) {
  const Grant& grant = grants_.at(placement.workload);
  // If its token is unchanged, the instance has been the only candidate since it had the lease.
  const bool resumes = ask.paused_token == placement.token;
  const auto record = state.workloads.find(placement.workload);
  const bool is_unknown = record != state.workloads.end() && record->second.holder_unknown;
  const Instant known_at = is_unknown ? reports_by(state, record->second.spec) : Instant{};
  const auto is_idle = [](const auto* one) { return one->status.standing == Standing::Standby; };
  const bool is_free = is_unknown && known_at == Instant{} && grant.instance == 0 &&
                       only_shares_address(record->second.spec) &&
                       std::ranges::all_of(placements_of(state, placement.workload), is_idle);
  if (!is_free && now < grant.until &&
      (grant.holder != requester || (grant.instance == 0 && !resumes)))
    return grant.instance == 0 ? "an earlier coordinator may have granted it to another instance"
                               : "an earlier agent of this node has it";
  // Duplicate address detection is not enough, because a node that is cut off does not answer it.
  for (const IpAddress& ip : addresses_of(state, placement)) {
    const std::string other = other_with(ip, placement.workload, now);
    if (!other.empty()) return "an instance of " + other + " may still have " + ip.text();
  }
  for (const Placement* other : placements_of(state, placement.workload)) {
    if (other->instance != placement.instance && may_run_unfenced(*other))
      return unfenced_holder_text(*other);
  }
  if (is_unknown && !is_free && now < known_at + LeaseTimes{placement.lease}.wait())
    return "an instance from before the restore may have it";
  return "";
}

rpc::LeaseAnswer LeaseTable::answer(const ClusterState& state, const Requester& requester,
                                    const rpc::LeaseRequest& ask, Instant received, Instant now) {
  const auto found = state.placements.find(ask.instance);
  if (found == state.placements.end() || found->second.node != requester.node ||
      found->second.lease == Duration{0}) {
    // One that may be adopted keeps what it has until then.
    return {ask.instance, "the coordinator does not know this instance",
            !is_unrecorded(state, ask.instance)};
  }
  const Placement& placement = found->second;
  Grant& grant = grants_[placement.workload];
  const bool free = now >= grant.until;
  const bool another = !free && grant.instance != 0 && grant.instance != placement.instance;
  if (another) {
    // An unproven grant (see rpc::LeaseAnswer) ends no lease that is still held: the ARP probe
    // keeps the newly granted instance from taking the address.
    return {ask.instance,
            "instance " + std::to_string(grant.instance) + " on " + grant.holder.node + " has it",
            !grant.unproven || !ask.held};
  }
  // A restarted agent that knows the instance has given up the extension before it registered. It
  // knows the instance if it has adopted the process, or has counted a restart.
  const std::chrono::milliseconds extension = extension_of(state, requester);
  const bool knows =
      ask.held || ask.paused_token != 0 ||
      (placement.exclusive && placement.status.pid == 0 && placement.status.restarts != 0);
  if (knows && extension == Duration{0} && (ask.held || grant.holder.node == requester.node) &&
      std::exchange(grant.extended, false))
    grant.until = std::min(grant.until, now + LeaseTimes{placement.lease}.wait());
  const bool its_turn = placement.wanted == Wanted::Run && placement.leased();
  // A node that gossip declares failed keeps its lease. Only the choice of a successor ends it.
  const bool continues = its_turn && (ask.held || ask.paused_token == placement.token);
  if (placement.lost && !continues) return {ask.instance, "its node counts as failed"};
  // An instance that holds the lease is the only holder, and may keep it while it stops gracefully.
  if (!ask.held) {
    if (!its_turn) return {ask.instance, "it is another's turn"};
    if (std::string why = why_not_taken(state, placement, requester, ask, now); !why.empty())
      return {ask.instance, std::move(why)};
  }
  const bool is_new = !ask.held && ask.paused_token != placement.token;
  if (const Placement* former =
          is_new ? release_awaited(state, placement.workload, placement.node) : nullptr)
    return {ask.instance, release_hook_of(state.workloads.at(placement.workload).spec) +
                              " has not succeeded on " + former->node};
  FailsafeGate::Verdict gate;
  if (is_new || grant.unproven || grant.instance == 0) {
    gate = failsafe_.check(state, placement, ask, now);
    if (is_new && !gate.refusal.empty()) return {ask.instance, std::move(gate.refusal)};
    const auto is_awaited = [&](const auto& node) { return now < node.second; };
    const auto record = state.workloads.find(placement.workload);
    gate.unproven = gate.unproven || (grant.unproven && !gate.refusal.empty()) ||
                    (record != state.workloads.end() && record->second.holder_unknown &&
                     std::ranges::any_of(reports_by_, is_awaited));
  }
  if (free) grant = {};
  grant.unproven = gate.unproven;
  grant.extended = extension != Duration{0};
  if (grant.extended) extensions_[requester.node] = {requester.boot, received + extension};
  grant.instance = placement.instance;
  grant.holder = requester;
  grant.until = std::max(grant.until, received + LeaseTimes{placement.lease + extension}.wait());
  grant.addresses.merge(addresses_of(state, placement));
  if (now < grant.any_address_until && may_have_lost_its_spec(state, placement))
    grant.any_address_until = grant.until;
  workloads_[requester.node].try_emplace(placement.instance, placement.workload);
  return {ask.instance,  "", false, placement.token, static_cast<std::uint32_t>(extension.count()),
          grant.unproven};
}

bool LeaseTable::keep_only(const Requester& requester, const std::vector<rpc::LeaseRequest>& asks) {
  const auto extension = extensions_.find(requester.node);
  if (extension != extensions_.end() && extension->second.boot != requester.boot)
    extensions_.erase(extension);
  const auto had = workloads_.find(requester.node);
  if (had == workloads_.end()) return false;
  std::set<InstanceId> kept;
  for (const rpc::LeaseRequest& ask : asks) kept.insert(ask.instance);
  bool freed = false;
  std::erase_if(had->second, [&](const auto& one) {
    if (kept.contains(one.first)) return false;
    const auto grant = grants_.find(one.second);
    if (grant != grants_.end() && grant->second.instance == one.first &&
        grant->second.holder == requester) {
      grants_.erase(grant);
      freed = true;
    }
    return true;
  });
  if (had->second.empty()) workloads_.erase(had);
  return freed;
}

Instant LeaseTable::extended_until(const NodeName& node) const {
  const auto found = extensions_.find(node);
  return found == extensions_.end() ? Instant{} : found->second.until;
}

Instant LeaseTable::free_at(const Placement& placement) const {
  const auto grant = grants_.find(placement.workload);
  return grant == grants_.end() ? Instant{} : grant->second.until;
}

Instant LeaseTable::held_until(const Placement& placement) const {
  const auto grant = grants_.find(placement.workload);
  if (placement.lease == Duration{0} || grant == grants_.end()) return Instant{};
  const InstanceId holder = grant->second.instance;
  return holder == 0 || holder == placement.instance ? grant->second.until : Instant{};
}

}  // namespace muster::failover
