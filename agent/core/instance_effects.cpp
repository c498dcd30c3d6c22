#include "agent/core/instance_effects.h"

namespace muster::agent {

bool is_check(const WorkloadSpec& spec, health::ProbeRole role) {
  return role == health::ProbeRole::Readiness && spec.group &&
         (!spec.group->check.empty() ||
          (spec.readiness && spec.readiness->kind == ProbeKind::Exec));
}

std::string_view to_text(Hook hook) {
  switch (hook) {
    case Hook::PostStart: return "postStart";
    case Hook::PreStop: return "preStop";
    case Hook::Promote: return "promote";
    case Hook::Demote:
    case Hook::FinalDemote:
    case Hook::LateDemote: return "demote";
    case Hook::Acquire: return "onAcquire";
    case Hook::Release:
    case Hook::LateRelease: return "onRelease";
  }
  return "";
}

const std::vector<std::string>& command_of(const WorkloadSpec& spec, Hook hook) {
  static const std::vector<std::string> none;
  if (hook == Hook::PostStart) return spec.post_start;
  if (hook == Hook::PreStop) return spec.pre_stop;
  if (hook == Hook::Acquire) return spec.on_acquire;
  if (hook == Hook::Release || hook == Hook::LateRelease) return spec.on_release;
  if (!spec.group) return none;
  return hook == Hook::Promote ? spec.group->promote : spec.group->demote;
}

bool runs_in_container(const WorkloadSpec& spec, Hook hook) {
  // Address hooks concern the node's network, and may run while there is no container.
  if (spec.driver != "podman" || hook == Hook::Acquire || hook == Hook::Release ||
      hook == Hook::LateRelease)
    return false;
  const auto needs_the_node = [](std::string_view program) {
    return program == "mount" || program == "umount" || program == "nsenter";
  };
  return hook == Hook::PostStart || hook == Hook::PreStop ||
         program_in(command_of(spec, hook), needs_the_node).empty();
}

configuration::Variables variables_of(const InstanceContext& context,
                                      const rpc::Assignment& assignment) {
  return configuration::variables_of(
      assignment.spec, {context.node, context.address, assignment.instance, assignment.index,
                        context.files_dir + "/" + std::to_string(assignment.instance)});
}

}  // namespace muster::agent
