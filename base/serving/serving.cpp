#include "base/serving/serving.h"

#include <algorithm>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"

namespace muster {

Serving serving_of(const WorkloadSpec& spec, const InstanceStatus& status) {
  if (status.phase != Phase::Ready) return Serving::NotReady;
  if (status.paused) return Serving::Paused;
  return has_active(spec) && status.standing != Standing::Active ? Serving::Standby : Serving::Yes;
}

Serving serving_of(const ClusterState& state, const WorkloadSpec& spec, const Placement& instance) {
  const auto node = state.nodes.find(instance.node);
  if (instance.lost || node == state.nodes.end()) return Serving::Lost;
  if (instance.leased() && node->second.cut_off) return Serving::CutOff;
  if (link_condition(node->second, spec) != nullptr) return Serving::LinkDown;
  return serving_of(spec, instance.status);
}

const Placement* awaiting_handover(const ClusterState& state, const WorkloadSpec& spec) {
  if (!spec.floating_address || !has_active(spec) || state.outages.contains(spec.name))
    return nullptr;
  for (const Placement* one : placements_of(state, spec.name)) {
    if (!one->lost && !one->status.address_conflict.empty() &&
        one->status.standing != Standing::Active)
      return one;
  }
  return nullptr;
}

bool is_wanted(const ClusterState& state, const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  if (!has_instances(spec) || spec.job || record.unmanaged ||
      spec.restart.when == RestartWhen::Never || awaiting_handover(state, spec) != nullptr)
    return false;
  const auto has_succeeded = [](const Placement* placement) {
    return placement->status.phase == Phase::Done && !placement->status.failed;
  };
  if (spec.restart.when != RestartWhen::Always &&
      std::ranges::any_of(placements_of(state, spec.name), has_succeeded))
    return false;
  if (!spec.on_every_node) return record.replicas() != 0;
  return !placements_of(state, spec.name).empty() || state.unplaceable.contains(spec.name);
}

bool has_serving_instance(const ClusterState& state, const WorkloadSpec& spec) {
  return std::ranges::any_of(placements_of(state, spec.name), [&](const Placement* one) {
    return serving_of(state, spec, *one) == Serving::Yes;
  });
}

const Outage* last_outage(const ClusterState& state, std::string_view workload) {
  const auto log = state.outages.find(workload);
  return log == state.outages.end() || log->second.outages.empty() ? nullptr
                                                                   : &log->second.outages.back();
}

const Outage* open_outage(const ClusterState& state, std::string_view workload) {
  const Outage* last = last_outage(state, workload);
  return last != nullptr && last->is_open() ? last : nullptr;
}

bool is_down(const ClusterState& state, const WorkloadRecord& record) {
  return (open_outage(state, record.spec.name) != nullptr ||
          !has_serving_instance(state, record.spec)) &&
         is_wanted(state, record);
}

UptimeHistory history_of(const ClusterState& state, const WorkloadRecord& record, WallTime now) {
  if (record.spec.job || record.spec.restart.when == RestartWhen::Never) return {};
  const auto log = state.outages.find(record.spec.name);
  return log != state.outages.end() ? log->second.history(now) : UptimeHistory{};
}

}  // namespace muster
