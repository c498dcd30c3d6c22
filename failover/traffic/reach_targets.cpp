#include "failover/traffic/reach_targets.h"

#include <algorithm>

#include "base/hosts.h"
#include "base/model/instance_index.h"
#include "base/serving/serving.h"
#include "base/traffic_rules.h"
#include "failover/state/revisions.h"
#include "workloads/spec/container.h"

namespace muster::failover {
namespace {

constexpr const TrafficRules::Reach& kRules = kTrafficRules.reach;
constexpr std::size_t kInstancesReadAtOnce = 5000;  // takes a few milliseconds

bool is_network_probe(const ProbeSpec& probe) {
  const bool is_own_host =
      probe.host.empty() || is_loopback(probe.host) || is_wildcard_host(probe.host);
  return is_own_host && needs_port(probe);
}

// Simplifies a probe for observers. Only the connection counts, and an observer has neither the
// secrets nor the files of an instance.
ProbeSpec for_observers(const ProbeSpec& own) {
  ProbeSpec probe;
  probe.port = own.port;
  if (!secrets_of(own).empty()) return probe;
  probe = own;
  if (own.kind == ProbeKind::Tcp && !own.options) return probe;
  // libcurl 7.88 cannot distinguish a slow handshake from a failed connection.
  if (own.kind != ProbeKind::Tcp && (own.scheme == "https" || options_of(own).tls)) {
    probe = {.kind = ProbeKind::Tls,
             .host = {},
             .port = own.port,
             .headers = {},
             .command = {},
             .service = {}};
  }
  ProbeOptions options = options_of(probe);
  options.ca_file.clear();
  options.verify_certificate = options.follow_redirects = Switch::Off;
  probe.options = std::move(options);
  return probe;
}

bool is_present(const NodeRecord& node) { return node.state == NodeState::Alive && !node.cut_off; }

// Hashes twice, so that names that differ only in their last character end up far apart.
std::uint64_t place_on_ring(const NodeName& node) { return fnv1a64("ring", fnv1a64(node)); }

}  // namespace

std::optional<ReachTarget> reach_target(const ClusterState& state, ReachId id) {
  const auto found = state.placements.find(id.instance);
  if (found == state.placements.end()) return std::nullopt;
  const Placement& instance = found->second;
  const InstanceStatus& status = instance.status;
  const auto record = state.workloads.find(instance.workload);
  const auto node = state.nodes.find(instance.node);
  // `promote` may restart the server, and has a time limit of its own.
  if (instance.port == 0 || instance.wanted != Wanted::Run || instance.lost ||
      status.standing == Standing::Promoting ||
      (status.phase != Phase::Ready && status.excluded == Excluded::No) ||
      record == state.workloads.end() || record->second.unmanaged || node == state.nodes.end() ||
      !is_present(node->second))
    return std::nullopt;
  const WorkloadSpec& spec = spec_of(record->second, instance.revision);
  const BoxedOptional<ServiceSpec>& service = record->second.spec.service;
  const Threshold threshold = service ? service->loss_threshold : Threshold{};
  const bool is_repeated = spec.readiness && is_network_probe(*spec.readiness);
  if ((!is_repeated && !spec.group) || threshold.is_off) return std::nullopt;
  if (id.is_floating &&
      !(spec.floating_address && (spec.exclusive || status.standing == Standing::Active)))
    return std::nullopt;
  ProbeSpec probe = is_repeated ? for_observers(*spec.readiness) : ProbeSpec();
  // A server may count connections that never log in against their source, as MariaDB does.
  if (probe.kind == ProbeKind::Tcp && threshold == Threshold{}) return std::nullopt;
  if (probe.port == 0) probe.port = instance.port;
  const std::string& own = node->second.info.rpc.host;
  probe.host = workloads::served_at(spec, probe.port, own);
  if (is_loopback(probe.host) && !is_loopback(own)) return std::nullopt;
  probe.timeout = kRules.timeout;
  probe.period = std::clamp(is_repeated ? spec.readiness->period : Duration{0}, kRules.period_min,
                            kRules.period_max);
  if (id.is_floating) {
    const std::string& prefix = spec.floating_address->ip;
    probe.host = prefix.substr(0, prefix.find('/'));
    probe.period = kRules.floating_period;
  }
  return ReachTarget{id, std::move(probe)};
}

const std::vector<NodeName>& ReachTargets::observers_of(const NodeName& node) const {
  static const std::vector<NodeName> none;
  const auto found = observed_.find(node);
  return found == observed_.end() ? none : found->second.observers;
}

std::vector<NodeName> ReachTargets::choose_observers(const NodeName& node) const {
  std::vector<NodeName> observers;
  auto next = ring_.upper_bound({place_on_ring(node), node});
  for (std::size_t left = ring_.size(); left != 0 && observers.size() < kRules.observers;
       --left, ++next) {
    if (next == ring_.end()) next = ring_.begin();
    if (next->second != node) observers.push_back(next->second);
  }
  if (observers.size() < kRules.observers_min) observers.clear();
  return observers;
}

void ReachTargets::note_changes(const ClusterState& state, Changes& changes) {
  bool has_ring_changed = false;
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    const NodeName& name = (is != nullptr ? is : was)->first;
    const bool is_on_ring = is != nullptr && is_present(is->second);
    const std::pair entry(place_on_ring(name), name);
    if (is_on_ring ? ring_.insert(entry).second : ring_.erase(entry) != 0) {
      has_ring_changed = true;
    } else if (was == nullptr || is == nullptr || was->second.info.rpc == is->second.info.rpc) {
      return;
    }
    changed_nodes_.insert(name);
  });
  // In the first call every node is new, which covers all instances.
  if (!state_.nodes.empty()) {
    const auto note = [&](const Placement& instance) {
      if (instance.port == 0) return;
      changed_nodes_.insert(instance.node);
      changes.workloads.insert(instance.workload);
    };
    state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
      note((is != nullptr ? is : was)->second);
    });
    state.workloads.changes_since(state_.workloads, [&](const auto* /*was*/, const auto* is) {
      if (is == nullptr || (!is->second.spec.readiness && !is->second.spec.group)) return;
      for (const Placement* instance : placements_of(state, is->first)) note(*instance);
    });
  }
  if (has_ring_changed) {
    for (const auto& [node, observed] : observed_) {
      if (observed.observers != choose_observers(node)) changed_nodes_.insert(node);
    }
  }
  state_.nodes = state.nodes;
  state_.workloads = state.workloads;
  state_.placements = state.placements;
}

void ReachTargets::update(const ClusterState& state, const NodeName& node, Changes& changes) {
  Observed now{choose_observers(node), {}};
  for (const Placement* instance : placements_on(state, node)) {
    for (const bool is_floating : {false, true}) {
      if (auto target = reach_target(state, {instance->instance, is_floating}))
        now.targets.push_back(std::move(*target));
    }
    if (instance->status.excluded != Excluded::No ||
        open_outage(state, instance->workload) != nullptr)
      changes.workloads.insert(instance->workload);
  }
  if (now.targets.empty()) now.observers.clear();
  const Observed before = std::move(observed_[node]);
  for (const NodeName& observer : before.observers) {
    if (std::ranges::count(now.observers, observer) == 0)
      changes.orders.emplace_back(observer, ReachOrders{node});
  }
  for (const NodeName& observer : now.observers) {
    if (now.targets != before.targets || std::ranges::count(before.observers, observer) == 0)
      changes.orders.emplace_back(observer, ReachOrders{node, now.targets});
  }
  if (now.targets.empty()) return void(observed_.erase(node));
  observed_[node] = std::move(now);
}

ReachTargets::Changes ReachTargets::follow(const ClusterState& state) {
  Changes changes;
  if (!registered_.empty()) {
    for (const auto& [node, observed] : observed_) {
      for (const NodeName& observer : observed.observers) {
        if (registered_.contains(observer))
          changes.orders.emplace_back(observer, ReachOrders{node, observed.targets});
      }
    }
    registered_.clear();
  }
  note_changes(state, changes);
  for (std::size_t read = 0; !changed_nodes_.empty() && read < kInstancesReadAtOnce;) {
    const NodeName node = std::move(changed_nodes_.extract(changed_nodes_.begin()).value());
    read += 1 + placements_on(state, node).size();
    update(state, node, changes);
  }
  return changes;
}

}  // namespace muster::failover
