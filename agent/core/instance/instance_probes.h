// Runs the startup, liveness and readiness probes of one instance.
//
// A core; owned by Instance, which acts on the verdicts. The liveness and readiness probes begin
// when the startup probe has passed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/instance_effects.h"
#include "api/view.h"

namespace muster::agent {

// first_start_allowance(), doubled for each start in a row that was broken off.
[[nodiscard]] Duration start_allowance(const rpc::Assignment& assignment);

class InstanceProbes {
 public:
  struct Verdict {
    health::ProbeRole role;
    bool passing;
    std::string answer;
    Duration termination_grace;  // the probe's own setting; 0 means the workload's
  };
  // For an exec probe, the caller must still fill in the spec and env of the RunProbe.
  using Action = std::variant<RunProbe, Verdict>;

  // Pre: both references outlive this object.
  InstanceProbes(InstanceContext& context, const rpc::Assignment& assignment)
      : context_(context), assignment_(assignment) {}

  // Starts the probes for a process that was started at `since`. `adopted` is true if the process
  // was already running, for example under an earlier agent.
  void begin(Instant since, bool adopted, Instant now);
  // Whether the current process has passed its startup probe or, within start_allowance(), its
  // liveness probe. drop() and begin() keep this.
  void set_started(bool started) { started_ = started; }
  [[nodiscard]] bool has_started() const { return started_; }
  void begin_after_startup(Instant since, bool adopted);
  void assume_ready();  // until the readiness probe fails
  // While it is held, the readiness probe keeps its verdict and does not run. Returns true if the
  // hold has just ended.
  bool hold_readiness(bool held, Instant now);
  void drop_fatal();  // drops the startup and liveness probes
  void drop();
  // The coordinator's verdict that the instance fails its clients. It persists across restarts of
  // the process.
  void set_exclusion(Exclusion exclusion) { exclusion_ = std::move(exclusion); }
  [[nodiscard]] const Exclusion& exclusion() const { return exclusion_; }

  // Returns false for the result of an outdated run. `late` is true if this agent was stalled.
  [[nodiscard]] bool on(const ProbeEnded& event, bool late, Instant now);
  [[nodiscard]] std::vector<Action> tick(health::ProbeRole role, Instant now);
  [[nodiscard]] std::vector<Action> take_actions(health::ProbeRole role, Instant now);
  // If `ending` is true, only the readiness probe still runs.
  [[nodiscard]] Instant deadline(bool ending) const;

  [[nodiscard]] bool starting() const {
    return startup_ && !startup_->probe.passing() ? true : awaits_liveness_ && !readiness_;
  }
  [[nodiscard]] bool is_start_overdue() const {
    return awaits_liveness_ && !liveness_->probe.passing();
  }
  [[nodiscard]] bool has_readiness() const { return readiness_.has_value(); }
  [[nodiscard]] bool was_alive() const { return !liveness_ || liveness_->probe.has_passed(); }
  // When the last completed readiness probe was started, if it passed; otherwise Instant::min().
  [[nodiscard]] Instant ready_at() const;
  // When the first of the latest failed runs was started; kNever if there is none. They are the
  // runs of the readiness probe if there is one, because an instance that passes it serves.
  [[nodiscard]] Instant failing_since() const {
    return readiness_ ? readiness_->failing_since : liveness_ ? liveness_->failing_since : kNever;
  }
  [[nodiscard]] std::optional<Probed> probed() const;  // nothing if no probe has a result yet

  // These three copy probe results into the replicated status. A change is reported at once, but
  // less and less often while the result keeps changing. `up` is true if the process runs and is
  // not being stopped.
  void on_phase(InstanceStatus& status, bool up);
  [[nodiscard]] bool is_report_due(Instant now) const { return now >= report_at_; }
  // Returns true if `status` has changed.
  [[nodiscard]] bool update(InstanceStatus& status, bool up, Instant now);

 private:
  struct Probe {
    health::Probe probe;
    ProbeSpec resolved;
    std::uint64_t running = 0;  // ID of the last run, as health::Probe counts
    std::uint64_t asked = 0;    // ID of the last run, as this instance counts
    Instant asked_at{};
    Instant failing_since = kNever;
    Instant answered{};    // when the last run with a result was started
    std::string answer{};  // the last result, for people; empty if it passed without a warning
    health::CheckResult result = health::CheckResult::Passed;  // the last result
    std::string_view excuse{};       // why the failure does not count; empty if it counts
    std::optional<Probed> probed{};  // from the last run that could be carried out
    Instant not_run_since = kNever;  // since when the probe could not be run
    std::string blind{};             // why the probe cannot run, once that has lasted for a minute
  };

  [[nodiscard]] std::optional<Probe>& probe_of(health::ProbeRole role);
  void create_probe(const ProbeSpec& spec, health::ProbeRole role, Instant since,
                    bool spread = false);
  [[nodiscard]] std::string why_unready(const InstanceStatus& status,
                                        bool up) const;  // Returns why the instance is not ready.
  // Returns why the instance's liveness is unknown, why its failures do not count, or a probe's
  // warning.
  [[nodiscard]] std::string probe_remark() const;
  [[nodiscard]] std::string blind() const;  // InstanceStatus::blind
  [[nodiscard]] bool is_timed_out(const InstanceStatus& status, bool up) const;

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  std::optional<Probe> startup_;
  std::optional<Probe> liveness_;
  std::optional<Probe> readiness_;
  bool started_ = false;
  bool awaits_liveness_ = false;  // its first pass, which is a Verdict
  bool is_readiness_held_ = false;
  Exclusion exclusion_;
  // Counts across restarts of the process, so that a result for an earlier process is recognized.
  std::uint64_t last_run_ = 0;
  std::string reported_remark_;  // as last written to the status
  Instant report_at_ = kNever;   // when to report a pending change
  Instant report_not_before_{};
  Duration report_interval_{};
};

}  // namespace muster::agent
