// What did a value do lately, as far as one Take needs to know?
//
// Core. At most 61 parts, however long the time is: each sums up a sixtieth of it. So a window is
// exact while it has no more measurements than that, and else up to a sixtieth too long.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "alerting/node_rule.h"
#include "base/time.h"

namespace muster::alerting {

struct Window {
  struct Part {
    std::int64_t begin_ms = 0;  // its first measurement
    float middle_s = 0;         // of all of them, behind the first
    float seconds = 0;          // that they stand for
    double value = 0;           // their mean, least, greatest, or sum of changes
    bool operator==(const Part&) const = default;
  };
  static constexpr std::int64_t kParts = 60;

  // `step`: the time that it stands for. `counter`: less than before means that it began anew. A
  // time before the last one (the clock was set back) empties the window.
  void add(const Measure& measure, WallTime at, double value, Duration step, bool counter);
  // Of what is within Measure::over of `now`. Nothing: too little is. A change needs two
  // measurements, a trend half of the time.
  [[nodiscard]] std::optional<double> take(const Measure& measure, WallTime now) const;

  std::vector<Part> parts;  // oldest first
  WallTime last_at{};       // 0: there was none
  double last = 0;
  bool operator==(const Window&) const = default;
};

}  // namespace muster::alerting
