// Lists the events that answer each kind of effect, so that the simulator can delay or withhold
// them.
//
// answers.cpp does not compile if a kind of effect has no row.
#pragma once

#include <string_view>
#include <vector>

#include "agent/core/effects.h"
#include "agent/core/events.h"

namespace muster::sim {

struct Answers {
  std::string_view effect;
  bool (*includes)(const agent::Event&) = nullptr;  // null if the agent expects no answer
};

[[nodiscard]] std::vector<Answers> awaited_answers();  // one row for each effect that has answers

}  // namespace muster::sim
