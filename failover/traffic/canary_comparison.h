// Compares the failed requests of a workload's new revision with those of the old one,
// interval by interval. An outage that both share then counts for neither.
//
// Core; one for each workload with requests.
#pragma once

#include <cstdint>
#include <string>

#include "base/model/cluster_state.h"
#include "base/request_tally.h"
#include "base/traffic_rules.h"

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
  // The intervals in which both revisions had requests. Plain totals would mislead, because the
  // traffic shifts to the new revision.
  struct SideBySide {
    int intervals = 0;
    RequestTally of_new{};
    double old_requests = 0;
    double expected_failures = 0;  // of `of_new`, had it failed like the old revision each time
    // The sums of the Cochran-Mantel-Haenszel test.
    double excess = 0;
    double variance = 0;
    void add(const RequestTally& fresh, const RequestTally& old);
    [[nodiscard]] RequestTally of_old() const;  // weighted like `of_new`. Pre: intervals > 0
    [[nodiscard]] bool differs() const;
  };
  struct Rollout {
    std::uint64_t revision = 0;
    RequestTally before{};       // before the rollout began
    Instant new_since = kNever;  // the first request to the new revision
    RequestTally of_new{};       // this and of_old: since new_since
    RequestTally of_old{};
    Instant interval_began{};
    RequestTally interval_new{};
    RequestTally interval_old{};
    SideBySide beside{};
  };
  [[nodiscard]] std::string comparison(const WorkloadRecord& record, bool is_inherited,
                                       double margin) const;

  // The workload's recent requests; during a rollout, only those of the stable revision.
  FadingTally before_{kTrafficRules.requests.kept_for};
  Rollout rollout_;
};

}  // namespace muster::failover
