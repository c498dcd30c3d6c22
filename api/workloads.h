// How does the JSON API show workloads and their copies?
//
// Pure functions.
#pragma once

#include <cstddef>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"
#include "base/model/instance_index.h"
#include "base/model/workload.h"

namespace muster::agent {

// /v1/workloads: every workload, also one that was stopped while copies of it are still there.
[[nodiscard]] ApiResponse workload_list(const ViewRead& read);
// /v1/workloads/NAME: one, with its whole spec; 404 when there is none.
[[nodiscard]] ApiResponse one_workload(const ViewRead& read);
// /v1/why/workload/NAME: how it is, and everything that led there, oldest first, as far as the
// events go back; 404 when neither it nor an event of it is there. /v1/why/instance/N: likewise of
// one copy.
[[nodiscard]] ApiResponse why_workload(const ViewRead& read);
[[nodiscard]] ApiResponse why_instance(const ViewRead& read);
// One of /v1/workloads without its "instances", and one of those.
[[nodiscard]] nlohmann::json workload_summary(const MasterView& master, const std::string& name,
                                              const Placements& placed);
[[nodiscard]] nlohmann::json instance_json(const Placement& placement, const ClusterState& state);
// What one_workload() has as "spec", as JSON text: two that are the same run the same.
[[nodiscard]] std::string spec_text(const WorkloadSpec& spec);
// Workloads of which as many copies are ready as are wanted.
[[nodiscard]] std::size_t workloads_ready(const ClusterState& state);

}  // namespace muster::agent
