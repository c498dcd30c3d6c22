// Which instance of a group, or of a workload with an address, shall be the active one?
//
// A pure function. It only says whose turn it is: failover/leases/lease_table.h has that one wait
// until the one before has been demoted or has ended.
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
  std::optional<Activate> activate{};  // nothing: it stays as it is
  std::string wait{};                  // why no instance is active, for people; empty: one is
  WallTime again{};                    // as Plan::again
};

// While none is active, a better candidate is waited for so long after it was placed: the first
// active one is then not whichever wins a race. The preferred one for as long as it starts.
inline constexpr std::chrono::seconds kFirstInLineFor{10};
// After the files of the active one have changed, standbys have said so of theirs by then.
inline constexpr std::chrono::milliseconds kOthersChangeWithin{500};

// The active one stays while it is ready, and else as long as there is no candidate: a ready
// standby. It gives way in order (Activate::forced is false) when its node is vacated, when it is
// of an earlier revision than a candidate, before it restarts for files, and for group.failback
// unless the flap budget is spent; but to no standby whose promotion has failed, unless its node
// leaves. No member of a group is chosen beside a holder that nothing would fence.
// The best candidate has failed the fewest promotions; then is of the wanted revision; is the
// preferred one; is the oldest. `copies`: all of the workload. Pre: has_active(record.spec).
[[nodiscard]] Succession succession(const ClusterState& state, const WorkloadRecord& record,
                                    const Placements& copies, WallTime at,
                                    const Brakes& brakes = {});

}  // namespace muster::failover
