// Sends a master's QuorumLost alert, which cannot be replicated because there is no quorum.
//
// A core; one on each master. It uses the last alerting configuration and silences that this master
// has.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "alerting/forwarding.h"
#include "alerting/pipeline.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class QuorumAlertSender {
 public:
  explicit QuorumAlertSender(const DeliveryOptions& options)
      : options_(options), pipeline_(options) {}

  void configure(const DeliveryOptions& options);
  // Pass nullopt if the alert is not firing. Call at least once a second while it is firing.
  void set(std::optional<Alert> alert, const ClusterState& state, WallTime wall, Instant now);
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall, Instant now);
  [[nodiscard]] std::vector<Deliver> tick(WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  DeliveryOptions options_;
  Pipeline pipeline_;
  std::optional<Forwarding> forwarding_;
  std::string firing_;  // the alert's fingerprint; empty if it is not firing
};

}  // namespace muster::alerting
