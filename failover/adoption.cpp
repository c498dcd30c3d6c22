#include "failover/adoption.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/model/instance_index.h"
#include "base/wire/spec_size.h"
#include "failover/placement/feasibility.h"
#include "failover/state/revisions.h"
#include "workloads/spec/failover_validation.h"
#include "workloads/spec/service_validation.h"

namespace muster::failover {
namespace {

const InstanceStatus* status_of(const rpc::Register& registration, InstanceId instance) {
  const auto found = std::ranges::find(registration.instances, instance, &InstanceStatus::instance);
  return found == registration.instances.end() ? nullptr : &*found;
}

// The agent combines the digests of the spec and of the versions of its files.
bool runs_spec(const rpc::RunningInstance& running, WorkloadSpec spec, const Pins& pins) {
  if (spec.auto_port) spec.port = running.port;
  for (NamedPort& one : spec.named_ports) {
    const NamedPort* given = find_port(running.ports, one.name);
    if (one.port == 0 && given != nullptr) one.port = given->port;
  }
  return (digest_of(spec) ^ digest_of(pins)) == running.spec_digest;
}

// A holder is adopted only while no other instance has had the lease since the restore.
bool is_adoptable(const ClusterState& state, const WorkloadRecord& record, const NodeRecord& node,
                  const rpc::RunningInstance& running, const InstanceStatus& status) {
  const WorkloadSpec& spec = record.spec;
  if (status.phase == Phase::Done || status.phase == Phase::Stopping ||
      status.phase == Phase::Stopped || spec.restart.when == RestartWhen::Never || spec.job ||
      !node.info.takes_workloads || why_displaced(node, spec) ||
      running.ports.size() > workloads::kNamedPortsMax || running.exclusive != spec.exclusive ||
      running.lease < Duration{0} || running.lease > workloads::kLeaseMax ||
      (running.lease == Duration{0}) != (lease_of(spec) == Duration{0}))
    return false;
  if (!spec.exclusive) return record.holder_unknown || status.standing == Standing::Standby;
  return record.holder_unknown &&
         std::ranges::none_of(placements_of(state, spec.name), [&](const Placement* one) {
           return one->instance > running.instance && one->instance < state.unrecorded_below;
         });
}

// Whether `old` is in the snapshot, and has been replaced since.
bool is_outdated(const ClusterState& state, const Placement& old, const rpc::Register& registration,
                 const rpc::RunningInstance& running, const InstanceStatus& status) {
  if (old.instance >= state.unrecorded_from || old.wanted == Wanted::Stop) return false;
  if (old.node == registration.info.name) return status_of(registration, old.instance) == nullptr;
  return old.lease == Duration{0} && old.index && old.index == running.index &&
         status.phase == Phase::Ready;
}

PlaceInstance adopt(const rpc::RunningInstance& running, std::uint64_t revision, NodeName node,
                    const std::string& why) {
  return {.workload = running.workload,
          .revision = revision,
          .node = std::move(node),
          .reason = "adopted: " + why,
          .port = running.port,
          .ports = running.ports,
          .index = running.index,
          .adopted = running.instance,
          .lease = running.lease,
          .cause = Cause::Surplus};
}

}  // namespace

Adoptions adoptions(const ClusterState& state, const rpc::Register& registration) {
  Adoptions out;
  const auto node = state.nodes.find(registration.info.name);
  if (node == state.nodes.end()) return out;
  std::set<std::string> paused;
  for (const rpc::RunningInstance& running : registration.running) {
    if (!is_unrecorded(state, running.instance)) continue;
    const auto found = state.workloads.find(running.workload);
    const InstanceStatus* status = status_of(registration, running.instance);
    if (found == state.workloads.end() || status == nullptr ||
        !is_adoptable(state, found->second, node->second, running, *status))
      continue;
    const WorkloadRecord& record = found->second;
    const std::optional<Revision> stable = stable_of(state, record);
    const bool is_current = runs_spec(running, record.spec, record.pins);
    const bool is_known = is_current || (stable && runs_spec(running, stable->spec, stable->pins));
    // Once an operator has changed the workload, an unknown spec is an older one.
    const bool is_paused = stable && record.roll.pause == Pause::Asked;
    if (!is_known && (is_paused ? stable->at : record.applied_at) > state.restored_at) continue;
    out.commands.emplace_back(
        adopt(running, stable && !is_current ? stable->number : record.revision, node->first,
              std::string("it was started after the restored snapshot was taken") +
                  (is_known ? "" : ", with a spec or files that the snapshot does not have")));
    for (const Placement* old : placements_of(state, running.workload)) {
      if (is_outdated(state, *old, registration, running, *status))
        out.commands.emplace_back(
            StopInstance{old->instance, "it was replaced before the restore", Cause::Surplus});
    }
    if (is_known || !paused.insert(running.workload).second) continue;
    if (!stable) out.pauses.emplace_back(RestartWorkload{running.workload});
    out.pauses.emplace_back(SteerRollout{running.workload, RolloutOrder::Pause, 0,
                                         "its instances have a newer spec or newer files than the "
                                         "restored ones: apply those again"});
  }
  return out;
}

std::vector<CommandBody> adoptions_after_reboot(const ClusterState& state,
                                                const rpc::Register& registration,
                                                WallTime left_at) {
  std::vector<CommandBody> commands;
  const auto node = state.nodes.find(registration.info.name);
  if (node == state.nodes.end() || why_closed(node->second)) return commands;
  std::map<std::string, std::uint32_t> adopted;
  for (const rpc::RunningInstance& running : registration.running) {
    const auto found = state.workloads.find(running.workload);
    const InstanceStatus* status = status_of(registration, running.instance);
    if (found == state.workloads.end() || status == nullptr || running.lease != Duration{0} ||
        running.instance >= state.next_instance || state.placements.contains(running.instance))
      continue;
    const WorkloadRecord& record = found->second;
    const Placements others = placements_of(state, running.workload);
    const bool is_lacking =
        record.spec.on_every_node
            ? std::ranges::count(others, node->first, &Placement::node) == 0
            : others.size() + adopted[running.workload] < record.replicas() &&
                  std::ranges::count(others, running.index, &Placement::index) == 0;
    if (!is_lacking || record.applied_at > left_at || record.roll.open() ||
        why_unsuited(node->second, record.spec) ||
        !is_adoptable(state, record, node->second, running, *status) ||
        !runs_spec(running, record.spec, record.pins))
      continue;
    ++adopted[running.workload];
    commands.emplace_back(
        adopt(running, record.revision, node->first, "its node started it without a coordinator"));
  }
  return commands;
}

}  // namespace muster::failover
