// Exports the request counts of this node's HTTP load balancer on /metrics.
//
// A driver (Instruments). Used by one thread.
#pragma once

#include <string>

#include "base/model/service.h"
#include "base/traffic.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

// The value of the label `copy`. An external or registered endpoint has no instance number, so it
// gets its id in hexadecimal.
[[nodiscard]] std::string endpoint_label(EndpointId id);

class RequestMetrics {
 public:
  // Pre: `instruments` outlives this object.
  explicit RequestMetrics(collector::Instruments& instruments) : instruments_(instruments) {}

  void add(const TrafficReport& report);

 private:
  collector::Instruments& instruments_;
};

}  // namespace muster::agent
