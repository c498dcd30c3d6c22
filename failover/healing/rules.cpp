#include "failover/healing/rules.h"

#include <algorithm>

#include "base/model/fitness.h"
#include "failover/placement/instances.h"
#include "failover/placement/plan.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kMargin = seconds(8);  // added to twice the time that a start has needed
constexpr Duration kAfterCrash = seconds(1);
constexpr Duration kRecoveryAfterCrash = seconds(40);
constexpr Duration kFirstDelay = seconds(30);
constexpr Duration kDelayMax = minutes(30);

// The first `free` tries have no delay. Each later try waits twice as long as the one before.
WallTime next_try(const TryCount& tries, std::uint32_t free, Duration first_delay) {
  const std::uint32_t unsuccessful = tries.open + tries.failed;
  // Successful tries show that a node is at fault, and many more of its instances may need healing.
  const std::uint32_t earned = tries.failed < free ? 2 * tries.won : 0;
  if (unsuccessful < free + earned) return {};
  const std::uint32_t doublings = std::min(unsuccessful - free - earned, 8U);
  return tries.last + in_ms(std::min(first_delay * (1U << doublings), kDelayMax));
}

}  // namespace

bool may_heal(const WorkloadSpec& spec) {
  return spec.restart.elsewhere != false && spec.restart.when == RestartWhen::Always && !spec.job &&
         !spec.on_every_node && spec.driver != kNoDriver;
}

bool may_be_replaced(const WorkloadRecord& record, const Placement& placement) {
  const Cause cause = unready_cause_of(record, placement);
  return may_end(action_for(record.spec, cause)) &&
         (cause != Cause::Unready || placement.status.excluded != Excluded::Unreachable);
}

StartHistory history_of(const WorkloadRecord& record, const Placements& placed,
                        std::uint64_t revision, WallTime now) {
  const WorkloadRollout& roll = record.roll;
  const bool was_whole = revision == record.revision
                             ? roll.stage == Stage::Done || roll.rollback_to != 0
                             : revision == roll.stable;
  // A revision that changes only files inherits the ready instances and their history.
  const bool is_rolling_out = roll.open() && revision == record.revision;
  bool proven = was_whole || (record.start_time.revision == revision && !is_rolling_out);
  std::uint32_t ms = record.start_time.ms;
  for (const Placement* placement : placed) {
    if (!placement->was_ready &&
        !counts_as_ready(spec_of(record, placement->revision), *placement, now))
      continue;
    const bool has_shown = !is_rolling_out || (is_new(record, *placement) &&
                                               (placement->rollout_health != RolloutHealth::None ||
                                                !took_change_in_place(record, *placement)));
    proven = proven || (placement->revision == revision && has_shown);
    ms = std::max(ms, start_ms_of(*placement));
  }
  return {proven, std::chrono::milliseconds(ms)};
}

bool has_failed_at_once(const Placement& placement) {
  return !placement.was_ready && (is_failing(placement) || placement.status.restarts != 0);
}

Duration bound_of(const WorkloadSpec& spec, const Placement& placement,
                  const StartHistory& history) {
  if (placement.status.phase == Phase::Pending) return kMargin;
  // A restart delay that the operator has configured is not a fault.
  const Duration delay = spec.restart.is_immediate() ? Duration{0} : spec.restart.initial;
  if (!placement.was_ready && is_failing(placement)) return kAfterCrash + delay;
  Duration bound = 2 * history.took + kMargin + (is_failing(placement) ? delay : Duration{0});
  if (!history.proven && !has_failed_at_once(placement))
    bound = std::max(2 * history.took, update_of(spec).deadline / 2);
  const bool starts = !is_failing(placement) && !placement.status.was_ready;
  // An exclusive second instance would stop a program that is still recovering from its crash.
  if (starts && placement.exclusive && placement.was_ready && placement.status.pid != 0)
    bound = std::max(bound, kRecoveryAfterCrash);
  if (!starts) return bound;
  const Duration until_alive =
      spec.readiness || spec.group ? Duration{0} : first_start_allowance(spec);
  return std::max(bound, spec.startup ? longest_start(*spec.startup) : until_alive);
}

Duration least_bound_of_second(std::uint32_t failed) {
  return std::min(kFirstDelay * (1U << std::min(failed, 8U)), kDelayMax);
}

// Without a readiness probe, this time also shows whether the second instance exits like the first.
Duration recovery_time_of(const WorkloadSpec& spec) {
  const Duration probing = spec.readiness
                               ? spec.readiness->period * spec.readiness->success_threshold
                               : kDefaultRestartDelay;
  return probing + seconds(1);
}

void TryCount::add(SecondTry::Outcome outcome, WallTime at) {
  using enum SecondTry::Outcome;
  ++(outcome == Open ? open : outcome == Won ? won : failed);
  last = std::max(last, at);
}

WallTime next_try_of_workload(const TryCount& tries) { return next_try(tries, 1, kFirstDelay); }
WallTime next_try_of_cluster(const TryCount& tries) { return next_try(tries, 3, minutes(2)); }

}  // namespace muster::failover
