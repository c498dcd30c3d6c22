// Which events answer each kind of effect, so that the world can delay or withhold them.
//
// A kind of effect that has no row here does not compile.
#pragma once

#include <string_view>
#include <vector>

#include "agent/core/effects.h"
#include "agent/core/events.h"

namespace muster::sim {

struct Answers {
  std::string_view effect;
  bool (*includes)(const agent::Event&) = nullptr;  // null: the agent waits for nothing
};

[[nodiscard]] std::vector<Answers> awaited_answers();  // of all effects that have some

}  // namespace muster::sim
