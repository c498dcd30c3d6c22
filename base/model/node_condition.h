// What makes a node that is alive unfit for work, and where a workload could not be started.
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

}  // namespace muster
