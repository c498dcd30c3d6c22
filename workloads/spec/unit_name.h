// Validates systemd unit names, and derives the unit of an instance with `driver: systemd`.
//
// Pure functions. Only service units are supported, because other units have no usable health
// state.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/model/workload.h"

namespace muster::workloads {

// Follows systemd.unit(5): "postgresql.service", "web@blue.service", "web@.service".
[[nodiscard]] bool valid_service(std::string_view unit);

// "nginx" means "nginx.service", as for systemctl. A name with any unit suffix stays unchanged.
[[nodiscard]] std::string with_service_suffix(std::string unit);

// Such as "web@.service". Each instance gets its own unit from the template, so a node may run
// several.
[[nodiscard]] bool is_template(std::string_view unit);

// The unit of `instance`: spec.unit itself, the template filled in with the instance's number, or
// for a command "muster-CLUSTER-WORKLOAD-INSTANCE.service".
[[nodiscard]] std::string unit_of(const WorkloadSpec& spec, std::string_view cluster,
                                  InstanceId instance);

}  // namespace muster::workloads
