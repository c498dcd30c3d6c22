// Records of node conditions (faults of a live node), of failed starts, of second instances that
// were placed to heal a workload, and of why and how an instance ends.
//
// Plain values, included by base/model/cluster_state.h.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/enum_table.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster {

enum class ConditionKind {
  StateDirectory,  // the state directory is not writable, or is nearly full
  Interface,       // the interface of a floating IP is missing, or its link is down
  Clock,           // the node's clock disagrees with the masters' clocks
  Starts,          // several workloads in a row could not be started
};

// The name and the consequences of a kind of condition. In addition, a node with any condition is
// shown as unhealthy, and a failure on it is no evidence against a new revision.
struct ConditionTraits {
  ConditionKind kind;
  std::string_view name;  // in the API and in metrics
  // The node gets new instances only if no other node can take them, and an alert fires.
  bool affects_every_workload;
  // The rollout of a workload that runs on every node skips this node, once the new revision is
  // healthy elsewhere.
  bool may_fail_starts;
  // A standby that needs a promotion moves to another node.
  bool blocks_promotion;
};

inline constexpr std::array kConditionTraits{
    ConditionTraits{.kind = ConditionKind::StateDirectory,
                    .name = "state-directory",
                    .affects_every_workload = true,
                    .may_fail_starts = true,
                    .blocks_promotion = true},  // a promotion must be stored on disk first
    ConditionTraits{.kind = ConditionKind::Interface,
                    .name = "interface",
                    .affects_every_workload = false,  // see link_condition()
                    .may_fail_starts = false,
                    .blocks_promotion = false},
    ConditionTraits{.kind = ConditionKind::Clock,
                    .name = "clock",
                    .affects_every_workload = true,
                    .may_fail_starts = false,
                    .blocks_promotion = false},
    ConditionTraits{.kind = ConditionKind::Starts,
                    .name = "starts",
                    .affects_every_workload = true,
                    .may_fail_starts = true,
                    .blocks_promotion = false},
};
static_assert(has_row_for_each_kind(kConditionTraits));

[[nodiscard]] constexpr const ConditionTraits& traits_of(ConditionKind kind) {
  return kConditionTraits.at(static_cast<std::size_t>(kind));
}
[[nodiscard]] constexpr std::string_view to_text(ConditionKind kind) {
  return traits_of(kind).name;
}

struct NodeCondition {
  ConditionKind kind = ConditionKind::StateDirectory;
  std::string text;          // human-readable
  std::string interface {};  // only with ConditionKind::Interface
  bool operator==(const NodeCondition&) const = default;
};
using NodeConditions = std::vector<NodeCondition>;
inline constexpr std::size_t kConditionsMax = 32;

// A component of an agent that does not work. alerting/problems/components.h lists the components.
struct ComponentFault {
  std::string component;
  std::string trouble;  // human-readable; empty only in rpc::NodeHealth, if the component works
  WallTime since{};     // set only in the replicated state
  bool operator==(const ComponentFault&) const = default;
};
using ComponentFaults = std::vector<ComponentFault>;  // sorted by component
inline constexpr std::size_t kComponentsMax = 32;

struct StartFailure {
  NodeName node;
  std::uint64_t revision = 0;
  WallTime at{};
  std::string why;  // human-readable
  bool operator==(const StartFailure&) const = default;
};
inline constexpr std::size_t kStartFailuresMax = 64;  // per workload; the newest are kept
// After this time the node is tried again, because a missing dependency may have been installed.
inline constexpr std::chrono::minutes kStartFailureLifetime{5};

// The last onRelease of a workload on this node has failed.
struct FailedRelease {
  NodeName node;
  WallTime at{};
  std::string why;          // quotes the hook
  bool called_off = false;  // the move was called off, and is not repeated automatically
  bool operator==(const FailedRelease&) const = default;
};

// Records that a second instance was placed because the first was not ready in time.
struct SecondTry {
  // Won: the second instance replaced the first. Won becomes Failed if the second soon fails too.
  enum class Outcome { Open, Won, Failed };
  // What had been ready before the try: nothing, some instance of the revision, or the first
  // instance itself. Tries of different kinds seldom have the same cause.
  enum class Kind { Nothing, Revision, Instance };
  InstanceId first = 0;
  std::string workload;
  std::uint64_t revision = 0;
  NodeName from;  // the node of the first instance
  NodeName to;
  WallTime at{};
  std::string why{};  // the state of the first instance; human-readable
  Kind kind = Kind::Nothing;
  Outcome outcome = Outcome::Open;
  bool operator==(const SecondTry&) const = default;
};
inline constexpr std::size_t kSecondTriesMax = 128;  // per cluster; the newest are kept

// How long a revision needed to become ready.
struct StartTime {
  std::uint64_t revision = 0;  // 0: no revision has been ready
  std::uint32_t ms = 0;
  bool operator==(const StartTime&) const = default;
};

// An instance with this MUSTER_INDEX has been ready on this node, and may have left data there.
struct IndexHome {
  NodeName node;
  std::uint32_t index = 0;
  bool operator==(const IndexHome&) const = default;
};
// Where a deleted workload with `data: local` has left its data.
struct DeletedData {
  std::vector<IndexHome> homes{};      // as WorkloadRecord::homes
  std::vector<std::string> volumes{};  // see volume_sources()
  std::uint64_t index = 0;             // of the command that deleted it
  bool operator==(const DeletedData&) const = default;
};
inline constexpr std::size_t kDeletedDataMax = 1000;  // per cluster; the newest are kept
// A node that has left is expected back for this long, as after a reboot.
inline constexpr std::chrono::minutes kLeftFor{10};
inline constexpr std::size_t kIndexHomesMax = 2048;  // per workload; the newest are kept

// Why an instance ends, or may have to end. base/policy/policy.h has the action for each cause.
enum class Cause {
  Unknown,  // the instance is not ending, or was stopped by a release before 0.13
  Unready,
  CrashLoop,
  StartFailed,
  GivenUp,
  NodeUnfit,
  NodeLost,
  NodeLeaving,
  Drained,
  RuledOut,
  NodeRemoved,
  Preempted,
  Rebalanced,
  NewRevision,
  RevisionFailed,
  Surplus,
  Deleted,
  RunEnded,
};

// Whether an instance is paused or killed when its lease runs out. The coordinator switches that
// off while no other node could take the instance over. The switches are counted, so that a report
// shows which of them the agent has followed.
struct Fencing {
  std::uint32_t switches = 0;
  [[nodiscard]] bool is_off() const { return switches % 2 == 1; }
  bool operator==(const Fencing&) const = default;
};

}  // namespace muster
