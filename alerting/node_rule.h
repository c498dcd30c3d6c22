// Defines alert rules on a node's own measurements.
//
// Plain values. The code in alerting/node/ evaluates the rules on each agent.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/matchers.h"
#include "base/model/workload_rules.h"
#include "base/time.h"

namespace muster::alerting {

enum class Aggregation {
  Last,
  Mean,
  Min,
  Max,
  Rate,      // change per second; counter resets are compensated
  Trend,     // the least-squares line through `over`, extrapolated to `ahead` from now
  Increase,  // like Rate, but the total change; only for built-in rules
  Slope,     // the slope of the Trend line; only for built-in rules
  Count,     // the number of selected samples, as one value without labels
};

// Selects and aggregates values: one for each device of a series, or for each sample of a metric.
struct Measure {
  std::string series{};  // a history series: "memory_used", "filesystem_used:/var", "disk_busy:*"
  std::string metric{};  // a metric name on /metrics; used if `series` is empty
  // Selects samples of a metric. For a series, the labels are device and, for a mount, mountpoint
  // and fstype.
  Matchers matchers{};
  Aggregation take = Aggregation::Last;
  Duration over{0};  // the window; non-zero except for Last and Count
  Duration ahead{0};
  // In a workload rule, the value that is read from the instances. `metric` is then only a unique
  // key.
  std::optional<muster::Measure> sampled{};
};

// The measures of one rule are joined on the labels that they have in common.
struct Condition {
  Measure of;
  std::optional<double> above{};  // exactly one of `above` and `below` is set
  std::optional<double> below{};
  std::optional<Measure> per{};   // `of` is divided by this measure
  std::optional<Measure> less{};  // subtracted from `of`; only for built-in rules
};

enum class Missing { Keep, End, Fire };  // what an alert does when its value is missing

struct NodeRule {
  std::string alert;
  // All conditions must hold. The first gives the alert its labels and value.
  std::vector<Condition> conditions;
  Duration pending_for{0};
  Labels labels{};
  Labels annotations{};           // templates
  std::string unit{};             // the value's unit, as value_text() expects it
  std::optional<double> clear{};  // replaces the first condition's threshold while firing
  Duration keep_firing_for{0};
  Missing missing = Missing::Keep;
  // A device without a value for this long counts as permanently gone, such as a removed disk.
  Duration missing_max = std::chrono::hours(24);
  Matchers nodes{};  // selects nodes by their labels, including `node` and `zone`
  // The workload that the rule is about. If empty, each node evaluates the rule for itself.
  std::string workload{};
};

struct NodeRules {  // The part of the alerting configuration that agents receive.
  std::vector<NodeRule> rules;
  bool builtin = true;
  std::vector<std::string> certificates;  // paths; may contain the wildcards * ? [
  // All labels of the receiving node. Set only if `muster node label` has changed some.
  std::optional<Labels> node_labels{};
};

// Why a rule has nothing to evaluate on a node.
struct IdleReason {
  // How far evaluation got on the node. The numeric values are sent to the coordinator.
  enum class Stage { NotSelected = 1, NoMetric = 2, NoSample = 3, Other = 4 };
  std::string text{};  // empty if the rule is not idle
  Stage stage = Stage::Other;
};
[[nodiscard]] inline std::string cannot_fire_text(const NodeRule& rule, std::string_view why) {
  return "rule " + rule.alert + " cannot fire: " + std::string(why);
}

}  // namespace muster::alerting
