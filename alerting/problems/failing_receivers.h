// Finds the integrations that did not accept their last notification, according to the masters'
// alert records.
//
// Pure. It reads every alert.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "alerting/alerting_config.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

struct FailingReceiver {
  std::string receiver{};
  std::string problem{};
  WallTime since = WallTime::max();
  std::size_t alerts = 0;  // the number of undelivered alerts
};
using FailingReceivers = std::map<std::string, FailingReceiver>;  // by Integration::name

[[nodiscard]] FailingReceivers find_failing_receivers(const ClusterState& state,
                                                      const AlertingConfig& config,
                                                      const WholeMatch& whole_match);

}  // namespace muster::alerting
