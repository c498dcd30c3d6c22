// Decides whether an instance serves clients, and whether a workload is down.
//
// Pure functions. The planner, the outage record, alerts, problems and the status page all use
// them, so they agree.
#pragma once

#include <string_view>

#include "base/model/cluster_state.h"

namespace muster {

// Whether an instance serves clients, or why it does not. Of several reasons, the last one counts.
enum class Serving {
  Yes,
  Standby,   // it is ready, but another instance is the active one
  Paused,    // its lease has run out
  NotReady,  // any phase but Phase::Ready
  LinkDown,  // its node has no link for the floating IP
  CutOff,    // it needs a lease, and its node is cut off from the coordinator
  Lost,      // its node has failed or left
};
// What the instance's own agent knows.
[[nodiscard]] Serving serving_of(const WorkloadSpec& spec, const InstanceStatus& status);
// What the masters know.
[[nodiscard]] Serving serving_of(const ClusterState& state, const WorkloadSpec& spec,
                                 const Placement& instance);
// Whether the instance serves, or would if it were made the active one.
[[nodiscard]] inline bool can_serve(Serving serving) { return serving <= Serving::Standby; }
// Whether the instance's node is the reason, whatever its agent reports.
[[nodiscard]] inline bool is_due_to_node(Serving serving) { return serving >= Serving::LinkDown; }

// The instance that waits to be the first holder of a floating IP on which another host serves;
// null if there is none, or if the workload has served before.
[[nodiscard]] const Placement* awaiting_handover(const ClusterState& state,
                                                 const WorkloadSpec& spec);

// Whether the workload should have running instances at all times.
[[nodiscard]] bool is_wanted(const ClusterState& state, const WorkloadRecord& record);
[[nodiscard]] bool has_serving_instance(const ClusterState& state, const WorkloadSpec& spec);
// The workload's newest outage, open or not; null if it has had none.
[[nodiscard]] const Outage* last_outage(const ClusterState& state, std::string_view workload);
[[nodiscard]] const Outage* open_outage(const ClusterState& state, std::string_view workload);
// Whether the workload is wanted and fails its clients: it has an open outage, or has yet to start.
[[nodiscard]] bool is_down(const ClusterState& state, const WorkloadRecord& record);
[[nodiscard]] UptimeHistory history_of(const ClusterState& state, const WorkloadRecord& record,
                                       WallTime now);

}  // namespace muster
