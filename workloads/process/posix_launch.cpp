#include "workloads/process/posix_launch.h"

#include <utility>

#include "workloads/process/posix_control_groups.h"

namespace muster::workloads {

Result<Launched> launch_child(const ControlGroups& here, Launch launch, int stop) {
  ProcessStart& start = launch.start;
  const bool copy = !launch.workload.empty();
  if (!here.members.empty()) start.control_group = here.members + "/" + launch.group;
  if (copy || launch.limits != Limits{}) {
    auto limiting = make_limiting_groups(here, launch.group, launch.limits);
    if (!limiting) return tl::unexpected(limiting.error());
    start.limiting_groups = std::move(*limiting);
  }
  if (!copy) {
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
  // Asked and not assumed: it may not have been let in.
  return Launched{*process, control_groups_of(process->pid, launch.group), {}};
}

Shortcomings shortcomings_of(const ControlGroups& here) {
  const Status secludes = can_seclude();
  return {here.unkept, secludes ? std::nullopt : std::optional(secludes.error())};
}

}  // namespace muster::workloads
