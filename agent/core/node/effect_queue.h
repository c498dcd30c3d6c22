// Collects the effects of a Node and its classes, in the order in which they were decided.
//
// A core; owned by Node.
#pragma once

#include <utility>
#include <vector>

#include "agent/core/effects.h"

namespace muster::agent {

class EffectQueue {
 public:
  void push(Effect effect) {
    if (holds_alternative<Halt>(effect)) halted_ = true;
    effects_.push_back(std::move(effect));
  }
  [[nodiscard]] std::vector<Effect> take() { return std::exchange(effects_, {}); }
  // Returns true once a Halt was pushed. The agent then handles no more events.
  [[nodiscard]] bool halted() const { return halted_; }

 private:
  std::vector<Effect> effects_;
  bool halted_ = false;
};

}  // namespace muster::agent
