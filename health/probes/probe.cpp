#include "health/probes/probe.h"

#include <algorithm>
#include <array>
#include <utility>

namespace muster::health {
namespace {

constexpr int kProberRetriesMax = 3;

// An answer that comes so long after the driver's own time limit was not slow: the machine slept or
// starves, and whatever it says may be about that.
constexpr Duration kAnswerGrace = std::chrono::milliseconds(500);

// How long failures may be excused: as long as the longer of both.
constexpr Duration kExcusedFor = std::chrono::minutes(2);
constexpr int kExcusedChecks = 10;

constexpr Duration kKnownWithin = std::chrono::seconds(1);  // whether what ran before is ready

// Extra checks add an eighth to the time that a start takes, within these bounds.
constexpr Duration kExtraGapMin = std::chrono::milliseconds(50);
constexpr Duration kExtraGapMinIfBusy = std::chrono::milliseconds(250);
constexpr Duration kExtraGapMax = std::chrono::seconds(1);
constexpr Duration kExtraChecksFor = std::chrono::minutes(5);

// Waking a thread costs about as much as a check. So checks that are due at nearly the same time
// begin together: once a probe comes sooner by less than a beat, a fiftieth of its period at most.
constexpr std::array<Duration, 2> kBeats{std::chrono::milliseconds(200),
                                         std::chrono::milliseconds(40)};

Instant on_the_beat(Instant due, Duration period) {
  for (const Duration beat : kBeats) {
    const bool fits = period >= 50 * beat && period % beat == Duration::zero();
    if (fits) return due - (due - Instant{}) % beat;
  }
  return due;
}

bool first_value(ProbeRole role) { return role == ProbeRole::Liveness; }

}  // namespace

std::string_view to_text(CheckResult result) {
  switch (result) {
    case CheckResult::Passed: return "success";
    case CheckResult::Failed: return "failure";
    case CheckResult::NotMade: break;
  }
  return "error";
}

std::string_view to_text(ProbeRole role) {
  switch (role) {
    case ProbeRole::Startup: return "startup";
    case ProbeRole::Liveness: return "liveness";
    case ProbeRole::Readiness: break;
  }
  return "readiness";
}

Probe::Probe(const ProbeSpec& spec, ProbeRole role, Instant now, Rng& rng, bool spread)
    : spec_(spec),
      role_(role),
      next_start_(now + spec.initial_delay),
      refusals_left_(spread ? 1 : 0),
      passing_(first_value(role)) {
  if (!spread && role != ProbeRole::Liveness) quick_since_ = next_start_;
  if (!spread) return;
  const bool soon = role == ProbeRole::Readiness;
  next_start_ += rng.below(soon ? std::min(spec.period, kKnownWithin) : spec.period);
  if (soon) sooner_ = rng.below(spec.period);
}

void Probe::tick(Instant now) {
  if (overdue(now)) {
    running_.reset();
    prober_errors_ = 0;
  }
  if (!running_ && !on_hold_ && now >= std::min(next_start_, extra_at_)) start(now);
}

void Probe::start(Instant now) {
  running_ = StartCheck{++last_id_, now + spec_.timeout};
  effects_.emplace_back(*running_);
  extra_at_ = kNever;
  is_extra_ = now < next_start_;
  if (is_extra_) return;
  // Each keeps its own moment of the period, however late it is: else all that were late together
  // would come together from then on.
  const Duration late = std::max(Duration::zero(), now - next_start_) % spec_.period;
  next_start_ = now + spec_.period - std::max(late, std::exchange(sooner_, Duration::zero()));
  next_start_ = on_the_beat(next_start_, spec_.period);
}

void Probe::on_result(std::uint64_t id, CheckResult result, Instant now, bool excused,
                      bool timed_out) {
  if (!running_ || running_->id != id) return;
  if (overdue(now)) result = CheckResult::NotMade;
  running_.reset();
  has_passed_ = has_passed_ || result == CheckResult::Passed;
  if (result == CheckResult::Failed) plan_extra(excused, now);
  if (is_extra_ && result != CheckResult::Passed) return;
  if (is_extra_) next_start_ = now + spec_.period;
  if (result == CheckResult::NotMade && prober_errors_++ < kProberRetriesMax) {
    sooner_ = std::clamp(now + spec_.period - next_start_, Duration::zero(), spec_.period);
    next_start_ = now;
    return;
  }
  prober_errors_ = 0;
  if (result == CheckResult::NotMade) return;
  held_ = hold(result, excused, now);
  if (!held_) count(result == CheckResult::Passed, timed_out, now);
}

// A busy machine gets fewer of them.
void Probe::plan_extra(bool excused, Instant now) {
  if (has_passed_ || quick_since_ == kNever || now - quick_since_ > kExtraChecksFor) return;
  const Duration least = excused ? kExtraGapMinIfBusy : kExtraGapMin;
  extra_at_ = now + std::clamp((now - quick_since_) / 8, least, kExtraGapMax);
}

bool Probe::hold(CheckResult result, bool excused, Instant now) {
  failing_since_ = result == CheckResult::Passed ? kNever : std::min(failing_since_, now);
  if (!excused || failing_since_ == kNever || role_ == ProbeRole::Readiness) return false;
  return now - failing_since_ < std::max(kExcusedFor, kExcusedChecks * spec_.period);
}

bool Probe::overdue(Instant now) const {
  return running_ && now >= running_->give_up_at + kAnswerGrace;
}

void Probe::reset(Instant now) {
  next_start_ = now + spec_.initial_delay;
  quick_since_ = role_ == ProbeRole::Liveness ? kNever : next_start_;
  extra_at_ = kNever;
  start_ends_ = Instant::min();
  has_passed_ = false;
  running_.reset();
  streak_ = 0;
  refusals_left_ = 0;
  prober_errors_ = 0;
  passing_ = first_value(role_);
  failing_since_ = kNever;
  held_ = false;
  on_hold_ = false;
  effects_.clear();
}

void Probe::allow_start(Instant until, Instant now) {
  start_ends_ = until;
  quick_since_ = next_start_ = now;
}

void Probe::adopt(bool passing) {
  passing_ = passing;
  refusals_left_ = passing ? spec_.failure_threshold : 0;
}

Instant Probe::deadline() const {
  if (running_) return running_->give_up_at + kAnswerGrace;
  return on_hold_ ? kNever : std::min(next_start_, extra_at_);
}

std::vector<ProbeEffect> Probe::take_effects() { return std::exchange(effects_, {}); }

void Probe::count(bool passed, bool timed_out, Instant now) {
  const bool is_starting = !has_passed_ && now < start_ends_;
  streak_ = passed ? std::max(streak_, 0) + 1 : std::min(streak_, 0) - 1;
  streak_ = std::clamp(streak_, -spec_.failure_threshold, spec_.success_threshold);
  const bool settled =
      streak_ >= spec_.success_threshold || (-streak_ >= spec_.failure_threshold && !is_starting);
  const bool next = settled ? passed : passing_;
  has_timed_out_ = has_timed_out_ || timed_out;
  if (!passed && !timed_out) {
    refusals_left_ = std::max(refusals_left_ - 1, 0);
  } else if (next || refusals_left_ > 0) {
    refusals_left_ = spec_.failure_threshold;
  }
  // Whoever waits for a start hears also that there was none.
  const bool news = next != passing_ || (settled && role_ == ProbeRole::Startup);
  if (!news) return;
  passing_ = next;
  on_hold_ = role_ == ProbeRole::Startup || (role_ == ProbeRole::Liveness && !passing_);
  effects_.emplace_back(VerdictChanged{next});
}

}  // namespace muster::health
