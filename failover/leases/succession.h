// Chooses the active instance of a group, or of a workload with a floating IP.
//
// A pure function. It only makes the choice. failover/leases/lease_table.h makes the chosen
// instance wait until the previous one has been demoted or has exited.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/model/brakes.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/instance_index.h"

namespace muster::failover {

struct Succession {
  std::optional<Activate> activate{};  // empty if nothing changes
  std::string wait{};                  // a message on why no instance is active; empty if one is
  WallTime again{};                    // as in Plan::again
};

// While no instance is active, the choice waits for a better candidate that is still starting,
// until this long after that candidate was placed. Otherwise a race would decide the first active
// instance. The choice waits for the instance on the preferred node for as long as it is starting.
inline constexpr std::chrono::seconds kFirstInLineFor{10};
// After the active instance's files have changed, a handover waits this long, so that the standbys
// can report the change of their own files.
inline constexpr std::chrono::milliseconds kOthersChangeWithin{500};

// A candidate is a ready standby. The active instance stays active while it is ready, or while
// there is no candidate. It hands over gracefully (Activate::forced is false):
// - when its node is being vacated,
// - when it has an earlier revision than a candidate,
// - before it restarts for new files,
// - for group.failback, unless the flap budget is spent.
// It does not hand over to a standby whose promotion has failed, nor after its onRelease has
// failed (see callback_of()), unless its node is leaving. No
// group member is chosen while there is an earlier holder that nothing would fence.
//
// Candidates are ranked by the fewest failed promotions, then a node that is not being vacated,
// then a healthy node, then the wanted revision, then the preferred node, then the greatest age.
// `instances` has all instances of the workload. Pre: has_active(record.spec).
[[nodiscard]] Succession succession(const ClusterState& state, const WorkloadRecord& record,
                                    const Placements& instances, WallTime at,
                                    const Brakes& brakes = {});

}  // namespace muster::failover
