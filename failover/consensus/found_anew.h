// How does a cluster begin again from what is left of its state?
//
// A core of pure functions, for when its masters are gone: from a snapshot, or from the log of a
// master that survived. What was done since then is lost, so that nothing that was given out since
// may be given out again: numbers go on well ahead.
#pragma once

#include <string>

#include "base/error.h"
#include "base/ids.h"
#include "base/model/cluster_state.h"
#include "base/model/raft_types.h"
#include "base/time.h"
#include "base/wire/codec.h"
#include "failover/consensus/snapshot_file.h"

namespace muster::failover {

// Where one of the cluster's numbers goes on. `last` may be older than what an earlier beginning
// gave out: a snapshot can be restored twice. So the clock counts too, at `a_second`, which is more
// than a cluster ever uses up, and `ahead` makes up for clocks that differ.
struct Ahead {
  std::uint64_t ahead;
  std::uint64_t a_second;
  [[nodiscard]] std::uint64_t of(std::uint64_t last, WallTime now) const;
};
// Few enough that 64 bits, and the 53 of JSON's readers, last.
inline constexpr Ahead kTokensAhead{1'000'000'000, 100'000};
inline constexpr Ahead kInstancesAhead{1'000'000, 1'000};
inline constexpr Ahead kEventsAhead{1'000'000, 100'000};
inline constexpr Ahead kIndexesAhead{1'000'000, 100'000};
inline constexpr Ahead kTermsAhead{1'000'000, 10};

struct Founder {
  NodeName name;
  MasterId id = 0;  // of its log: one that no log had before
  Address rpc;
  WallTime now{};
  std::string from;  // what it begins again from, for people: "a snapshot of ..."
};

// The founder is its only master. What is placed counts as placed and waits for its agents to say
// how it is; leases are over, because their holders may have changed, and leased instances get new
// fencing tokens; tokens to join are void, because they may have been used. What may have run since
// the state was saved does not run again: the scheduled times of jobs up to now, and instances that
// run only once.
[[nodiscard]] ClusterState found_anew(ClusterState state, const Founder& founder);

// The state after every command in the log, agreed on or not. Fails with DataLoss when the log
// contradicts itself or holds a command that this version does not know.
[[nodiscard]] Result<ClusterState> replay(const raft::Stored& stored, const Codec& codec);

// What is to be said of a state in a snapshot file.
[[nodiscard]] SnapshotInfo info_of(const ClusterState& state, const std::string& cluster,
                                   raft::Term term, const NodeName& taken_by, WallTime now);

}  // namespace muster::failover
