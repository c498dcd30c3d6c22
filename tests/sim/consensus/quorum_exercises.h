// Liveness tests of the consensus engine: what the masters must achieve when there are no other
// faults.
//
// Each test runs at the end of a run, on a converged cluster without faults. It describes the
// violation, or returns an empty string.
#pragma once

#include <optional>
#include <string>

#include "base/rng.h"
#include "quorum.h"

namespace muster::sim {

// Any voter takes over the leadership on request, even while clients write.
[[nodiscard]] std::string hand_over(Quorum& quorum, Rng& rng);

// A master is promoted to voter, and the leader dies before that master learns of it. The master
// must still vote for candidates that know of the promotion, even if no election can succeed
// without its vote.
[[nodiscard]] std::string promote_unnotified(Quorum& quorum, Rng& rng);

// When the leader's process exits, another master soon leads, and no master deposes it.
[[nodiscard]] std::string succeed(Quorum& quorum);

// A master is removed, and the leader dies before that master learns of it. The removed master must
// not depose any later leader.
[[nodiscard]] std::string remove_unnotified(Quorum& quorum, Rng& rng);

// An earlier state of a master's disk.
struct OldDisk {
  HostId host = 0;
  raft::Stored disk;
};
// A master whose disk is reset to `old` detects that, and the other masters continue.
[[nodiscard]] std::string set_back(Quorum& quorum, const OldDisk& old);

}  // namespace muster::sim
