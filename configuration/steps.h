// Who gets a version next, and when do all return to the last good one?
//
// Pure: it knows takers by their names, and nothing of what they take. One first, then a tenth,
// then all; a step is over when each of its takers that can be asked has found the version good.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/model/config_set.h"

namespace muster::configuration {

// After the last step, losses count against a version for so long.
inline constexpr std::chrono::minutes kWatchedFor{10};

struct Taker {
  enum class State {
    Waiting,  // it does not have the version, or tries it
    Good,
    Failed,  // with it: `why`
    Away,    // it lives, and cannot be told anything
    Lost     // since `since`
  };
  std::string name;
  State state = State::Waiting;
  std::string why{};
  WallTime since{};
};

struct Step {
  Stage stage = Stage::Canary;
  std::vector<std::string> added{};  // to Rollout::nodes
  std::string why{};                 // for people
  bool operator==(const Step&) const = default;
};

// Whether this taker is to have Rollout::version.
[[nodiscard]] bool is_due(const Rollout& rollout, const std::string& name);
// Whether next_step() may have one.
[[nodiscard]] bool is_watched(const Rollout& rollout, WallTime at);

// Nothing: all goes on as it is. `rank`: the lower, the sooner one is taken; asked only when some
// are chosen.
[[nodiscard]] std::optional<Step> next_step(const Rollout& rollout,
                                            const std::vector<Taker>& takers,
                                            const std::function<int(const std::string&)>& rank,
                                            WallTime at);

}  // namespace muster::configuration
