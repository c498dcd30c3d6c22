#include "alerting/node/impossible_rules.h"

#include "alerting/node/points.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

std::string contradiction_in(const Matchers& matchers) {
  for (const Matcher& one : matchers) {
    for (const Matcher& other : matchers) {
      const bool excludes = other.kind == MatchKind::Equal
                                ? other.value != one.value
                                : other.kind == MatchKind::NotEqual && other.value == one.value;
      if (one.kind == MatchKind::Equal && other.label == one.label && excludes)
        return "its matchers of the label " + in_quotes(one.label) + " contradict each other";
    }
  }
  return "";
}

}  // namespace

std::string why_impossible(const NodeRule& rule) {
  if (std::string why = contradiction_in(rule.nodes); !why.empty()) return why;
  if (rule.missing == Missing::Fire) return "";
  const Condition& first = rule.conditions.front();
  const bool is_level = first.of.take != Aggregation::Rate && first.of.take != Aggregation::Trend;
  if (is_level && !first.of.series.empty()) {
    const bool is_share = rule.unit == "ratio" && first.of.series != "muster_cpu";
    if (is_share && first.above >= 1.0) return "a share is never above 100%";
    const bool is_amount =
        rule.unit == "ratio" || rule.unit.starts_with("bytes") || rule.unit == "1/s";
    if (is_amount && first.below && *first.below <= 0) return "this series is never below 0";
  }
  for (const Condition& one : rule.conditions) {
    if (std::string why = contradiction_in(one.of.matchers); !why.empty()) return why;
  }
  for (const Condition& other : rule.conditions) {
    const bool is_same = digest_of(other.of) == digest_of(first.of) &&
                         other.of.take == first.of.take && other.of.over == first.of.over &&
                         other.of.ahead == first.of.ahead;
    const std::optional<double> above = first.above ? first.above : other.above;
    const std::optional<double> below = first.below ? first.below : other.below;
    if (is_same && above && below && *above >= *below)
      return "no value is both above and below its thresholds";
  }
  return "";
}

}  // namespace muster::alerting
