// Which unit of systemd is an instance whose driver is systemd?
//
// Pure functions. Only services: of other units nobody can say whether they are well.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/model/workload.h"

namespace muster::workloads {

// As systemd.unit(5) has it: "postgresql.service", "web@blue.service", "web@.service".
[[nodiscard]] bool valid_service(std::string_view unit);

// "nginx" means "nginx.service", as for systemctl. A name of any unit type stays as it is.
[[nodiscard]] std::string with_service_suffix(std::string unit);

// "web@.service": every instance is an instance of its own, so a node may run several.
[[nodiscard]] bool is_template(std::string_view unit);

// Of the instance `instance`: the unit itself, the template's instance of that number, or for a
// command "muster-CLUSTER-WORKLOAD-INSTANCE.service".
[[nodiscard]] std::string unit_of(const WorkloadSpec& spec, std::string_view cluster,
                                  InstanceId instance);

}  // namespace muster::workloads
