// What is a rule over a node's own measurements?
//
// Plain values. alerting/node/ evaluates them, on each agent.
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

enum class Take {
  Last,
  Mean,
  Min,
  Max,
  Rate,      // its change a second; of a counter, without its beginning anew
  Trend,     // the least-squares line through `over`, read `ahead` of now
  Increase,  // as Rate, but not by the second; this and the next for built-in rules
  Slope,     // of that line
  Count,     // of the samples that are meant: one value, without labels
};

// One value for each device of a series, or for each sample of a metric.
struct Measure {
  std::string series{};  // of the history: "memory_used", "filesystem_used:/var", "disk_busy:*"
  std::string metric{};  // without a series: a name on /metrics
  Matchers matchers{};  // of its samples; of a series: device, and mountpoint and fstype of a mount
  Take take = Take::Last;
  Duration over{0};  // not 0 unless Last or Count
  Duration ahead{0};
  // In a rule on a workload: what is read of its instances. `metric` then only tells it apart.
  std::optional<muster::Measure> sampled{};
};

// Measures of one rule go together by the labels that both have.
struct Condition {
  Measure of;
  std::optional<double> above{};  // one of these two
  std::optional<double> below{};
  std::optional<Measure> per{};   // `of` is divided by it
  std::optional<Measure> less{};  // it is taken from `of`; for built-in rules
};

enum class Missing { Keep, End, Fire };  // what an alert does without a value

struct NodeRule {
  std::string alert;
  std::vector<Condition> conditions;  // all hold; the first gives the alert its labels and value
  Duration pending_for{0};
  Labels labels{};
  Labels annotations{};           // templates
  std::string unit{};             // of the value, as value_text() takes it
  std::optional<double> clear{};  // while it fires, in the place of the first condition's threshold
  Duration keep_firing_for{0};
  Missing missing = Missing::Keep;
  // Then what had a value counts as gone for good, such as a disk that was taken out.
  Duration missing_max = std::chrono::hours(24);
  Matchers nodes{};        // of a node's labels, with `node` and `zone`
  std::string workload{};  // that it is about; empty: each node evaluates it for itself
};

struct NodeRules {  // what agents get of the document
  std::vector<NodeRule> rules;
  bool builtin = true;
  std::vector<std::string> certificates;  // paths, with * ? [
  // All labels of the node that gets it, if `muster node label` has changed some.
  std::optional<Labels> node_labels{};
};

// Why a rule has nothing to evaluate on a node.
struct IdleReason {
  // How far the node came with the rule. The numbers are sent to the coordinator.
  enum class Stage { NotSelected = 1, NoMetric = 2, NoSample = 3, Other = 4 };
  std::string text{};  // empty: it has something
  Stage stage = Stage::Other;
};
[[nodiscard]] inline std::string cannot_fire_text(const NodeRule& rule, std::string_view why) {
  return "rule " + rule.alert + " cannot fire: " + std::string(why);
}

}  // namespace muster::alerting
