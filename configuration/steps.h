// Decides the next step in the rollout of a config version, or its rollback to the last good
// version.
//
// Pure. It knows the targets only by name, and nothing about the version's content. The version
// goes to one target, then to a tenth, then to all. A step ends when each of its reachable targets
// has reported the version as good.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/model/config_set.h"

namespace muster::configuration {

// For this long after the last step, lost nodes still count against the version.
inline constexpr std::chrono::minutes kWatchPeriod{10};

struct RolloutTarget {
  enum class State {
    Waiting,  // does not have the version yet, or has it on probation
    Good,
    Failed,  // failed with the version; see `why`
    Away,    // alive, but unreachable
    Lost     // failed at the time `since`
  };
  std::string name;
  State state = State::Waiting;
  std::string why{};
  WallTime since{};
};

struct Step {
  Stage stage = Stage::Canary;
  std::vector<std::string> added{};  // the names to add to Rollout::nodes
  std::string why{};                 // human-readable
  bool operator==(const Step&) const = default;
};

// Whether this target should have Rollout::version.
[[nodiscard]] bool is_due(const Rollout& rollout, const std::string& name);
// Whether next_step() may return a step.
[[nodiscard]] bool is_watched(const Rollout& rollout, WallTime at);

// Returns nothing if the rollout stays as it is. Targets with a lower `rank` are chosen first.
// `rank` is called only when targets are chosen.
[[nodiscard]] std::optional<Step> next_step(const Rollout& rollout,
                                            const std::vector<RolloutTarget>& targets,
                                            const std::function<int(const std::string&)>& rank,
                                            WallTime at);

}  // namespace muster::configuration
