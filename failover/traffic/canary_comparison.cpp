#include "failover/traffic/canary_comparison.h"

#include <algorithm>
#include <cmath>

#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr double kEvidence = 16;  // the minimum G statistic for fails_more()
constexpr double kFailuresMin = 5;
constexpr double kFailuresWithoutPast = 20;
constexpr double kOldRequestsMin = 10;
// A canary's first requests may fail.
constexpr Duration kWatchedAtLeast = std::chrono::seconds(3);
constexpr Duration kOldCountsFor = std::chrono::seconds(30);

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
  return before.requests() >= kOldRequestsMin &&
         share - before.failure_share() < (share - of_old.failure_share()) / 2;
}

std::string figure(const RequestTally& tally) {
  return percent_text(tally.failure_share()) + " of " +
         std::to_string(std::lround(tally.requests()));
}

}  // namespace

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
  if (revision == 0) return;
  if (is_canary) {
    rollout_.of_new += requests;
    rollout_.new_since = std::min(rollout_.new_since, now);
    return;
  }
  rollout_.of_old += requests;
  rollout_.of_old_lately.add(requests, now);
  rollout_.old_until = now;
}

std::string CanaryComparison::verdict(const WorkloadRecord& record, bool is_inherited,
                                      Instant now) const {
  const auto margin = update_of(record.spec).error_threshold.share(kDefaultCanaryPercent);
  const RequestTally& of_new = rollout_.of_new;
  if (!margin || !is_compared(record) || rollout_.revision != record.revision ||
      of_new.failures() < kFailuresMin || now < rollout_.new_since + kWatchedAtLeast)
    return "";
  const bool runs_beside = rollout_.of_old.requests() >= kOldRequestsMin &&
                           rollout_.old_until > rollout_.new_since + kWatchedAtLeast / 2 &&
                           now < rollout_.old_until + kOldCountsFor;
  const RequestTally& of_old = runs_beside ? rollout_.of_old : before_.last();
  if (is_inherited && record.roll.stable != 0 && of_old.requests() < 1) {
    const bool mostly_fails =
        of_new.failures() >= kFailuresWithoutPast && of_new.failure_share() >= 0.5;
    return mostly_fails ? "it failed " + figure(of_new) +
                              " requests; the figures of the old revision were lost with the last "
                              "coordinator"
                        : "";
  }
  if (!fails_more(of_new, of_old, *margin, kEvidence)) return "";
  if (runs_beside && binds_clients(record.spec) && have_moved(rollout_.before, of_new, of_old))
    return "";
  // A dependency of both revisions may have failed a moment ago.
  const RequestTally lately = rollout_.of_old_lately.at(now);
  if (lately.requests() >= 1 && !fails_more(of_new, lately, *margin, 0)) return "";
  return "it failed " + figure(of_new) + " requests; " +
         (runs_beside ? "the old revision failed " : "before the change, the workload failed ") +
         figure(of_old);
}

}  // namespace muster::failover
