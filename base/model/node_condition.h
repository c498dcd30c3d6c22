// What makes a node that is alive unfit for work, where a workload could not be started, and what
// was tried about that.
//
// Plain values, a part of base/model/cluster_state.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace muster {

inline constexpr std::uint32_t kConditionsSince = 11;  // kStateVersion

enum class ConditionKind {
  StateDirectory,  // it cannot be written, or is nearly full
  Interface,       // of a floating IP: it is missing, or its link is down
  Clock,           // the masters do not share it
  Starts,          // several workloads in a row could not be started
};
[[nodiscard]] std::string_view to_text(ConditionKind kind);  // "state-directory", ...

struct NodeCondition {
  ConditionKind kind = ConditionKind::StateDirectory;
  std::string text;          // for people
  std::string interface {};  // with ConditionKind::Interface
  bool operator==(const NodeCondition&) const = default;
};
using NodeConditions = std::vector<NodeCondition>;
inline constexpr std::size_t kConditionsMax = 32;

// A part of an agent that does not work; alerting/problems/components.h lists the parts.
struct ComponentFault {
  std::string component;
  std::string trouble;  // for people. Only in rpc::NodeHealth may it be empty: the part works
  WallTime since{};     // only in the replicated state
  bool operator==(const ComponentFault&) const = default;
};
using ComponentFaults = std::vector<ComponentFault>;  // by component
inline constexpr std::size_t kComponentsMax = 32;

struct StartFailure {
  NodeName node;
  std::uint64_t revision = 0;
  WallTime at{};
  std::string why;  // for people
  bool operator==(const StartFailure&) const = default;
};
inline constexpr std::size_t kStartFailuresMax = 64;  // of one workload; the newest are kept
// Then the node gets another try: what was missing may have been installed.
inline constexpr std::chrono::minutes kStartFailureCounts{5};

// kStateVersion: second instances (failover/healing/healer.h), and all that they rest on.
inline constexpr std::uint32_t kHealingSince = 12;

// An instance was not ready in time, so a second one was placed.
struct SecondTry {
  enum class Outcome { Open, Won, Failed };  // Won becomes Failed if the winner soon fails too
  // What has been ready. Tries of different kinds seldom have the same cause.
  enum class Kind { Nothing, Revision, Instance };
  InstanceId first = 0;
  std::string workload;
  std::uint64_t revision = 0;
  NodeName from;  // of the first
  NodeName to;
  WallTime at{};
  std::string why{};  // how the first one was, for people
  Kind kind = Kind::Nothing;
  Outcome outcome = Outcome::Open;
  bool operator==(const SecondTry&) const = default;
};
inline constexpr std::size_t kSecondTriesMax = 128;  // in the cluster; the newest are kept

// How long a revision needed to become ready.
struct StartTime {
  std::uint64_t revision = 0;  // 0: none has been ready
  std::uint32_t ms = 0;
  bool operator==(const StartTime&) const = default;
};

// An instance with this MUSTER_INDEX has been ready on this node, and may have left data there.
struct IndexHome {
  NodeName node;
  std::uint32_t index = 0;
  bool operator==(const IndexHome&) const = default;
};
inline constexpr std::size_t kIndexHomesMax = 2048;  // of one workload; the newest are kept

}  // namespace muster
