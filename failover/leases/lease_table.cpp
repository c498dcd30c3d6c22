#include "failover/leases/lease_table.h"

#include <algorithm>
#include <utility>

#include "base/model/floating_ip.h"
#include "failover/leases/lease.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

// A restored cluster does not know which leases were extended: the default of node.return_within.
constexpr Duration kReportsAwaited = std::chrono::seconds(10);

std::set<IpAddress> addresses_of(const ClusterState& state, const Placement& copy) {
  const auto record = state.workloads.find(copy.workload);
  if (record == state.workloads.end()) return {};
  return floating_ips(spec_of(record->second, copy.revision));
}

// For a node whose agent restarts. All masters read that from the state, so the next coordinator
// honours it too.
std::chrono::milliseconds extension_of(const ClusterState& state, const Asker& agent) {
  const auto node = state.nodes.find(agent.node);
  if (state.version < kPausesSince || node == state.nodes.end()) return {};
  const NodeRecord& record = node->second;
  const bool announced = record.parting && record.info.boot == agent.boot;
  return std::chrono::milliseconds(announced ? record.parting->return_within_ms : 0);
}

Asker agent_on_record(const ClusterState& state, const NodeName& name) {
  const auto node = state.nodes.find(name);
  return {name, node == state.nodes.end() ? "" : node->second.info.boot};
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
    const Asker agent = agent_on_record(state, copy.node);
    const Duration extension = extension_of(state, agent);
    const bool serves = copy.leased() || copy.status.standing != Standing::Standby;
    grant.until = std::max(
        grant.until, now + LeaseTimes{copy.lease + (serves ? extension : Duration{0})}.wait());
    if (serves && extension != Duration{0}) {
      grant.extended = true;
      extensions_[copy.node] = {agent.boot, now + extension};
    }
    if (copy.leased() && copy.wanted == Wanted::Run) grant.holder = agent;
    grant.addresses.merge(addresses_of(state, copy));
    if (may_have_lost_its_spec(state, copy)) grant.any_address_until = grant.until;
  }
  if (state.restored_at == WallTime{}) return;
  for (const auto& [name, node] : state.nodes) {
    if (node.state == NodeState::Alive && node.info.takes_workloads) unreported_.insert(name);
  }
  reports_by_ = unreported_.empty() ? now : now + kReportsAwaited;
}

void LeaseTable::on_registered(const NodeName& node, Instant now) {
  if (unreported_.erase(node) != 0 && unreported_.empty()) reports_by_ = std::min(reports_by_, now);
}

std::string LeaseTable::other_with(const IpAddress& ip, const std::string& workload,
                                   Instant now) const {
  for (const auto& [name, grant] : grants_) {
    const bool has = now < grant.any_address_until || grant.addresses.contains(ip);
    if (has && name != workload && now < grant.until) return name;
  }
  return "";
}

std::string LeaseTable::why_not_taken(const ClusterState& state, const Placement& copy,
                                      const Asker& asker, const rpc::LeaseAsk& ask, Instant now) {
  const Grant& grant = grants_.at(copy.workload);
  // With the same token it has been the only candidate ever since it had the lease.
  const bool resumes = ask.paused_token == copy.token;
  if (now < grant.until && (grant.holder != asker || (grant.instance == 0 && !resumes))) {
    return grant.instance == 0 ? "an earlier coordinator may have granted it to another instance"
                               : "an earlier agent of this node has it";
  }
  // A node that is cut off answers no check for duplicates.
  for (const IpAddress& ip : addresses_of(state, copy)) {
    const std::string other = other_with(ip, copy.workload, now);
    if (!other.empty()) return "an instance of " + other + " may still have " + ip.text();
  }
  const auto record = state.workloads.find(copy.workload);
  if (record != state.workloads.end() && record->second.holder_unknown &&
      now < reports_by_ + LeaseTimes{copy.lease}.wait())
    return "an instance from before the restore may have it";
  return "";
}

rpc::LeaseAnswer LeaseTable::answer(const ClusterState& state, const Asker& asker,
                                    const rpc::LeaseAsk& ask, Instant received, Instant now) {
  const auto found = state.placements.find(ask.instance);
  if (found == state.placements.end() || found->second.node != asker.node ||
      found->second.lease == Duration{0}) {
    return {ask.instance, "the coordinator does not know this instance", true};
  }
  const Placement& copy = found->second;
  Grant& grant = grants_[copy.workload];
  const bool free = now >= grant.until;
  const bool another = !free && grant.instance != 0 && grant.instance != copy.instance;
  if (another) {
    // An unproven grant ends no lease: the ARP probe keeps its instance from the address.
    return {ask.instance,
            "instance " + std::to_string(grant.instance) + " on " + grant.holder.node + " has it",
            !grant.unproven || !ask.held};
  }
  // The next agent has given up the extension before it registered, if it knows the instance: it
  // has adopted its process, or counts a restart.
  const std::chrono::milliseconds extension = extension_of(state, asker);
  const bool knows = ask.held || ask.paused_token != 0 ||
                     (copy.exclusive && copy.status.pid == 0 && copy.status.restarts != 0);
  if (knows && extension == Duration{0} && (ask.held || grant.holder.node == asker.node) &&
      std::exchange(grant.extended, false))
    grant.until = std::min(grant.until, now + LeaseTimes{copy.lease}.wait());
  const bool its_turn = copy.wanted == Wanted::Run && copy.leased();
  // A verdict of membership ends no lease: only the choice of a successor does.
  const bool continues = its_turn && (ask.held || ask.paused_token == copy.token);
  if (copy.lost && !continues) return {ask.instance, "its node counts as failed"};
  // Who has it is the only one, and may go on while it ends in order.
  if (!ask.held) {
    if (!its_turn) return {ask.instance, "it is another's turn"};
    if (std::string why = why_not_taken(state, copy, asker, ask, now); !why.empty())
      return {ask.instance, std::move(why)};
  }
  const bool is_new = !ask.held && ask.paused_token != copy.token;
  FailsafeGate::Verdict gate;
  if (is_new || grant.unproven || grant.instance == 0) {
    gate = failsafe_.check(state, copy, ask, now);
    if (is_new && !gate.refusal.empty()) return {ask.instance, std::move(gate.refusal)};
    gate.unproven = gate.unproven || (grant.unproven && !gate.refusal.empty());
  }
  if (free) grant = {};
  grant.unproven = gate.unproven;
  grant.extended = extension != Duration{0};
  if (grant.extended) extensions_[asker.node] = {asker.boot, received + extension};
  grant.instance = copy.instance;
  grant.holder = asker;
  grant.until = std::max(grant.until, received + LeaseTimes{copy.lease + extension}.wait());
  grant.addresses.merge(addresses_of(state, copy));
  if (now < grant.any_address_until && may_have_lost_its_spec(state, copy))
    grant.any_address_until = grant.until;
  workloads_[asker.node].try_emplace(copy.instance, copy.workload);
  return {ask.instance,  "", false, copy.token, static_cast<std::uint32_t>(extension.count()),
          grant.unproven};
}

bool LeaseTable::keep_only(const Asker& asker, const std::vector<rpc::LeaseAsk>& asks) {
  const auto extension = extensions_.find(asker.node);
  if (extension != extensions_.end() && extension->second.boot != asker.boot)
    extensions_.erase(extension);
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

Instant LeaseTable::extended_until(const NodeName& node) const {
  const auto found = extensions_.find(node);
  return found == extensions_.end() ? Instant{} : found->second.until;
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
