// Compares the requests of a workload's new revision with those of the old one.
//
// A core; one for each workload with requests.
#pragma once

#include <cstdint>
#include <string>

#include "base/model/cluster_state.h"
#include "base/request_tally.h"

namespace muster::failover {

class CanaryComparison {
 public:
  void add(const WorkloadRecord& record, const Placement& instance, RequestTally requests,
           Instant now);
  // Why the rollout has failed, with both figures; empty: nothing says so. `is_inherited`: it began
  // under another coordinator.
  [[nodiscard]] std::string verdict(const WorkloadRecord& record, bool is_inherited,
                                    Instant now) const;

 private:
  struct Rollout {
    std::uint64_t revision = 0;
    RequestTally before{};  // it began
    RequestTally of_new{};
    RequestTally of_old{};
    FadingTally of_old_lately{std::chrono::seconds(1)};
    Instant new_since = kNever;  // the first request
    Instant old_until{};         // the last
  };
  FadingTally before_{std::chrono::minutes(2)};  // during a rollout, of the stable revision
  Rollout rollout_;
};

}  // namespace muster::failover
