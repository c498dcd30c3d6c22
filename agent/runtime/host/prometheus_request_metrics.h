// Exports the request counts of this node's HTTP load balancer on /metrics.
//
// A driver (Instruments). Used by one thread.
#pragma once

#include <map>

#include "base/time.h"
#include "base/traffic.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class RequestMetrics {
 public:
  // Pre: `instruments` outlives this object.
  explicit RequestMetrics(collector::Instruments& instruments) : instruments_(instruments) {}

  // The series of an endpoint are removed after an hour without requests.
  void add(const TrafficReport& report, Instant now);

 private:
  collector::Instruments& instruments_;
  std::map<collector::Labels, Instant> counted_at_;
  Instant sweep_at_{};
};

}  // namespace muster::agent
