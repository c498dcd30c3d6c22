// The startup, liveness and readiness probes of one instance.
//
// A core; owned by Instance, which acts on the verdicts. Liveness and readiness begin when the
// startup probe has passed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "agent/api/view.h"
#include "agent/core/instance_effects.h"

namespace muster::agent {

class InstanceProbes {
 public:
  struct Verdict {
    health::ProbeRole role;
    bool passing;
    std::string answer;
    Duration termination_grace;  // of that probe; 0: the workload's
  };
  using Action = std::variant<RunProbe, Verdict>;  // an exec probe's still lacks spec and env

  // Pre: both outlive it.
  InstanceProbes(InstanceContext& context, const rpc::Assignment& assignment)
      : context_(context), assignment_(assignment) {}

  // For a process that runs `since`. `adopted`: it ran before these probes. `started`: it has
  // passed its startup probe before.
  void begin(Instant since, bool adopted, bool started, Instant now);
  void begin_after_startup(Instant since, bool adopted);
  void assume_ready();  // until the readiness probe says otherwise
  void drop_fatal();    // startup and liveness
  void drop();
  // What clients see, by the coordinator's verdict. It outlasts the process.
  void set_exclusion(Exclusion exclusion) { exclusion_ = std::move(exclusion); }
  [[nodiscard]] const Exclusion& exclusion() const { return exclusion_; }

  // False: it is the answer to an older check. `late`: this agent was stalled.
  [[nodiscard]] bool on(const ProbeEnded& event, bool late, Instant now);
  [[nodiscard]] std::vector<Action> tick(health::ProbeRole role, Instant now);
  [[nodiscard]] std::vector<Action> take_actions(health::ProbeRole role, Instant now);
  [[nodiscard]] Instant deadline(bool ending) const;  // `ending`: only readiness is still asked

  [[nodiscard]] bool starting() const { return startup_ && !startup_->probe.passing(); }
  [[nodiscard]] bool has_readiness() const { return readiness_.has_value(); }
  [[nodiscard]] bool was_alive() const { return !liveness_ || liveness_->probe.has_passed(); }
  // When the readiness check was asked that answered last, if it passed; else Instant::min().
  [[nodiscard]] Instant ready_at() const;
  [[nodiscard]] std::optional<Probed> probed() const;  // nothing: no probe has had an answer

  // What probes say is replicated: when it changes, and less and less often while it keeps
  // changing. `up`: the process runs, and is not being ended.
  void on_phase(InstanceStatus& status, bool up);
  [[nodiscard]] bool is_report_due(Instant now) const { return now >= tell_at_; }
  [[nodiscard]] bool update(InstanceStatus& status, bool up, Instant now);  // true: it has changed

 private:
  struct Probe {
    health::Probe probe;
    ProbeSpec resolved;
    std::uint64_t running = 0;  // the last check started, by the probe's count
    std::uint64_t asked = 0;    // ... and by this instance's
    Instant asked_at{};
    Instant answered{};    // when the last one that has an answer was asked
    std::string answer{};  // the last one, for people; empty: it passed, without a warning
    health::CheckResult result = health::CheckResult::Passed;  // the last one
    std::string_view excuse{};       // why its failure does not count; empty: it does
    std::optional<Probed> probed{};  // by the last one that was made
    Instant unmade_since = kNever;   // no check could be made
    std::string blind{};             // why, once that has lasted for a minute
  };

  [[nodiscard]] std::optional<Probe>& check_of(health::ProbeRole role);
  void make_check(const ProbeSpec& spec, health::ProbeRole role, Instant since,
                  bool spread = false);
  [[nodiscard]] std::string unready(const InstanceStatus& status,
                                    bool up) const;  // what keeps it from being ready
  // Why nobody knows whether it is alive, or why its failures do not count.
  [[nodiscard]] std::string unasked() const;
  [[nodiscard]] std::string blind() const;  // InstanceStatus::blind

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  std::optional<Probe> startup_;
  std::optional<Probe> liveness_;
  std::optional<Probe> readiness_;
  Exclusion exclusion_;
  std::uint64_t last_check_ = 0;  // over all its processes: an answer about an old one is known
  std::string unasked_;           // as the status says it
  Instant tell_at_ = kNever;      // something has changed and waits to be reported
  Instant tell_not_before_{};
  Duration tell_gap_{};
};

}  // namespace muster::agent
