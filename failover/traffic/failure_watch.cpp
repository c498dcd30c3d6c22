#include "failover/traffic/failure_watch.h"

#include <algorithm>
#include <utility>

#include "base/traffic_rules.h"

namespace muster::failover {
namespace {

bool most_fail(const RequestTally& requests) {
  return 2 * requests.failures() > requests.requests();
}

}  // namespace

void FailureWatch::add(const RequestTally& requests, Instant now) {
  interval_ += requests;
  interval_began_ = std::min(interval_began_, now);
}

RequestFailures FailureWatch::conclude(const RequestTally& rates, Instant now) {
  constexpr const TrafficRules::Alerts& kRules = kTrafficRules.alerts;
  const RequestTally interval = std::exchange(interval_, {});
  const Instant began = std::exchange(interval_began_, kNever);
  if (interval.failure_share() >= kRules.error_share / 2) erred_at_ = now;
  if (most_fail(interval)) {
    first_failure_ = std::min(first_failure_, began);
    failed_at_ = now;
    first_success_ = kNever;
  } else if (interval.requests() > 0) {
    first_success_ = std::min(first_success_, began);
    if (!most_fail(rates)) served_at_ = began;
  }
  const double threshold_factor = are_lasting_ ? 0.5 : 1;
  const bool has_errors = rates.failure_share() >= threshold_factor * kRules.error_share &&
                          rates.failures() >= threshold_factor * kRules.errors_per_second_min;
  errors_since_ = has_errors ? std::min(errors_since_, now) : kNever;
  // The rates outlast a short burst of failures, so only a new failure shows that they last.
  are_lasting_ = has_errors && erred_at_ >= errors_since_ + kRules.failing_for;
  // Without new requests the failed share stays the same, so the rate counts too.
  const bool fails = has_errors && most_fail(rates);
  if (!fails && (first_success_ != kNever || now >= failed_at_ + kRules.failing_for))
    first_failure_ = kNever;
  const bool is_outage = fails && are_lasting_ && failed_at_ >= errors_since_ + kRules.failing_for;
  return {are_lasting_, is_outage ? first_failure_ : kNever, failed_at_,
          fails ? kNever : first_success_, served_at_};
}

const char* why_requests_fail(const RequestTally& requests) {
  const double most = std::max({requests.errors, requests.failed_connections, requests.abandoned});
  return most == requests.errors      ? "its instances answer with 5xx statuses, or not in full"
         : most == requests.abandoned ? "its instances do not answer"
                                      : "the load balancers cannot connect to its instances";
}

}  // namespace muster::failover
