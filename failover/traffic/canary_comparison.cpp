#include "failover/traffic/canary_comparison.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr const TrafficRules::Canaries& kRules = kTrafficRules.canaries;

// A rollback is not compared, because it returns to a revision that was good.
bool is_compared(const WorkloadRecord& record) {
  return record.roll.open() && record.roll.pause == Pause::No && record.roll.rollback_to == 0;
}

bool binds_clients(const WorkloadSpec& spec) {
  return spec.service &&
         (spec.service->balance == Balance::IpHash || spec.service->sticky != Sticky::None);
}

// Whether the workload as a whole fails no more than before. The failures then belong to a sticky
// client that has moved to the new revision.
bool have_moved(const RequestTally& before, const RequestTally& of_new,
                const RequestTally& of_old) {
  const double share = (of_new + of_old).failure_share();
  return before.requests() >= kRules.failures_min &&
         share - before.failure_share() < (share - of_old.failure_share()) / 2;
}

std::string figure(const RequestTally& tally) {
  return percent_text(tally.failure_share()) + " of " +
         std::to_string(std::lround(tally.requests()));
}

}  // namespace

void CanaryComparison::SideBySide::add(const RequestTally& fresh, const RequestTally& old) {
  ++intervals;
  of_new += fresh;
  expected_failures += fresh.requests() * old.failure_share();
  old_requests += old.requests();
  const RequestTally both = fresh + old;
  const double share = both.failure_share();
  excess += fresh.failures() - fresh.requests() * share;
  variance += fresh.requests() * old.requests() * share * (1 - share) / (both.requests() - 1);
}

RequestTally CanaryComparison::SideBySide::of_old() const {
  return {.answers = old_requests, .errors = old_requests * expected_failures / of_new.requests()};
}

bool CanaryComparison::SideBySide::differs() const {
  return excess > std::sqrt(kTrafficRules.outliers.weak_evidence * variance);
}

void CanaryComparison::add(const WorkloadRecord& record, const Placement& instance,
                           RequestTally requests, Instant now) {
  // Without a probe, an instance is listed before it listens. A stopping instance closes its port.
  if (!spec_of(record, instance.revision).readiness || instance.wanted == Wanted::Stop)
    requests.failed_connections = 0;
  const bool is_canary = record.roll.open() && is_new(record, instance);
  const std::uint64_t revision = is_compared(record) ? record.revision : 0;
  if (rollout_.revision != revision) rollout_ = {.revision = revision, .before = before_.last()};
  if (!record.roll.open() || (!is_canary && record.roll.rollback_to == 0))
    before_.add(requests, now);
  if (revision == 0 || requests.requests() == 0) return;
  if (is_canary && rollout_.new_since == kNever) rollout_.new_since = rollout_.interval_began = now;
  if (rollout_.new_since == kNever) return;
  // With little traffic, an interval lasts until both revisions have had a request.
  if (now >= rollout_.interval_began + kRules.interval && rollout_.interval_new.requests() > 0 &&
      rollout_.interval_old.requests() > 0) {
    rollout_.beside.add(std::exchange(rollout_.interval_new, {}),
                        std::exchange(rollout_.interval_old, {}));
    rollout_.interval_began = now;
  }
  (is_canary ? rollout_.of_new : rollout_.of_old) += requests;
  (is_canary ? rollout_.interval_new : rollout_.interval_old) += requests;
}

std::string CanaryComparison::comparison(const WorkloadRecord& record, bool is_inherited,
                                         double margin) const {
  const bool runs_beside = rollout_.beside.intervals >= kRules.intervals_min;
  const RequestTally& of_new = runs_beside ? rollout_.beside.of_new : rollout_.of_new;
  const RequestTally of_old = runs_beside ? rollout_.beside.of_old() : before_.last();
  if (of_new.failures() < kRules.failures_min) return "";
  const std::string failed = "it failed " + figure(of_new) + " requests; ";
  if (is_inherited && record.roll.stable != 0 && of_old.requests() < 1) {
    const bool mostly_fails =
        of_new.failures() >= kRules.failures_without_past && of_new.failure_share() >= 0.5;
    return mostly_fails
               ? failed + "the figures of the old revision were lost with the last coordinator"
               : "";
  }
  if (!fails_more(of_new, of_old, margin, kTrafficRules.requests.evidence)) return "";
  if (runs_beside) {
    const bool has_moved =
        binds_clients(record.spec) && have_moved(rollout_.before, rollout_.of_new, rollout_.of_old);
    return has_moved || !rollout_.beside.differs()
               ? ""
               : failed + "the old revision failed " + figure(of_old);
  }
  // The old revision's few requests in the same time may show that a shared dependency has failed.
  if (!fails_more(of_new, rollout_.of_old, margin, 0)) return "";
  return failed + "before the change, the workload failed " + figure(of_old);
}

std::string CanaryComparison::verdict(const WorkloadRecord& record, bool is_inherited,
                                      Instant now) const {
  const auto margin = update_of(record.spec).error_threshold.share(kRules.default_percent);
  if (!margin || !is_compared(record) || rollout_.revision != record.revision ||
      now - kRules.intervals_min * kRules.interval < rollout_.new_since)
    return "";
  const std::string why = comparison(record, is_inherited, *margin);
  return why.empty() ? ""
                     : why +
                           "; `update.errorThreshold: off` permits intended errors, such as a "
                           "maintenance page";
}

}  // namespace muster::failover
