// Runs the onFailure actions of CheckRunner's checks, when it is this node's turn.
#include <tuple>

#include "base/serving/check_message.h"
#include "health/checks/check_runner.h"

namespace muster::health {
namespace {

constexpr std::chrono::seconds kRunIsFreshFor{2};

// Whether a failure means that something is missing on this node. Other probes also fail for a
// program that still serves some of its clients.
bool finds_only_the_dead(const ProbeSpec& probe) {
  return probe.kind == ProbeKind::Unit || probe.kind == ProbeKind::Process ||
         (probe.kind == ProbeKind::File && options_of(probe).max_age == Duration{0});
}

}  // namespace

void CheckRunner::note_pass(Check& check, Instant now) {
  const CheckSpec& spec = check.order->spec;
  check.action.on_passed(now);
  if (saved_.at(spec.name).has_passed) return;
  saved_.edit(spec.name)->has_passed = true;
  save_soon(now);
}

// Without a coordinator nobody hands out turns, so only what is dead is repaired.
void CheckRunner::ask_for_repair(Check& check, Instant now) {
  const CheckSpec& spec = check.order->spec;
  check.action.on_failed(spec, rights_, saved_.at(spec.name).has_passed,
                         saved_.edit(spec.name)->attempts, {now, wall_.wall_at(now)});
  if (!check.action.is_wanted()) return;
  if (!check.order->takes_turns) return start_action(check, false, now);
  registered_at_ == kNever ? start_action(check, true, now) : report(check, now);
}

void CheckRunner::on_turn(const std::string& name, bool only_if_dead, Instant now) {
  const auto found = checks_.find(name);
  if (found == checks_.end()) return;
  Check& check = found->second;
  // The target may have recovered since an older run.
  if (!check.action.is_wanted() || is_within(check.order->planned, wall_.wall_at(now)) ||
      std::chrono::abs(wall_.wall_at(now) - check.report.ran_at) > kRunIsFreshFor)
    return;
  start_action(check, only_if_dead, now);
  report_action(check, now);
}

void CheckRunner::start_action(Check& check, bool only_if_dead, Instant now) {
  const CheckSpec& spec = check.order->spec;
  if (only_if_dead && spec.on_failure->restart_unit.empty() && !finds_only_the_dead(spec.probe))
    return;
  check.action.start(spec, ++last_run_, saved_.edit(spec.name)->attempts, wall_.wall_at(now));
  save();
  effects_.emplace_back(RunAction{check.order, last_run_, check.report.message,
                                  check.action.start_time(spec, now), only_if_dead});
}

void CheckRunner::on(const ActionEnded& event, Instant now) {
  const auto found = checks_.find(event.check);
  if (found == checks_.end() || !found->second.action.is_running(event.run)) return;
  Check& check = found->second;
  check.action.on_ended(check.order->spec, event, saved_.edit(event.check)->attempts, now);
  if (event.is_put_off) save_soon(now);
  report_action(check, now);
}

void CheckRunner::report_action(Check& check, Instant now) {
  CheckReport& reported = check.report;
  const auto current = std::tuple(check_message(check.action.text()), check.action.is_wanted(),
                                  check.action.is_repairing());
  auto known = std::tie(reported.action, reported.wants_repair, reported.is_repairing);
  if (known == current) return;
  known = current;
  report(check, now);
}

}  // namespace muster::health
