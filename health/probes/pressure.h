// Detects that this machine is so busy that a failed probe may not be the program's fault.
//
// A core; owned by the control thread. It receives the machine's pressure about once a second.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/time.h"

namespace muster::health {

// The load on this machine during an interval of about one second.
struct Pressure {
  Duration loop_lag{};  // the longest delay of the agent's control loop
  // The share (0 to 1) of the interval in which some task waited for the resource, from the
  // kernel's pressure stall information. 0 if the kernel has none; then only loop_lag counts.
  double cpu = 0;
  double memory = 0;
  double io = 0;
  double idle = 0;  // the share (0 to 1) of CPU time that was idle
};

class BusyDetector {
 public:
  // Sets the pressure, in percent, from which a healthy program may fail its probes. 0 turns the
  // detection off.
  void set_percent(std::uint32_t percent) { percent_ = percent; }
  void on_pressure(const Pressure& pressure, Instant now);
  // Why a probe that started at `asked` may have failed through no fault of the program. The text
  // is meant to follow "while". Empty if the machine was not busy.
  [[nodiscard]] std::string_view excuse(Instant asked) const;

 private:
  [[nodiscard]] std::string_view cause_of(const Pressure& pressure) const;

  std::uint32_t percent_ = 80;
  std::string_view cause_;  // the cause of the latest busy period
  Instant busy_at_{};       // when the machine was last busy
};

}  // namespace muster::health
