// How does a master tell of its own alert, when there is no quorum to write anything down?
//
// A core; one on each master, for QuorumLost. It goes by the last document and the last silences
// that this master has.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "alerting/forwarding.h"
#include "alerting/pipeline.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class LoneAlert {
 public:
  explicit LoneAlert(const DeliveryOptions& options) : options_(options), pipeline_(options) {}

  void configure(const DeliveryOptions& options);
  // Nothing: it does not fire. At least once a second while it does.
  void set(std::optional<Alert> alert, const ClusterState& state, WallTime wall, Instant now);
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall, Instant now);
  [[nodiscard]] std::vector<Deliver> tick(WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  DeliveryOptions options_;
  Pipeline pipeline_;
  std::optional<Forwarding> forwarding_;
  std::string firing_;  // its fingerprint; empty: it does not
};

}  // namespace muster::alerting
