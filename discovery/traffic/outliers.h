// Tracks the outliers of all services for one load balancer, and adjusts the service list by which
// the load balancer routes. An outlier is an endpoint that fails or is slow much more than the
// other endpoints of its service (sibling_comparison.h).
//
// A core. A service without requests costs nothing.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "discovery/traffic/sibling_comparison.h"

namespace muster::discovery {

using CountsByService = std::map<std::string, CountsByEndpoint>;

class Outliers {
 public:
  // Evaluates the counts since the last call. Pre: `list` has all endpoints in `counts`.
  [[nodiscard]] TrafficReport on_counts(const ServiceList& list, CountsByService counts,
                                        Instant now);
  // The requests that an old HAProxy worker still serves can no longer be counted.
  void on_reload();
  // Returns `list` with reduced weights for the endpoints that are slow, suspected or on probation.
  // Endpoints that are taken out of rotation are marked as not ready.
  [[nodiscard]] ServiceList applied_to(const ServiceList& list);

 private:
  std::map<std::string, SiblingComparison> services_;
  std::uint64_t version_ = 0;  // counts the calls of applied_to()
};

}  // namespace muster::discovery
