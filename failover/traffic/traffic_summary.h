// The requests of each workload, as the API shows them.
//
// Plain values; cheap to copy.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/cow_map.h"
#include "base/request_tally.h"
#include "failover/traffic/failure_watch.h"

namespace muster::failover {

inline constexpr Duration kTrafficStep = std::chrono::seconds(15);
inline constexpr std::size_t kTrafficStepsKept = 240;

struct TrafficStep {
  float requests = 0;  // per second
  float failure_share = 0;
  float mean_seconds = 0;
};
struct TrafficHistory {
  Instant until{};                   // the end of the last step
  std::vector<TrafficStep> steps{};  // oldest first
};

struct TrafficSummary {
  // Rates per second, mostly from the last ten seconds.
  RequestTally total{};
  RequestFailures failures{};
  std::map<std::uint64_t, RequestTally> endpoints{};
  std::vector<std::pair<NodeName, Outlier>> outliers{};  // each with its load balancer
  std::vector<std::pair<NodeName, Outlier>> slow{};
  std::shared_ptr<const TrafficHistory> history{};  // never null
};
using TrafficSummaries = CowMap<std::string, TrafficSummary>;  // by workload

}  // namespace muster::failover
