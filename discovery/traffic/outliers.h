// The outliers of all services of one load balancer, and the list that it should route by.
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
  // Judges by what has happened since the last call. Pre: `list` has all these endpoints.
  [[nodiscard]] TrafficReport on_counts(const ServiceList& list, CountsByService counts,
                                        Instant now);
  // `list`, with less or no weight for suspects and outliers.
  [[nodiscard]] ServiceList applied_to(const ServiceList& list);

 private:
  std::map<std::string, SiblingComparison> services_;
  std::uint64_t version_ = 0;  // of applied_to()
};

}  // namespace muster::discovery
