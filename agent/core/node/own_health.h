// Composes the health that this node's heartbeats carry, and logs its changes.
//
// A core; owned by Node. The health consists of the node's conditions, the faults of the agent's
// components, blocked ports and the results of preflights.
#pragma once

#include <algorithm>

#include "agent/core/events.h"
#include "agent/core/node/blocked_ports.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/own_components.h"
#include "agent/core/node/own_conditions.h"
#include "agent/core/node/preflights.h"
#include "agent/core/node/session.h"
#include "api/view.h"
#include "health/membership/swim.h"

namespace muster::agent {

class OwnHealth {
 public:
  // Pre: all arguments outlive this object.
  OwnHealth(const WallAnchor& wall, const health::Swim& swim, Session& session,
            EffectQueue& effects)
      : wall_(wall), swim_(swim), session_(session), effects_(effects), components_(wall) {}

  void on(const ComponentChanged& event, Instant now);
  void on_registered(Instant now);
  // Starts the preflights that are due, and passes the current health to the session.
  void report(const configuration::ConfigCache& cache, const NodeInfo& self, Instant now);
  [[nodiscard]] Instant deadline() const {
    return std::min(conditions_.deadline(), preflights_.deadline());
  }
  void describe(View& view) const;

  [[nodiscard]] OwnConditions& conditions() { return conditions_; }
  [[nodiscard]] Preflights& preflights() { return preflights_; }

 private:
  const WallAnchor& wall_;
  const health::Swim& swim_;
  Session& session_;
  EffectQueue& effects_;
  OwnConditions conditions_;
  OwnComponents components_;
  Preflights preflights_;
  BlockedPorts blocked_;
};

}  // namespace muster::agent
