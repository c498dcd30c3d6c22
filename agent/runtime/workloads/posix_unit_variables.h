// How does a transient service get a workload's `env`, which may hold secrets?
//
// A driver (files). systemd shows a unit's Environment= to every user, but of an EnvironmentFile=
// only the name: data_dir/units/UNIT, which root alone reads. It stays as long as the unit does,
// for whoever restarts that. All but variables_file() block.
#pragma once

#include <string>

#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "base/error.h"

namespace muster::agent {

[[nodiscard]] std::string variables_file(const Surroundings& around, const std::string& unit);
// The same; but with a secret of the masters' in it, it lies and ends with the files of its
// instance.
[[nodiscard]] std::string variables_file(const Surroundings& around, const std::string& unit,
                                         const StartProcess& order);

// Those of order.env that its workload has set.
Status write_variables(const std::string& file, const StartProcess& order);
// None there: no error.
Status remove_variables(const std::string& file);
// Of the units that ended while no agent was there.
Status remove_left_variables(const Surroundings& around);

}  // namespace muster::agent
