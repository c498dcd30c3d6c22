// Passes a workload's `env`, which may hold secrets, to a transient service through a file.
//
// A driver (files). systemd shows a unit's Environment= to every user, but only the name of an
// EnvironmentFile=. The file is data_dir/units/UNIT, which only root can read. It exists as long as
// the unit does, so that the unit can be restarted. All functions except variables_file() block.
#pragma once

#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/error.h"

namespace muster::agent {

[[nodiscard]] std::string variables_file(const WorkloadContext& context, const std::string& unit);
// As above, but a file with a secret from the masters is stored and removed with the instance's
// files.
[[nodiscard]] std::string variables_file(const WorkloadContext& context, const std::string& unit,
                                         const StartProcess& order);

// Writes the variables of order.env that the workload itself sets.
Status write_variables(const std::string& file, const StartProcess& order);
// A missing file is not an error.
Status remove_variables(const std::string& file);
// Removes the files of units that stopped while no agent was running.
Status remove_left_variables(const WorkloadContext& context);

}  // namespace muster::agent
