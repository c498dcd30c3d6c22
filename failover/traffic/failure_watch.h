// Follows since when the requests of one workload fail.
//
// A core; owned by TrafficTable.
#pragma once

#include "base/request_tally.h"

namespace muster::failover {

struct RequestFailures {
  // Enough requests have failed for long enough (TrafficRules::Alerts) that it is no coincidence.
  bool are_lasting = false;
  Instant most_fail_since = kNever;    // kNever unless they are lasting, and most requests fail
  Instant failed_at = Instant::min();  // the last interval in which most requests failed
  Instant served_since = kNever;       // the first success after that, once most requests succeed
  Instant served_at = Instant::min();  // the last report with which most requests succeeded
};

class FailureWatch {
 public:
  void add(const RequestTally& requests, Instant now);
  // Ends an interval; call about once a second. `rates` is TrafficSummary::total.
  [[nodiscard]] RequestFailures conclude(const RequestTally& rates, Instant now);

 private:
  RequestTally interval_;
  Instant interval_began_ = kNever;  // with its first report
  Instant errors_since_ = kNever;
  Instant erred_at_ = Instant::min();  // the last interval with more than stray failures
  bool are_lasting_ = false;
  Instant first_failure_ = kNever;
  Instant failed_at_ = Instant::min();
  Instant first_success_ = kNever;
  Instant served_at_ = Instant::min();
};

[[nodiscard]] const char* why_requests_fail(const RequestTally& requests);

}  // namespace muster::failover
