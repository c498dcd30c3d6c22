#include "availability_checker.h"

#include <algorithm>

#include "base/model/instance_index.h"
#include "base/policy/data_location.h"
#include "failover/leases/promisers.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {
namespace {

constexpr InstanceId kInstancesMax = 400;  // several times as many as the operator causes in a run

bool fires(const ClusterState& state, std::string_view label, std::string_view value) {
  return std::ranges::any_of(state.alerts, [&](const auto& one) {
    return !one.second.over && text_in(one.second.labels, label) == value;
  });
}

// Returns a working spec with which the workload's instances can be started, or nothing if there is
// none.
std::optional<WorkloadSpec> working_spec(const ClusterState& state, const WorkloadRecord& record) {
  const std::optional<Revision> stable = failover::stable_of(state, record);
  const bool paused = record.roll.pause != Pause::No;
  // An exclusive workload has one revision at a time: a paused rollout keeps the new one.
  if (stable && stable->spec.command.front() == kGood && !(record.spec.exclusive && paused))
    return stable->spec;
  return record.spec.command.front() == kGood ? std::optional(record.spec) : std::nullopt;
}

// An instance with data waits for its drained node: that comes back, and no other has the data.
std::size_t drained_homes(const ClusterState& state, const WorkloadRecord& record,
                          bool or_rebooted = false) {
  std::map<std::uint32_t, NodeName> homes;
  for (const IndexHome& home : record.homes) homes[home.index] = home.node;
  return static_cast<std::size_t>(std::ranges::count_if(homes, [&](const auto& home) {
    const auto node = state.nodes.find(home.second);
    return node != state.nodes.end() && (node->second.maintenance == Maintenance::Draining ||
                                         (or_rebooted && node->second.state == NodeState::Left));
  }));
}

}  // namespace

bool needs_operator(const ClusterState& state, const WorkloadSpec& spec) {
  const Placements placements = placements_of(state, spec.name);
  return std::ranges::any_of(placements, [&](const Placement* holder) {
    return spec.group && failover::may_stay_active(*holder) &&
           std::ranges::all_of(placements, [&](const Placement* one) {
             return one->lost || failover::fence_of(state, *holder, *one, placements).kind ==
                                     failover::HolderFence::Kind::None;
           });
  });
}

std::size_t AvailabilityChecker::serving(const WorkloadRecord& record) const {
  const WorkloadSpec& spec = record.spec;
  const std::vector<NodeName> holders =
      spec.floating_address ? world_.holders_of(spec.floating_address->ip) : world_.names();
  std::size_t count = 0;
  for (const NodeName& node : holders) {
    if (spec.floating_address && !world_.has_link(node)) continue;
    for (const auto& [pid, process] : world_.processes_on(node)) {
      count += process.workload == spec.name && process.paused_since == kNever &&
               !process.never_ready && (!spec.group || process.promoted);
    }
  }
  return count;
}

std::size_t AvailabilityChecker::required(const ClusterState& state,
                                          const WorkloadRecord& record) const {
  const std::optional<WorkloadSpec> spec = working_spec(state, record);
  if (!spec || (!spec->after.empty() && !have_run_.contains(spec->command))) return 0;
  const auto nodes =
      static_cast<std::size_t>(std::ranges::count_if(state.nodes, [&](const auto& one) {
        return !sick_.contains(one.first) && one.second.maintenance == Maintenance::None &&
               !failover::why_unsuited(one.second, *spec) && one.second.info.takes_workloads;
      }));
  const bool one_per_node = spec->port != 0 || spec->on_every_node || spec->group;
  std::size_t wanted = spec->on_every_node ? nodes : record.replicas();
  wanted = one_per_node ? std::min(wanted, nodes) : nodes == 0 ? 0 : wanted;
  const std::size_t all = record.replicas();
  // An instance with local data also waits for a sick node.
  const bool is_local = class_of(record.spec) == WorkloadClass::Local;
  const auto is_sick = [&](const IndexHome& home) { return is_local && sick_.contains(home.node); };
  const std::size_t away =
      drained_homes(state, record) +
      static_cast<std::size_t>(std::ranges::count_if(present_homes(state, record), is_sick));
  if (is_replaced_at_home(record)) wanted = std::min(wanted, all - std::min(all, away));
  // A rollout that has no room beside the old instances stops one of them first.
  if ((one_per_node || is_local) && record.roll.open() && wanted != 0) --wanted;
  return spec->floating_address ? std::min<std::size_t>(wanted, 1) : wanted;
}

// Whether the instance is not ready, and only an operator may replace it.
bool AvailabilityChecker::must_stay(const WorkloadRecord& record, const Placement& one) const {
  if (one.lost || one.status.phase == Phase::Ready) return false;
  const WorkloadSpec& spec = record.spec;
  // A move would leave data behind, or stop an exclusive program that may only be busy.
  const bool is_single = record.replicas() == 1 && spec.restart.elsewhere != true;
  if (sick_.contains(one.node) && (keeps_data(spec) || (is_single && one.was_ready))) return true;
  // A paused rollout changes nothing, so a member that it has already replaced stays as it is.
  return record.roll.pause != Pause::No && is_replaced_at_home(record) &&
         one.revision != record.roll.stable;
}

bool AvailabilityChecker::is_held_with_alert(const ClusterState& state,
                                             const WorkloadRecord& record,
                                             std::size_t missing) const {
  if (state.brake) return fires(state, "alertname", "BrakeEngaged");
  const bool flaps = record.setbacks.size() >= Brakes().flaps;
  const auto is_held = [&](const Placement* one) { return must_stay(record, *one); };
  const Placements all = placements_of(state, record.spec.name);
  const auto held = static_cast<std::size_t>(std::ranges::count_if(all, is_held));
  // One instance is enough for a floating IP, so a held instance does not excuse the others.
  const bool has_successor =
      record.spec.floating_address && std::ranges::any_of(all, [&](const Placement* one) {
        return failover::is_ready(*one) && !sick_.contains(one->node);
      });
  return (flaps || (held >= missing && !has_successor) || needs_operator(state, record.spec)) &&
         fires(state, "workload", record.spec.name);
}

void AvailabilityChecker::report_violation(const char* rule, const ClusterState& state,
                                           const WorkloadRecord& record, const std::string& what) {
  const std::string& name = record.spec.name;
  std::string text = name + " " + what + "; revision " + std::to_string(record.revision) + " (" +
                     record.spec.command.front() + ") is " +
                     std::string(to_text(state_of(record.roll)));
  const auto waits = world_.view(world_.coordinator())->master->waits;
  if (waits && waits->contains(name)) text += "; " + waits->at(name);
  for (const Placement* placement : placements_of(state, name)) {
    text += "; " + failover::instance_status_text(*placement) + " (revision " +
            std::to_string(placement->revision) + (placement->lost ? ", lost" : "") +
            (placement->active ? ", active)" : ")");
  }
  for (const auto& [node, entry] : state.nodes) {
    if (sick_.contains(node)) text += "; " + node + " is sick";
    if (entry.maintenance != Maintenance::None)
      text += "; " + node + " is " + std::string(to_text(entry.maintenance));
  }
  world_.report({world_.now(), rule, std::move(text), {world_.coordinator()}});
}

void AvailabilityChecker::observe(bool calm) {
  satisfied_ = false;
  const NodeName leader = world_.coordinator();
  if (leader.empty()) return;
  const ClusterState& state = world_.node(leader).master()->state();
  const Instant now = world_.now();
  satisfied_ = calm;
  if (state.next_instance > kInstancesMax) {
    world_.report({now,
                   "no instance is replaced forever",
                   "there were " + std::to_string(state.next_instance),
                   {leader}});
  }
  for (const auto& [name, record] : state.workloads) {
    for (const Placement* placement : placements_of(state, name)) {
      if (placement->status.phase == Phase::Ready)
        have_run_.insert(failover::spec_of(record, placement->revision).command);
    }
    if (!calm || record.spec.job || record.unmanaged) continue;
    Watched& watched = watched_[name];
    const std::size_t actual = serving(record);
    const std::size_t least = required(state, record);
    const bool is_short = actual < least && !is_held_with_alert(state, record, least - actual);
    const std::size_t planned =
        class_of(record.spec) == WorkloadClass::Local ? drained_homes(state, record, true) : 0;
    const bool wanted = record.spec.on_every_node ? least != 0 : record.replicas() > planned;
    const bool silent = actual == 0 && wanted && !fires(state, "workload", name);
    watched.short_since = is_short ? std::min(watched.short_since, now) : kNever;
    watched.down_since = actual == 0 && wanted ? std::min(watched.down_since, now) : kNever;
    if (is_short && now - watched.short_since > kReadyWithin) {
      report_violation(
          "what a healthy node can run is ready in time", state, record,
          "has " + std::to_string(actual) + " of " + std::to_string(least) + " instances");
    }
    if (silent && now - watched.down_since > kAlertedWithin)
      report_violation("a workload that is down has an alert", state, record, "is down");
    satisfied_ = satisfied_ && !is_short && !silent;
  }
}

}  // namespace muster::sim
