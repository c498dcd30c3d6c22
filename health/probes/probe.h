// Is one copy of a workload alive, and is it ready? Decided from the results of its checks.
//
// A core: no clock, socket or thread; owned by the control thread. A driver (curl_prober,
// posix_exec in the agent, World in the simulator) runs the checks that it asks for. It never
// restarts anything: it says what it sees. Rules as in Kubernetes (docs/WORKLOADS.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "base/model/workload.h"
#include "base/rng.h"
#include "base/time.h"

namespace muster::health {

enum class ProbeRole {
  Startup,    // not passing until proven otherwise; its first verdict is its last until reset()
  Liveness,   // passing until proven otherwise; after a failure on hold until reset()
  Readiness,  // not passing until proven otherwise; goes on for ever
};
[[nodiscard]] std::string_view to_text(ProbeRole role);  // "startup", "liveness", "readiness"

enum class CheckResult {
  Passed,
  Failed,   // also: no answer in time
  NotMade,  // for a reason of the prober's own, so that it says nothing of the process
};
[[nodiscard]] std::string_view to_text(CheckResult result);  // "success", "failure", "error"

// The driver keeps the time: it answers by give_up_at, whatever the service does.
struct StartCheck {
  std::uint64_t id;  // unique within one Probe, never reused
  Instant give_up_at;
};
struct VerdictChanged {
  bool passing;
};
using ProbeEffect = std::variant<StartCheck, VerdictChanged>;

class Probe {
 public:
  // Pre: `spec` is valid (workloads/spec/yaml_workload.h says how); period and timeout > 0. The
  // first check starts after the initial delay. `spread`: the agent itself has just started, and
  // must not hit every service at once. That adds a random part of one period; a readiness probe
  // answers within a second all the same, and only its second check comes sooner by a random part.
  // Without it, a readiness or startup probe makes extra checks until its first success. They come
  // quickly, and their failures do not count.
  Probe(const ProbeSpec& spec, ProbeRole role, Instant now, Rng& rng, bool spread = false);

  // Drops a check whose driver owes an answer, starts a due one. Pre: `now` never goes back.
  void tick(Instant now);
  // Check `id` ended. One that was not made is tried again at once, three times at most, then
  // dropped; it moves no counter. Nor does an answer that comes half a second after give_up_at or
  // later, or never: then this machine was too slow to judge anybody.
  // `excused`: this machine is so busy that a failure says little. It moves no counter either, but
  // of a readiness probe: who cannot answer is not ready. That goes on for two minutes and ten
  // checks without a pass: a program that lacks time only has passed one by then, and one that
  // hangs must not live for as long as others keep the machine busy.
  // `timed_out`: the check failed because it got no answer in time. Any other failure is a refusal.
  void on_result(std::uint64_t id, CheckResult result, Instant now, bool excused = false,
                 bool timed_out = false);
  // A new process: everything starts over, and nothing of the old one counts. The published value
  // goes back to the role's first one without an effect.
  void reset(Instant now);
  // For a liveness probe: until its first pass it makes extra checks, beginning now, and gives no
  // verdict before `until`.
  void allow_start(Instant until, Instant now);
  // The process ran before the agent did, and was last published as `passing`: that stays
  // published until results say otherwise. No effect.
  void adopt(bool passing);

  [[nodiscard]] Instant deadline() const;  // tick() has nothing to do before this moment
  [[nodiscard]] bool passing() const { return passing_; }
  // True if the probe no longer passes, but still would if timeouts counted as passes. A run of
  // `failure_threshold` refusals ends this until the probe passes again. The past of an adopted
  // process is unknown, so its first result decides.
  [[nodiscard]] bool fails_only_by_timeouts() const {
    return !passing_ && has_timed_out_ && refusals_left_ > 0;
  }
  [[nodiscard]] bool has_passed() const { return has_passed_; }  // one check at least
  [[nodiscard]] bool held() const { return held_; }              // the last failure was excused
  [[nodiscard]] std::vector<ProbeEffect> take_effects();         // oldest first; empties the queue

 private:
  void start(Instant now);
  void plan_extra(bool excused, Instant now);
  void count(bool passed, bool timed_out, Instant now);
  [[nodiscard]] bool hold(CheckResult result, bool excused, Instant now);
  [[nodiscard]] bool overdue(Instant now) const;  // the check that runs

  ProbeSpec spec_;
  ProbeRole role_;
  Instant next_start_;
  Instant quick_since_ = kNever;  // extra checks are made
  Instant extra_at_ = kNever;
  Instant start_ends_ = Instant::min();  // as in allow_start()
  bool is_extra_ = false;                // the check that runs
  bool has_passed_ = false;
  Duration sooner_{};                  // than a period after the next check comes the one after it
  std::optional<StartCheck> running_;  // at most one check at a time
  int streak_ = 0;                     // > 0: passes in a row, < 0: failures in a row
  int prober_errors_ = 0;              // of the check that is due or running
  int refusals_left_;                  // until fails_only_by_timeouts() is false
  bool has_timed_out_ = false;
  std::uint64_t last_id_ = 0;
  bool passing_;
  Instant failing_since_ = kNever;  // without a pass
  bool held_ = false;
  bool on_hold_ = false;  // the process has started or is doomed: checks tell nothing more
  std::vector<ProbeEffect> effects_;
};

}  // namespace muster::health
