#include "workloads/restart_policy.h"

#include <algorithm>
#include <utility>

namespace muster::workloads {

using Next = AfterExit::Next;

constexpr Duration kFirstGoodRun = std::chrono::seconds(1);

AfterExit RestartPolicy::on_exit(bool failed, Duration ran, Instant now, bool served) {
  if (spec_.when == RestartWhen::Never) return {Next::Done};
  if (spec_.when == RestartWhen::OnFailure && !failed) return {Next::Done};
  // So a program that keeps crashing is not started more often than with the delay.
  const Duration good_run = std::exchange(has_exited_, true) ? spec_.initial : kFirstGoodRun;
  const bool at_once = spec_.is_immediate() && served && ran >= good_run;
  const bool has_worked = !failed && served && ran >= kFirstGoodRun;
  if (at_once || has_worked || ran >= 2 * spec_.cap) start_over();
  const bool continues = has_worked && spec_.is_immediate() && spec_.attempts == 0;
  short_runs_ = continues && ran < spec_.initial ? std::min(short_runs_ + 1, kShortRunsMax) : 0;
  if (continues) return {Next::Continue};
  if (used_up(now)) return {Next::GiveUp};
  if (at_once) return start_after(Duration{0}, now);
  return start_after(take_wait(), now);
}

Duration RestartPolicy::take_wait() { return std::exchange(wait_, std::min(2 * wait_, spec_.cap)); }

AfterExit RestartPolicy::on_not_started(Instant now) {
  return used_up(now) ? AfterExit{Next::GiveUp} : start_after(spec_.initial, now);
}

AfterExit RestartPolicy::start_after(Duration wait, Instant now) {
  if (spec_.attempts != 0 && spec_.interval == Duration{0}) ++restarts_;
  if (spec_.attempts != 0 && spec_.interval != Duration{0}) recent_.push_back(now + wait);
  return {Next::Start, wait};
}

bool RestartPolicy::used_up(Instant now) {
  if (spec_.attempts == 0) return false;
  if (spec_.interval == Duration{0}) return restarts_ >= spec_.attempts;
  while (!recent_.empty() && now - recent_.front() >= spec_.interval) recent_.pop_front();
  return recent_.size() >= spec_.attempts;
}

}  // namespace muster::workloads
