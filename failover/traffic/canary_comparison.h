// Compares the failed requests of a workload's new revision with those of the old one.
//
// Core; one for each workload with requests.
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
  // Returns why the rollout has failed, with both figures; empty if there is no evidence of that.
  // `is_inherited`: the rollout began under another coordinator.
  [[nodiscard]] std::string verdict(const WorkloadRecord& record, bool is_inherited,
                                    Instant now) const;

 private:
  struct Rollout {
    std::uint64_t revision = 0;
    RequestTally before{};  // before the rollout began
    RequestTally of_new{};
    RequestTally of_old{};
    FadingTally of_old_lately{std::chrono::seconds(1)};
    Instant new_since = kNever;  // the first request to the new revision
    Instant old_until{};         // the last request to the old revision
  };
  // The workload's recent requests; during a rollout, only those of the stable revision.
  FadingTally before_{std::chrono::minutes(2)};
  Rollout rollout_;
};

}  // namespace muster::failover
