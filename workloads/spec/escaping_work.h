// Recognizes commands whose work would go on after muster has killed their processes.
//
// Pure. Such work could run beside its successor, so a workload that must not run twice may not
// start it.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/workload.h"

namespace muster::workloads {

// Whether the workload relies on muster to kill processes that may start work outside of their
// control group. In a container they cannot.
[[nodiscard]] inline bool needs_fencing(const WorkloadSpec& spec) {
  return (spec.exclusive || spec.group) && spec.image.empty();
}

// Returns the start of a container or a unit that these arguments ask for, such as "podman run".
// Empty for any other command, also for `podman ps`.
[[nodiscard]] std::string escaping_start(std::span<const std::string_view> arguments);
[[nodiscard]] bool is_shell(std::string_view program);  // a name or a path
// escaping_start() for the first such command in a shell script, or an escaping program that
// replaces the shell with `exec`. Empty for other files.
[[nodiscard]] std::string escaping_start_in_script(std::string_view text);

// What a workload's command runs that escapes, such as "podman"; empty if nothing does. It reads
// no files.
[[nodiscard]] std::string escape_in_command(const std::vector<std::string>& command);

// Completes a finding such as "runs podman" with the reason and the alternatives.
[[nodiscard]] std::string escape_text(const std::string& finding);

}  // namespace muster::workloads
