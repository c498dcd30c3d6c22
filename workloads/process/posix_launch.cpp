#include "workloads/process/posix_launch.h"

#include <utility>

#include "workloads/process/posix_control_groups.h"

namespace muster::workloads {

Result<Launched> launch_child(const ControlGroups& here, Launch launch, int stop) {
  ProcessStart& start = launch.start;
  const bool is_instance = !launch.workload.empty();
  if (!here.members.empty()) start.control_group = here.members + "/" + launch.group;
  if (is_instance || launch.limits != Limits{}) {
    auto limiting = make_limiting_groups(here, launch.group, launch.limits);
    if (!limiting) return tl::unexpected(limiting.error());
    start.limiting_groups = std::move(*limiting);
  }
  if (!is_instance) {
    Result<CommandEnd> end =
        run_command(std::move(start), launch.timeout, stop, launch.marks, launch.kind);
    if (!end) return tl::unexpected(end.error());
    return Launched{{}, {}, std::move(*end)};
  }
  const Result<Process> process = start_process(start);
  if (!process) {
    for (const std::string& directory : here.directories()) {
      remove_control_group(directory + "/" + launch.group);
    }
    return tl::unexpected(process.error());
  }
  // Read the actual groups, because the process may have failed to enter them.
  return Launched{*process, control_groups_of(process->pid, launch.group), {}};
}

Shortcomings shortcomings_of(const ControlGroups& here) {
  const Status isolates = can_isolate_mounts();
  return {here.unenforced, isolates ? std::nullopt : std::optional(isolates.error())};
}

}  // namespace muster::workloads
