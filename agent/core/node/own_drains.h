// Handles an agent's two roles in drains (base/model/service.h). The agent requests drains for its
// own instances, and confirms the drains of any instance to which it may send traffic.
//
// A core; owned by Node.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "base/model/service.h"

namespace muster::agent {

class OwnDrains {
 public:
  // Returns the requests to send if `drains` has changed. Pass Supervisor::drains().
  [[nodiscard]] std::optional<DrainRequests> take_requests(
      const CowMap<std::uint64_t, Drain>& drains);
  // The coordinator forgets an agent's requests when the agent registers.
  void on_registering() { requested_ = {}; }

  // Returns nothing if there are no questions, and there were none before.
  [[nodiscard]] std::optional<InspectDrains> on_questions(const DrainQuestions& questions);
  // Returns nothing if newer questions have arrived since the inspection began.
  [[nodiscard]] std::optional<DrainAnswers> on_checked(const DrainsInspected& checked) const;

 private:
  CowMap<std::uint64_t, Drain> requested_;
  std::uint64_t round_ = 0;
  std::uint64_t latest_ = 0;  // the highest question ID of the current round; 0 if there is none
};

}  // namespace muster::agent
