// Selects the values (points) of a measure, and evaluates a rule's conditions on them.
//
// Core, used by alerting/node/evaluator.h. One object serves one measurement.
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
  std::vector<std::pair<std::string, std::string>> labels;  // sorted; no value is empty
  std::optional<double> value;
  bool is_mount_series = false;  // the label `device` is a mount point
};
[[nodiscard]] std::uint64_t digest_of(const Point& point);      // a digest of the labels
[[nodiscard]] std::uint64_t digest_of(const Measure& measure);  // a digest of the selector

// Whether `value` is beyond the threshold of `condition`. If `instead` is set, it replaces the
// threshold.
[[nodiscard]] bool is_beyond(const Condition& condition, double value,
                             std::optional<double> instead = {});

class Points {
 public:
  // All references must outlive this object. `step` is the time that this measurement covers.
  Points(const EvaluatorOptions& options, std::map<std::uint64_t, Window>& windows, WallTime at,
         Duration step, const std::map<std::string, float>& series, const Families& families);

  [[nodiscard]] std::vector<Point> of(const Condition& condition);
  // Like of(), but for a rule's first condition, whose points become alerts. A file system gets one
  // point, for its shortest mount point. The usage of a read-only mount is skipped unless the rule
  // names that mount.
  [[nodiscard]] std::vector<Point> subjects_of(const Condition& condition);
  // Why the rule has nothing to evaluate in this measurement. The text is empty if the rule has
  // data.
  [[nodiscard]] IdleReason why_idle(const NodeRule& rule);
  // For each point of `first`, whether `condition` holds for any of the points joined to it. The
  // result is nullopt if none of those points has a value.
  [[nodiscard]] std::vector<std::optional<bool>> holds(const Condition& condition,
                                                       const std::vector<Point>& first);
  // The number of points so far that had a value, but whose window has too few values for a result.
  [[nodiscard]] std::size_t filling() const { return filling_; }
  // Drops the windows that have had no value for longer than `time`.
  void forget_unused(Duration time);

 private:
  [[nodiscard]] std::vector<Point> of(const Measure& measure);
  // Returns null if the point does not belong to a known mount.
  [[nodiscard]] const MountFacts* mount_of(const Measure& measure, const Point& point);
  void keep_trend_of_full_mount(const Measure& measure, Point& point);
  void add_series(const Measure& measure, std::vector<Point>& out);
  void add_samples(const Measure& measure, std::vector<Point>& out);
  // `series` is the point's name in the history, or empty if it has none.
  void add(const Measure& measure, Point point, const std::string& series, bool counter,
           std::vector<Point>& out);

  const EvaluatorOptions& options_;
  std::map<std::uint64_t, Window>& windows_;
  WallTime at_;
  Duration step_;
  const std::map<std::string, float>& series_;
  std::map<std::string_view, const Family*> families_;
  std::optional<Mounts> mounts_;  // built on first use
  std::size_t filling_ = 0;
};

}  // namespace muster::alerting
