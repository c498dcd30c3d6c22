// An agent's two parts in drains (base/model/service.h): it asks for those of its own instances,
// and confirms those of any instance that it may send traffic to.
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
  // What the coordinator does not know yet of `drains`, which is Supervisor::drains().
  [[nodiscard]] std::optional<DrainRequests> take_requests(
      const CowMap<std::uint64_t, Drain>& drains);
  // A registration makes the coordinator forget them.
  void on_registering() { requested_ = {}; }

  // Nothing: there is nothing to check, as before.
  [[nodiscard]] std::optional<InspectDrains> on_questions(const DrainQuestions& questions);
  // Nothing: other questions have come since.
  [[nodiscard]] std::optional<DrainAnswers> on_checked(const DrainsInspected& checked) const;

 private:
  CowMap<std::uint64_t, Drain> requested_;
  std::uint64_t round_ = 0;
  std::uint64_t latest_ = 0;  // among the questions of that round; 0: there are none
};

}  // namespace muster::agent
