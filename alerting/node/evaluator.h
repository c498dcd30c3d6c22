// Evaluates a node's alert rules and tracks which alerts are pending or firing.
//
// Core; runs on each agent and in `muster alerts preview`. It takes one measurement at a time. Only
// observed time counts, so neither a restart nor a clock jump shortens a rule's `for` duration. A
// "device" here is any subject that has its own labels and its own alert, such as a disk or a unit.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "alerting/node/window.h"
#include "alerting/node_rule.h"
#include "base/sample.h"

namespace muster::alerting {

class Points;
struct Point;

struct EvaluatorOptions {
  Labels own;                                    // added to every alert: cluster, node, zone
  Labels node_labels;                            // further labels, used only for NodeRule::nodes
  Duration interval = std::chrono::seconds(10);  // between measurements
  WholeMatch whole_match{};
  // Renders an annotation template with the given variables. The function is injected, because this
  // module uses no library.
  std::function<std::string(const std::string& text, const Labels& names)> render{};
  // Returns the history of a series before `now`, to fill a new window: (time, value) pairs in
  // steps of `step`, oldest first. If the function is not set, windows start empty.
  std::function<std::vector<std::pair<WallTime, double>>(
      const std::string& series, const Measure& measure, WallTime now, Duration step)>
      recorded{};
};

struct RuleState {  // The state of one rule for one device.
  Labels labels;    // the labels of the alert
  bool holds = false;
  bool firing = false;
  Duration held{0};         // how long the condition has held while pending
  Duration cleared_for{0};  // how long the condition has been false while firing
  Duration unseen{0};       // how long the value has been missing
  WallTime starts_at{};
  Labels annotations{};
  WallTime rendered_at{};  // when the annotations were rendered
  bool operator==(const RuleState&) const = default;
};

// The state that survives a restart. The keys are digests of the rule or measure and of the device.
struct EvaluatorState {
  WallTime at{};  // the time of the last measurement
  std::map<std::uint64_t, std::map<std::uint64_t, RuleState>> progress;  // by rule, then device
  std::map<std::uint64_t, Window> windows;
  bool operator==(const EvaluatorState&) const = default;
};

class Evaluator {
 public:
  // Like Prometheus' rules.alert.for-outage-tolerance: after a longer outage, pending alerts start
  // their `for` duration again. Firing alerts keep firing until a value resolves them.
  static constexpr Duration kOutageMax = std::chrono::hours(1);
  // How long rendered annotations are reused. They contain the value, and each change causes a
  // write on the masters.
  static constexpr Duration kAnnotationsKeptFor = std::chrono::minutes(5);

  explicit Evaluator(EvaluatorOptions options, EvaluatorState state = {});

  // A rule is identified by its name, its labels and its measure, so it keeps its state when only
  // thresholds or durations change. The last `own` rules are the user's; idle() reports on those.
  void configure(const std::vector<NodeRule>& rules, std::size_t own = 0);
  // Continues an alert that another evaluator fired. The alert must have no device labels. Call
  // after configure().
  void resume(const AlertRecord& alert);
  // Call before configure().
  void set_node_labels(Labels labels) { options_.node_labels = std::move(labels); }
  // `series` has the same form as in the history, but includes every device. Returns true if a
  // condition or an alert has changed its state.
  bool evaluate(WallTime at, const std::map<std::string, float>& series, const Families& families);

  // Returns each firing alert once: at most kAlertsOfNodeMax in total, and half as many per rule.
  // `beyond` receives the number of omitted alerts.
  [[nodiscard]] std::vector<AlertRecord> firing(std::size_t* beyond = nullptr) const;
  // For each user rule, why the last measurement had no data for it. The text is empty if it had
  // data.
  [[nodiscard]] const std::vector<IdleReason>& idle() const { return idle_; }
  // The time from the last measurement until the first pending alert would fire.
  [[nodiscard]] std::optional<Duration> due() const;
  [[nodiscard]] const EvaluatorState& state() const { return state_; }

 private:
  struct KeyedRule {
    std::uint64_t key = 0;
    NodeRule rule;
    // The index in idle_. Set only for a user rule that can fire at all.
    std::optional<std::size_t> own{};
  };
  struct Observation {          // The current result of one rule for one device.
    std::optional<bool> holds;  // nullopt if a value is missing
    double value = 0;
    bool awaited = false;  // no value can exist yet, so NodeRule::missing does not apply
  };
  bool evaluate(const KeyedRule& keyed, Points& points, Duration step);
  // Returns false if `progress` can be discarded.
  bool advance(const NodeRule& rule, RuleState& progress, Observation seen, Duration step) const;
  [[nodiscard]] Labels labels_of(const NodeRule& rule, const Point& point) const;

  EvaluatorOptions options_;
  std::vector<KeyedRule> rules_;
  std::vector<IdleReason> idle_;
  EvaluatorState state_;
  // This object has evaluated the previous measurement. An agent's first measurement lacks the
  // values that are differences between two measurements.
  bool has_evaluated_ = false;
};

}  // namespace muster::alerting
