// Which values does a measure mean, and what do the conditions of a rule make of them?
//
// Core, for alerting/node/evaluator.h: one object for one measurement.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "alerting/node/evaluator.h"
#include "alerting/node/mounts.h"

namespace muster::alerting {

struct Point {
  std::vector<std::pair<std::string, std::string>> labels;  // sorted, none empty
  std::optional<double> value;
  bool is_mount_series = false;  // its label `device` is a mount point
};
[[nodiscard]] std::uint64_t digest_of(const Point& point);      // of its labels
[[nodiscard]] std::uint64_t digest_of(const Measure& measure);  // of which values it means

// Whether a value is beyond the threshold of `condition`, or beyond `instead`.
[[nodiscard]] bool is_beyond(const Condition& condition, double value,
                             std::optional<double> instead = {});

class Points {
 public:
  // All of it outlives this object. `step`: the time that this measurement stands for.
  Points(const EvaluatorOptions& options, std::map<std::uint64_t, Window>& windows, WallTime at,
         Duration step, const std::map<std::string, float>& series, const Families& families);

  [[nodiscard]] std::vector<Point> of(const Condition& condition);
  // The same for the first condition of a rule, whose points become alerts. A file system has one,
  // for its shortest mount point; a read-only mount has no usage, unless it is named.
  [[nodiscard]] std::vector<Point> subjects_of(const Condition& condition);
  // Why the rule has nothing to evaluate in this measurement; empty: it has.
  [[nodiscard]] IdleReason why_idle(const NodeRule& rule);
  // For each of `first`: whether `condition` holds for one of the points that go with it; nothing:
  // none of them has a value.
  [[nodiscard]] std::vector<std::optional<bool>> holds(const Condition& condition,
                                                       const std::vector<Point>& first);
  // How many points so far had a value, and a window with too few of them to be taken.
  [[nodiscard]] std::size_t filling() const { return filling_; }
  // Drops the windows that have had no value for so long.
  void forget_unused(Duration time);

 private:
  [[nodiscard]] std::vector<Point> of(const Measure& measure);
  [[nodiscard]] const MountFacts* mount_of(const Measure& measure,
                                           const Point& point);  // null: none
  void keep_trend_of_full_mount(const Measure& measure, Point& point);
  void add_series(const Measure& measure, std::vector<Point>& out);
  void add_samples(const Measure& measure, std::vector<Point>& out);
  // `series`: its name in the history; empty: it has none.
  void add(const Measure& measure, Point point, const std::string& series, bool counter,
           std::vector<Point>& out);

  const EvaluatorOptions& options_;
  std::map<std::uint64_t, Window>& windows_;
  WallTime at_;
  Duration step_;
  const std::map<std::string, float>& series_;
  std::map<std::string_view, const Family*> families_;
  std::optional<Mounts> mounts_;  // from the first use on
  std::size_t filling_ = 0;
};

}  // namespace muster::alerting
