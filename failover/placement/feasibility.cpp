#include "failover/placement/feasibility.h"

#include <algorithm>
#include <string_view>

#include "workloads/spec/node_limits.h"
#include "workloads/spec/workload_check.h"

namespace muster::failover {
namespace {

// An approximation: only the node knows which UID a user name has.
bool runs_as_root(const WorkloadSpec& spec) {
  const bool runs_program = (spec.readiness && spec.readiness->kind == ProbeKind::Exec) ||
                            !spec.on_acquire.empty() || !spec.on_release.empty();
  if (spec.driver == kNoDriver && !runs_program) return false;
  if (spec.driver == "systemd") return !spec.dynamic_user;
  return spec.user.empty() || spec.user == "root" || workloads::user_number(spec.user) == 0U;
}

// Returns what the node lacks for the workload's driver.
std::optional<std::string> cannot_run(const NodeInfo& node, const WorkloadSpec& spec) {
  const std::vector<std::string>& drivers = node.drivers;
  if (spec.driver != "process" && spec.driver != kNoDriver &&
      std::find(drivers.begin(), drivers.end(), spec.driver) == drivers.end()) {
    return "it does not have the driver " + spec.driver +
           (spec.driver == "podman" ? ": install podman, and enable and start podman.socket" : "");
  }
  for (const char* const limit : workloads::kLimitNames) {
    // systemd and podman enforce the limits of their instances themselves.
    if (spec.driver != "process" || !workloads::sets_limit(spec.limits, limit)) continue;
    const std::optional<std::string> why = workloads::why_unenforced(node, limit);
    if (why) return "it cannot keep limits." + std::string(limit) + ": " + *why;
  }
  return std::nullopt;
}

std::optional<std::string> why_forbidden(const NodeRecord& node, const WorkloadSpec& spec,
                                         TaintEffect least) {
  if (const Constraint* unmet = unmet_constraint(node.info, spec)) {
    return "constraint " + to_text(*unmet) + " is not met: it is \"" +
           std::string(
               label_value(node.info.name, node.info.zone, node.info.labels, unmet->label)) +
           "\"";
  }
  for (const Taint& taint : node.marks.taints) {
    const auto covers = [&](const Toleration& one) { return one.covers(taint); };
    if (taint.effect >= least &&
        std::none_of(spec.tolerations.begin(), spec.tolerations.end(), covers))
      return "its taint " + to_text(taint) + " is not tolerated";
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> why_closed(const NodeRecord& node) {
  if (node.state != NodeState::Alive) return "it is " + std::string(to_text(node.state));
  if (node.leaves()) return "it is leaving";
  if (node.maintenance != Maintenance::None) {
    return "it is " + std::string(to_text(node.maintenance));
  }
  if (!node.info.takes_workloads) return "it takes no workloads";
  if (node.cut_off) return "its agent is not registered with the coordinator";
  return std::nullopt;
}

bool meets(const NodeInfo& node, const Constraint& constraint) {
  return muster::meets(node.name, node.zone, node.labels, constraint);
}

const Constraint* unmet_constraint(const NodeInfo& node, const WorkloadSpec& spec) {
  for (const Constraint& one : spec.constraints) {
    if (!meets(node, one)) return &one;
  }
  return nullptr;
}

const std::string* missing_volume(const NodeInfo& node, const WorkloadSpec& spec) {
  for (const std::string& name : spec.host_volumes) {
    if (!node.volumes.contains(name)) return &name;
  }
  return nullptr;
}

std::optional<std::string> why_displaced(const NodeRecord& node, const WorkloadSpec& spec) {
  return why_forbidden(node, spec, TaintEffect::NoExecute);
}

std::optional<std::string> why_unsuited(const NodeRecord& record, const WorkloadSpec& spec) {
  const NodeInfo& node = record.info;
  if (!node.takes_root_workloads && runs_as_root(spec)) {
    return spec.driver == "systemd"
               ? "it takes no units that may run as root, only commands with dynamicUser"
               : "it takes no workloads that run as root: set user";
  }
  if (node.has_router && spec.service && has_fixed_port(spec, spec.service->listen)) {
    return "its load balancer needs port " + std::to_string(spec.service->listen) +
           " for service.listen: choose another port there, or port: auto";
  }
  if (auto why = cannot_run(node, spec)) return why;
  if (auto why = why_forbidden(record, spec, TaintEffect::NoSchedule)) return why;
  if (const std::string* volume = missing_volume(node, spec)) {
    return "it does not have the volume " + *volume;
  }
  return std::nullopt;
}

bool ever_fits(const NodeRecord& node, const WorkloadSpec& spec) {
  return node.state == NodeState::Alive && node.info.takes_workloads && !why_unsuited(node, spec);
}

}  // namespace muster::failover
