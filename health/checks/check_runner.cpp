#include "health/checks/check_runner.h"

#include <algorithm>

#include "base/problem.h"
#include "base/quantity.h"
#include "base/serving/check_message.h"

namespace muster::health {
namespace {

using std::chrono::milliseconds;

// spreads out the first runs of many new checks
constexpr Duration kBetweenFirstRuns = milliseconds(2);
// Waking a thread costs about as much as a probe, so checks with a long period start together.
constexpr Duration kStartGrid = milliseconds(100);
// the longest delay for reporting a new latency or message
constexpr Duration kRefreshAfter = std::chrono::seconds(5);
constexpr Duration kReportBatchDelay = milliseconds(20);
constexpr Duration kDefaultRetry = std::chrono::seconds(30);
constexpr int kInRowFactor = 3;  // multiplies failureThreshold while a target fails intermittently
constexpr Duration kLostAfter = std::chrono::seconds(2);  // counted from the end of the timeout
constexpr std::uint32_t kOverlappingRunsMax = 8;
constexpr std::size_t kUnspreadChecksMax = 16;
constexpr Duration kQuickRunMax = std::chrono::seconds(1);
// Restored checks wait this long for a coordinator before they run, because a check may have been
// deleted, or the node cordoned, while the agent was down.
constexpr Duration kAwaitCoordinator = std::chrono::seconds(3);
// A restored check is dropped if no order for it arrives this long after the registration. A new
// coordinator sends its orders in batches.
constexpr Duration kAwaitOrders = std::chrono::minutes(1);
// The delay before a save. Each save writes all checks, so the delay grows with their number, which
// keeps the cost per second bounded.
constexpr Duration kSaveAfter = milliseconds(100);
constexpr Duration kSaveDelayPerCheck = std::chrono::microseconds(500);
constexpr Duration kSaveRunsAfter = std::chrono::minutes(5);

std::size_t rank_of(CheckState state) { return static_cast<std::size_t>(state); }

// Runs of a network check may overlap, so that a timeout longer than the period does not slow it
// down.
std::uint32_t runs_at_once(const ProbeSpec& probe) {
  return is_local(probe.kind) ? 1 : kOverlappingRunsMax;
}

// Multiples of the golden ratio spread any number of checks evenly over a period.
Duration offset_in_period(std::size_t number, Duration period) {
  return number <= kUnspreadChecksMax
             ? Duration{0}
             : period / 1000 * static_cast<Duration::rep>(number * 618 % 1000);
}

bool is_ttl(const CheckSpec& spec) { return spec.probe.kind == ProbeKind::Heartbeat; }

// Whether a user applied this check. Other checks control traffic, and follow the rules of Consul
// or of a workload's probe.
bool is_user_check(const CheckSpec& spec) { return !spec.registered && spec.workload.empty(); }

// A warning counts as a success.
CheckState kind_of_run(CheckState state) {
  return state == CheckState::Warning ? CheckState::Passing : state;
}

}  // namespace

void CheckRunner::restore(std::vector<StoredCheck> stored, Instant now) {
  for (StoredCheck& one : stored) {
    SavedCheck saved{std::make_shared<const CheckOrder>(std::move(one.order)),
                     std::move(one.attempts), one.has_passed, std::move(one.runs),
                     std::move(one.unreported)};
    restored_.insert(saved.order->spec.name);
    saved_.put(saved.order->spec.name, saved);
    run_restored_at_ = now + kAwaitCoordinator;
  }
}

void CheckRunner::on_orders(const CheckOrders& orders, Instant now) {
  for (const std::string& name : orders.stop) stop(name, now);
  for (const CheckOrder& order : orders.run) {
    restored_.erase(order.spec.name);
    put(order, now);
  }
  for (const std::string& name : orders.repair) on_turn(name, false, now);
  for (const std::string& name : orders.repair_if_dead) on_turn(name, true, now);
}

void CheckRunner::stop(const std::string& name, Instant now) {
  if (saved_.contains(name)) save_soon(now);
  saved_.erase(name);
  const auto found = checks_.find(name);
  if (found == checks_.end()) return;
  due_times_.erase({found->second.due, name});
  checks_.erase(found);
  last_runs_.erase(name);
}

void CheckRunner::save_soon(Instant now) {
  ++changes_;
  save_at_ = std::min(
      save_at_, now + kSaveAfter + kSaveDelayPerCheck * static_cast<Duration::rep>(saved_.size()));
}

void CheckRunner::save_history(const Check& check, Instant now) {
  SavedCheck& saved = *saved_.edit(check.order->spec.name);
  saved.runs = check.runs;
  saved.unreported = check.report.unreported;
  save_soon(now);
}

void CheckRunner::save() {
  save_at_ = kNever;
  effects_.emplace_back(SaveChecks{saved_});
}

void CheckRunner::follow_restored(Instant now) {
  if (now >= drop_restored_at_) {
    drop_restored_at_ = kNever;
    for (const std::string& name : std::exchange(restored_, {})) stop(name, now);
  }
  if (now < run_restored_at_) return;
  run_restored_at_ = kNever;
  for (const std::string& name : restored_) {
    if (!saved_.contains(name) || checks_.contains(name)) continue;
    const SharedOrder order = saved_.at(name).order;
    // Secrets are kept in memory only, so a reboot loses them.
    const auto is_there = [&](const std::string& one) { return order->secrets.contains(one); };
    if (std::ranges::all_of(secrets_of(order->spec.probe), is_there)) put(*order, now);
  }
}

void CheckRunner::put(const CheckOrder& order, Instant now) {
  const ProbeSpec& probe = order.spec.probe;
  if (probe.period <= Duration{0}) return;  // the masters reject such a check
  Check& check = checks_[order.spec.name];
  // The order is unchanged, but the coordinator may have lost the last report.
  if (check.order && *check.order == order) return report(check, now + kReportBatchDelay);
  if (check.order) due_times_.erase({check.due, order.spec.name});
  const bool is_same_spec = check.order && check.order->spec == order.spec;
  // Planned downtime must not discard the last update of a TTL check: no run can replace it.
  if (is_same_spec && is_ttl(order.spec) && !order.planned.empty() &&
      check.report.state < CheckState::Unknown) {
    saved_.edit(order.spec.name)->order = check.order = std::make_shared<const CheckOrder>(order);
    check.report.stamp = order.stamp;
    save_soon(now);
    schedule(check, check.due);
    return report(check, now + kReportBatchDelay);
  }
  Check fresh{.order = std::make_shared<const CheckOrder>(order),
              .first_run = last_run_ + 1,
              .is_queued = check.is_queued,
              .unreported = check.unreported,
              .bad_in_row = check.bad_in_row,  // a new spec or secret does not count as recovery
              .report = {.name = {}, .stamp = order.stamp}};
  if (check.order && target_of(check.order->spec.probe) == target_of(probe)) {
    if (check.order->spec.failed_runs == order.spec.failed_runs)
      fresh.intermittent = check.intermittent;
    fresh.first_failure_at = check.first_failure_at;
    fresh.streak = check.streak;
    fresh.last_failure = std::move(check.last_failure);
    fresh.report.recent = std::move(check.report.recent);
    fresh.report.running_since = check.report.running_since;
  }
  if (const auto saved = saved_.find(order.spec.name);
      saved != saved_.end() && target_of(saved->second.order->spec.probe) == target_of(probe)) {
    fresh.runs = check.order ? check.runs : saved->second.runs;
    fresh.report.unreported = saved->second.unreported;
  }
  check = std::move(fresh);
  if (!saved_.contains(order.spec.name)) saved_.put(order.spec.name, {});
  saved_.edit(order.spec.name)->order = check.order;
  save_history(check, now);
  last_runs_.erase(order.spec.name);
  if (is_ttl(order.spec)) return schedule(check, now + probe.period);
  // Programs run for seconds, so kBetweenFirstRuns is too short to spread them. Each exec check
  // gets its own offset in the period.
  if (probe.kind == ProbeKind::Exec) check.advance = offset_in_period(checks_.size(), probe.period);
  next_first_run_ = std::max(next_first_run_ + kBetweenFirstRuns, now);
  const Duration delay = is_same_spec && !order.planned.empty() ? Duration{0} : probe.initial_delay;
  schedule(check, now + delay + (next_first_run_ - now) % probe.period);
}

void CheckRunner::schedule(Check& check, Instant due) {
  const Duration period = check.order->spec.probe.period;
  const bool on_grid =
      !is_ttl(check.order->spec) && period >= 50 * kStartGrid && period % kStartGrid == Duration{0};
  check.due = on_grid ? due - due.time_since_epoch() % kStartGrid : due;
  due_times_.emplace(check.due, check.order->spec.name);
}

void CheckRunner::on_registered(Instant now) {
  registered_at_ = now;
  run_restored_at_ = kNever;
  if (!restored_.empty()) drop_restored_at_ = now + kAwaitOrders;
  for (auto& [name, check] : checks_) report(check, now);
}

void CheckRunner::on_coordinator_lost(Instant now) {
  registered_at_ = kNever;
  if (std::exchange(drop_restored_at_, kNever) != kNever)
    run_restored_at_ = now + kAwaitCoordinator;
}

void CheckRunner::tick(Instant now) {
  follow_restored(now);
  if (now >= save_at_) save();
  while (!due_times_.empty() && due_times_.begin()->first <= now) {
    Check& check = checks_.at(std::string(due_times_.begin()->second));
    due_times_.erase(due_times_.begin());
    const ProbeSpec& probe = check.order->spec.probe;
    // The check keeps its offset in the period, however late this run is.
    const Duration late = now - check.due + std::exchange(check.advance, Duration{0});
    schedule(check, now + probe.period - late % probe.period);
    if (is_ttl(check.order->spec)) {
      ++changes_;
      apply_result(check, failed("TTL expired"), now);
    } else if (const std::string why = why_check_forbidden(check.order->spec, rights_);
               !why.empty()) {
      apply_result(check, not_run(why), now);
    } else if (check.running < runs_at_once(probe)) {
      start(check, now);
    } else {
      check.is_late = true;
      if (now > check.started_at + probe.timeout + kLostAfter)
        apply_result(check, not_run("the last run has not ended, although it was killed"), now);
    }
  }
}

RunSlots& CheckRunner::slots_for(ProbeKind kind) {
  if (kind == ProbeKind::Exec) return programs_;
  return is_local(kind) ? local_probes_ : network_probes_;
}

void CheckRunner::start(Check& check, Instant now) {
  check.is_late = false;
  RunSlots& slots = slots_for(check.order->spec.probe.kind);
  if (slots.is_full()) {
    if (!std::exchange(check.is_queued, true))
      slots.enqueue(check.order->spec.name, check.is_quick);
    return;
  }
  check.is_queued = false;  // its kind may have changed while it waited for another slot
  ++check.running;
  check.started_at = now;
  slots.take(++last_run_);
  effects_.emplace_back(RunCheck{check.order, last_run_});
}

void CheckRunner::start_queued(RunSlots& slots, Instant now) {
  while (const std::optional<std::string> name = slots.dequeue()) {
    const auto found = checks_.find(*name);
    if (found == checks_.end() || !std::exchange(found->second.is_queued, false)) continue;
    const CheckSpec& spec = found->second.order->spec;
    if (!is_ttl(spec) && why_check_forbidden(spec, rights_).empty()) start(found->second, now);
  }
}

void CheckRunner::on(const CheckEnded& event, Instant now) {
  for (RunSlots* slots : {&programs_, &network_probes_, &local_probes_}) {
    slots->release(event.run);
    start_queued(*slots, now);
  }
  const auto found = checks_.find(event.check);
  if (found == checks_.end() || event.run < found->second.first_run) return;
  Check& check = found->second;
  --check.running;
  check.is_quick = now - check.started_at < kQuickRunMax;
  if (event.run > check.counted_run) {
    check.counted_run = event.run;
    apply_result(check, event.result, now);
  }
  if (check.is_late) start(check, now);
}

void CheckRunner::on(const TtlUpdated& event, Instant now) {
  if (!saved_.contains(event.check)) return;
  const SharedOrder order = saved_.at(event.check).order;
  if (!is_ttl(order->spec)) return;
  // the check was restored, and has not run yet
  if (!checks_.contains(event.check)) put(*order, now);
  const auto found = checks_.find(event.check);
  if (found == checks_.end()) return;
  Check& check = found->second;
  due_times_.erase({check.due, event.check});
  schedule(check, now + order->spec.probe.period);
  const CheckReport& reported = check.report;
  if (!reported.decided || reported.state != event.state ||
      reported.message != check_message(event.output))
    ++changes_;
  apply_result(check, {event.state, event.output}, now);
}

void CheckRunner::apply_result(Check& check, ProbeResult result, Instant now) {
  CheckReport& reported = check.report;
  const bool is_first = reported.ran_at == WallTime{};
  if (result.restarts && check.restarts.add(*result.restarts, now))
    result.worsen(CheckState::Warning, "systemd restarts it again and again");
  if (result.state <= CheckState::Warning) note_pass(check, now);
  check.answer.add_to(result, check.order->secrets,
                      reported.decided && reported.state != CheckState::Passing);
  result.message = redacted_check_message(result.message, check.order->secrets);
  record_run(check, result, now);
  const bool has_failed = reported.decided && reported.state == CheckState::Failing;
  const bool changed = advance_state(check, result.state);
  if (changed) note_change(check, has_failed, now);
  if (check.intermittent.is_active() && reported.state == check.intermittent.level()) {
    reported.message = check_message("many recent runs failed: " + check.last_failure);
  } else if (changed || !reported.decided || result.state == reported.state) {
    // a single run that disagrees with the state must not set the message
    reported.message = result.message;
  }
  schedule_retry(check, result.state, now);
  reported.took = result.took;
  reported.ran_at = wall_.wall_at(now);
  if (changed) check.action.on_state_changed();
  const bool fails =
      reported.decided && reported.state == CheckState::Failing && result.state == reported.state;
  if (fails && check.order->spec.on_failure && !is_within(check.order->planned, reported.ran_at))
    ask_for_repair(check, now);
  report_action(check, now);
  report(check, now + (changed || is_first ? kReportBatchDelay : kRefreshAfter));
  last_runs_.put(check.order->spec.name,
                 {check.order, std::move(result),
                  reported.decided ? std::optional(reported.state) : std::nullopt});
}

void CheckRunner::note_change(Check& check, bool has_failed, Instant now) {
  const Instant before = std::exchange(check.state_since, start_of_state(check, now));
  if (!is_user_check(check.order->spec)) return;
  TimeSpans& unreported = check.report.unreported;
  if (has_failed && registered_at_ == kNever) {
    if (unreported.size() == kCheckOutagesMax) unreported.erase(unreported.begin());
    unreported.push_back({wall_.wall_at(before), wall_.wall_at(check.state_since)});
  }
  if (has_failed || check.report.state == CheckState::Failing) save_history(check, now);
}

void CheckRunner::record_run(Check& check, const ProbeResult& result, Instant now) {
  const CheckSpec& spec = check.order->spec;
  append_run(check.report.recent, {result.state, result.took});
  if (check.report.running_since == WallTime{}) check.report.running_since = wall_.wall_at(now);
  if (check.streak.kind != kind_of_run(result.state))
    check.streak = {kind_of_run(result.state), now - result.took};
  if (result.state == CheckState::Unknown) return;
  const bool failed = result.state == CheckState::Failing;
  const HourOfRuns total = count_run(check.runs, !failed, wall_.wall_at(now));
  check.report.runs = total.all;
  check.report.good_runs = total.good;
  if (!is_user_check(spec)) return;
  if (registered_at_ < now - kAwaitOrders) check.report.unreported.clear();
  // The first run of an hour stores the hour before it, together with those of the other checks.
  if (check.runs.size() > 1 && check.runs.back().all == 1) {
    saved_.edit(spec.name)->runs = check.runs;
    save_at_ = std::min(save_at_, now + kSaveRunsAfter);
  }
  if (is_within(check.order->planned, wall_.wall_at(now))) {
    check.intermittent = {};  // failures during planned downtime must not affect the state after it
    return;
  }
  if (failed) check.last_failure = result.message;
  if (!check.intermittent.has_failures()) check.first_failure_at = now - result.took;
  check.intermittent.add(failed, spec.failed_runs ? *spec.failed_runs : FailedRuns{},
                         spec.probe.failure_threshold);
}

Instant CheckRunner::start_of_state(const Check& check, Instant now) {
  const CheckSpec& spec = check.order->spec;
  const Instant since =
      check.streak.kind == kind_of_run(check.report.state) ? check.streak.since : now;
  if (check.intermittent.level() != CheckState::Failing) return since;
  // Only the failures within the window have led to the state.
  const std::uint32_t window = (spec.failed_runs ? *spec.failed_runs : FailedRuns{}).window;
  return std::min(since, std::max(check.first_failure_at, now - spec.probe.period * window));
}

// Shortens the delay between runs until a result agrees with the state. While the check then does
// not pass, the delay doubles with each run.
void CheckRunner::schedule_retry(Check& check, CheckState seen, Instant now) {
  const CheckSpec& spec = check.order->spec;
  const CheckReport& reported = check.report;
  const Duration retry = spec.retry != Duration{0} ? spec.retry : kDefaultRetry;
  const bool is_settled = reported.decided && reported.state == seen;
  if (!is_user_check(spec) || retry >= spec.probe.period ||
      (is_settled && seen == CheckState::Passing)) {
    check.retry_after = {};
    return;
  }
  check.retry_after =
      is_settled ? std::clamp(2 * check.retry_after, retry, spec.probe.period) : retry;
  const Instant due = std::max(now, check.started_at + check.retry_after);
  if (due >= check.due) return;
  due_times_.erase({check.due, spec.name});
  // Afterwards the check returns to its offset in the period, so checks that failed together spread
  // out again.
  check.advance = (spec.probe.period - (check.due - due) % spec.probe.period + check.advance) %
                  spec.probe.period;
  schedule(check, due);
}

bool CheckRunner::advance_state(Check& check, CheckState seen) {
  const CheckSpec& spec = check.order->spec;
  CheckReport& reported = check.report;
  // An endpoint gets no traffic until it has a state, so its first result counts immediately.
  const bool at_once = !reported.decided && !spec.workload.empty();
  // While failures are frequent, a few consecutive failures do not indicate a change.
  const int failures =
      at_once ? 1
              : spec.probe.failure_threshold * (check.intermittent.is_active() ? kInRowFactor : 1);
  const int successes = at_once ? 1 : spec.probe.success_threshold;
  std::optional<CheckState> next;
  for (const CheckState level : {CheckState::Warning, CheckState::Unknown, CheckState::Failing}) {
    int& in_row = check.bad_in_row[rank_of(level)];
    in_row = seen >= level ? std::min(in_row + 1, kInRowFactor * spec.probe.failure_threshold) : 0;
    if (in_row >= failures && (!reported.decided || level > reported.state)) next = level;
  }
  const std::uint32_t warn_after = spec.registered ? spec.registered->failures_before_warning : 0;
  if (!next && warn_after != 0 && reported.decided && reported.state == CheckState::Passing &&
      std::cmp_greater_equal(check.bad_in_row[rank_of(CheckState::Failing)], warn_after))
    next = CheckState::Warning;
  const bool is_better = reported.decided ? seen < reported.state : seen == CheckState::Passing;
  check.better_in_row = is_better ? std::min(check.better_in_row + 1, failures + successes) : 0;
  if (check.better_in_row >= (seen == CheckState::Unknown ? failures : successes)) next = seen;
  if (check.intermittent.is_active()) {
    const CheckState least = check.intermittent.level();
    next = std::max(next.value_or(reported.decided ? reported.state : least), least);
    if (reported.decided && next == reported.state) return false;
  }
  if (!next) return false;
  check.better_in_row = 0;
  reported.decided = true;
  reported.state = *next;
  return true;
}

void CheckRunner::report(Check& check, Instant by) {
  if (!std::exchange(check.unreported, true)) unreported_.push_back(check.order->spec.name);
  report_at_ = std::min(report_at_, by);
}

std::vector<CheckReports> CheckRunner::take_reports(Instant now) {
  if (now < report_at_) return {};
  report_at_ = kNever;
  std::vector<CheckReports> frames;
  for (std::string& name : std::exchange(unreported_, {})) {
    const auto found = checks_.find(name);
    if (found == checks_.end() || !std::exchange(found->second.unreported, false)) continue;
    if (frames.empty() || frames.back().items.size() == kChecksAtOnceMax) frames.emplace_back();
    CheckReport& item = frames.back().items.emplace_back(found->second.report);
    item.name = std::move(name);
    if (item.decided) item.age = now - found->second.state_since;
  }
  return frames;
}

Instant CheckRunner::deadline(bool connected) const {
  return std::min({due_times_.empty() ? kNever : due_times_.begin()->first,
                   connected ? report_at_ : kNever, save_at_, run_restored_at_, drop_restored_at_});
}

}  // namespace muster::health
