// Which versions of files and secrets does a workload get, and which copies can go on with them?
//
// Pure functions of the replicated state.
#pragma once

#include <string>

#include "base/cluster_state.h"
#include "base/error.h"

namespace muster::failover {

// The newest of all that `spec` names, with the secrets that its templates name.
[[nodiscard]] Pins pins_of(const ClusterState& state, const WorkloadSpec& spec);

// `spec` cannot have this file as a template. InvalidArgument: it is none. Conflict: its copies
// would restart each other for ever.
[[nodiscard]] Status check_template(const WorkloadSpec& spec, const std::string& set_and_file,
                                    const TemplateNames& names);

enum class Fit {
  AtOnce,   // nothing changes for its process, or none has begun
  InTurn,   // its process stays, and its files change when its turn has come
  Replaced  // as for a changed spec
};
// What becomes of a copy that runs `spec` when that has these pins.
[[nodiscard]] Fit fit_of(const Placement& copy, const WorkloadSpec& spec, const Pins& pins);

}  // namespace muster::failover
