#include "failover/jobs/cron_scheduler.h"

#include <algorithm>

#include "base/quantity.h"
#include "base/query/crontab.h"

namespace muster::failover {
namespace {

using std::chrono::milliseconds;

// limits the scheduled times that one plan handles; the next plan follows immediately
constexpr std::size_t kTimesAtOnce = 1000;
constexpr milliseconds kAskAgain{250};
// A clock that goes back by more than this was wrong, as in cron(8), so the scheduled times repeat.
constexpr std::chrono::hours kCorrection{3};

struct Passed {  // the scheduled times within an interval
  std::uint32_t count = 0;
  WallTime latest{};
  WallTime before_latest{};
  WallTime next{};
};

Passed passed_between(const Crontab& line, const Zone& zone, WallTime after, WallTime at) {
  Passed passed;
  const auto walk = [&](WallTime from, std::uint32_t most) {
    std::uint32_t count = 0;
    for (passed.next = next_time(line, zone, from); passed.next <= at && count < most; ++count) {
      passed.before_latest = std::exchange(passed.latest, passed.next);
      passed.next = next_time(line, zone, passed.next);
    }
    return count;
  };
  passed.count = walk(after, kMissedCountedMax);
  if (passed.next > at) return passed;
  // The interval may span years, so the last two times are searched from its end.
  for (milliseconds back = std::chrono::hours(1); walk(std::max(after, at - back), UINT32_MAX) < 2;)
    back *= 2;
  ++passed.count;
  return passed;
}

}  // namespace

void CronScheduler::follow(const ClusterState& state, WallTime at) {
  state.jobs.changes_since(jobs_, [&](const auto* was, const auto* is) {
    if (was != nullptr) {
      due_.erase({was->second.next, was->first});
      due_.erase({WallTime{}, was->first});
    }
    if (is == nullptr || is->second.suspended ||
        state.workloads.at(is->first).spec.job->schedule.empty())
      return;
    due_.emplace(is->second.last > at + kCorrection ? WallTime{} : is->second.next, is->first);
  });
  jobs_ = state.jobs;
}

Result<Zone> CronScheduler::zone_of(const std::string& name) {
  if (name.empty()) return Zone();
  if (const auto found = known_.find(name); found != known_.end()) return found->second;
  if (!zones_) return fail(Code::NotFound, "it knows no time zones");
  return zones_(name).map([&](const Zone& zone) { return known_[name] = zone; });
}

std::optional<KeepSchedule> CronScheduler::plan_for(const WorkloadRecord& record,
                                                    const JobRecord& job, WallTime restored_at,
                                                    WallTime at, Plan& out) {
  const std::string& name = record.spec.name;
  const JobSpec& spec = *record.spec.job;
  const Result<Zone> zone = zone_of(spec.time_zone);
  const Result<Crontab> line = parse_crontab(spec.schedule);
  if (!zone || !line) {
    out.waits[name] = "the coordinator begins no run: " + (zone ? line.error() : zone.error()).text;
    return std::nullopt;
  }
  const WallTime last = job.last > at + kCorrection ? at : job.last;
  const Passed passed = passed_between(*line, *zone, last, at);
  KeepSchedule keep{
      .workload = name, .revision = record.revision, .until = last, .next = passed.next};
  if (passed.count != 0) {
    const Duration deadline = starting_deadline_of(spec);
    const WallTime too_late = passed.latest + std::chrono::ceil<milliseconds>(deadline);
    // A restore time that lies far in the future came from a wrong clock.
    const bool may_have_run = passed.latest <= restored_at && restored_at <= at + kCorrection;
    const bool late = may_have_run || at > too_late;
    const std::size_t most = spec.overlap == Overlap::Forbid ? 1 : kRunningMax;
    const bool busy =
        record.unmanaged || (spec.overlap != Overlap::Replace && job.running() >= most);
    const std::string why = record.unmanaged ? "it is not managed" : "the run before has not ended";
    keep.begins = !late && !busy;
    keep.missed = std::min(passed.count - (late ? 0 : 1), kMissedCountedMax);
    if (keep.missed != 0) {
      keep.missed_at = late ? passed.latest : passed.before_latest;
      keep.why = may_have_run ? kOutcomeLostInRestore
                 : late       ? "its startingDeadline of " + duration_text(deadline) + " is over"
                 : busy       ? why
                              : "only the latest is made up";
    }
    if (late || !busy) {
      keep.until = passed.latest;
    } else {
      keep.until = std::max(last, keep.missed_at);
      keep.next = passed.latest;
      out.waits[name] = "its run for " + utc_text(passed.latest) + " is due, and " + why;
      out.wake_at(too_late + milliseconds(1));
    }
  }
  out.wake_at(passed.next);
  return keep.until != job.last || keep.next != job.next ? std::optional(keep) : std::nullopt;
}

Plan CronScheduler::plan(const ClusterState& state, WallTime at, const std::string& doubt) {
  follow(state, at);
  Plan out;
  std::size_t times = 0;
  for (const auto& [due, name] : due_) {
    if (due > at) out.wake_at(due);
    if (due > at || times >= kTimesAtOnce) break;
    if (!doubt.empty()) {
      out.waits[name] = doubt;
      out.wake_at(at + kAskAgain);
    } else if (const auto keep = plan_for(state.workloads.at(name), state.jobs.at(name),
                                          state.restored_at, at, out)) {
      times += 1 + keep->missed / 10;
      out.commands.emplace_back(*keep);
    }
  }
  return out;
}

}  // namespace muster::failover
