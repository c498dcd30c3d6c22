// When, if at all, is a process that ended started again on this node?
//
// A core: no clock, no process. Owned by the control thread. Back-off as in Kubernetes: the first
// wait doubles up to a cap; a process that ran for twice the cap starts over at the first wait.
// After a good run the restart is immediate, as RestartSpec::is_immediate() allows.
// With RestartSpec::attempts it is given up after so many restarts.
#pragma once

#include <cstdint>
#include <deque>

#include "base/model/workload.h"
#include "base/time.h"

namespace muster::workloads {

struct AfterExit {
  enum class Next {
    Start,     // once more, after `wait`
    Continue,  // at once: it has done some work and exited with 0, which is no failure
    Done,      // it ended as it may
    GiveUp,    // it was started here often enough
  };
  Next next = Next::Start;
  Duration wait{0};
  bool operator==(const AfterExit&) const = default;
};

class RestartPolicy {
 public:
  // Pre: 0 < spec.initial <= spec.cap. `restarts`: those since it was placed here that an agent
  // before this one has made. When they were is not known: an interval begins without them.
  explicit RestartPolicy(const RestartSpec& spec, std::uint32_t restarts = 0)
      : spec_(spec), wait_(spec.initial), restarts_(restarts) {}

  // The process ended after it `ran`. `failed`: exit status not 0, a signal, or ended for what it
  // failed, such as its liveness probe. `served`: it has been ready.
  [[nodiscard]] AfterExit on_exit(bool failed, Duration ran, Instant now, bool served = false);
  // The last three processes each exited with 0 before `spec.initial`. That may be intended, or a
  // shell may hide a failure. An explicit `immediate` says that it is intended.
  [[nodiscard]] bool keeps_exiting() const {
    return short_runs_ == kShortRunsMax && spec_.immediate == Switch::Default;
  }
  void start_over() { wait_ = spec_.initial; }  // what made it fail is over
  void set_immediate(Switch immediate) { spec_.immediate = immediate; }
  // The machine could not start it, which says nothing of the process: never Done.
  [[nodiscard]] AfterExit on_not_started(Instant now);
  // The node cannot start it until somebody acts. Returns the delay before the next try.
  [[nodiscard]] Duration on_refused() { return take_wait(); }

 private:
  static constexpr int kShortRunsMax = 3;

  [[nodiscard]] Duration take_wait();
  [[nodiscard]] AfterExit start_after(Duration wait, Instant now);
  [[nodiscard]] bool used_up(Instant now);

  RestartSpec spec_;
  Duration wait_;  // before the next start
  bool has_exited_ = false;
  int short_runs_ = 0;            // consecutive; counts up to kShortRunsMax
  std::uint32_t restarts_;        // without an interval: all; counts up to spec_.attempts
  std::deque<Instant> recent_{};  // with an interval: when each was; at most spec_.attempts
};

}  // namespace muster::workloads
