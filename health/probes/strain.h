// Does a failed check say anything of a program, or only that this machine is too busy?
//
// A core; owned by the control thread. It is told about once a second how the machine fares.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/time.h"

namespace muster::health {

// Of one second, about.
struct Strain {
  Duration loop_lag{};  // the agent did what was due so much too late, at worst
  // Share (0 to 1) of that time in which some task waited for it, by the kernel's pressure stall
  // information; 0 where there is none: then the lag alone speaks.
  double cpu = 0;
  double memory = 0;
  double io = 0;
  double idle = 0;  // share (0 to 1) of the processors' time in which they had nothing to do
};

class Busy {
 public:
  // Of a second, from which on a program that is in order may well miss its own; 0: nothing
  // excuses.
  void set_percent(std::uint32_t percent) { percent_ = percent; }
  void on_strain(const Strain& strain, Instant now);
  // Why a check that began at `asked` may have failed without the program's fault, to follow
  // "while"; empty: nothing excuses it.
  [[nodiscard]] std::string_view excuse(Instant asked) const;

 private:
  [[nodiscard]] std::string_view with(const Strain& strain) const;

  std::uint32_t percent_ = 80;
  std::string_view with_;  // what it was busy with, last
  Instant until_{};        // when it was
};

}  // namespace muster::health
