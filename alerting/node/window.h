// Keeps a summary of a value's recent history, with just enough detail for one Aggregation.
//
// Core. A window of any length has at most 61 parts, and each part summarizes a sixtieth of the
// length. The window is exact while it has no more measurements than parts. Otherwise it is up to a
// sixtieth too long.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "alerting/node_rule.h"
#include "base/time.h"

namespace muster::alerting {

struct Window {
  struct Part {
    std::int64_t begin_ms = 0;  // the time of the part's first measurement
    float middle_s = 0;         // the mean time of the measurements, relative to the first
    float seconds = 0;          // the time that the measurements cover
    double value = 0;           // the mean, minimum, maximum or sum of changes
    bool operator==(const Part&) const = default;
  };
  static constexpr std::int64_t kParts = 60;

  // `step` is the time that the measurement covers. If `counter` is true, a decrease means a
  // counter reset. A time before the previous one (the clock was set back) empties the window.
  void add(const Measure& measure, WallTime at, double value, Duration step, bool counter);
  // Aggregates the values within Measure::over of `now`. Returns nullopt if there is too little
  // data: a change needs two measurements, and a trend needs half of the window.
  [[nodiscard]] std::optional<double> take(const Measure& measure, WallTime now) const;

  std::vector<Part> parts;  // oldest first
  WallTime last_at{};       // zero before the first measurement
  double last = 0;
  bool operator==(const Window&) const = default;
};

}  // namespace muster::alerting
