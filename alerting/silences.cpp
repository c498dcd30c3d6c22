#include "alerting/silences.h"

#include <algorithm>
#include <span>

#include "alerting/availability_rules.h"
#include "alerting/rules.h"
#include "base/problem.h"

namespace muster::alerting {

bool matches(const SilenceRecord& silence, const Labels& labels, const WholeMatch& whole_match) {
  return !silence.matchers.empty() && matches(silence.matchers, labels, whole_match);
}

bool matches_the_unlabelled(const SilenceRecord& silence, const WholeMatch& whole_match) {
  return matches(silence, {}, whole_match);
}

bool names_no_alert(const SilenceRecord& silence, const WholeMatch& whole_match) {
  const auto leaves_out = [](const Matcher& one) {
    return one.kind == MatchKind::NotEqual || one.kind == MatchKind::NotLike ||
           one.kind == MatchKind::NotRegex;
  };
  return std::ranges::none_of(silence.matchers, leaves_out) &&
         matches_the_unlabelled(silence, whole_match);
}

std::string doubt_of(const Matcher& matcher, const WholeMatch& whole_match) {
  const auto none_of = [](std::span<const std::string_view> values, const std::string& words) {
    std::string text = "no alert of the cluster itself " + words + ": there are";
    for (const std::string_view value : values) text.append(" ").append(value);
    return text;
  };
  const auto unless_among = [&](std::span<const std::string_view> values, const char* words) {
    const auto fits = [&](std::string_view value) { return matches(matcher, value, whole_match); };
    if (std::any_of(values.begin(), values.end(), fits)) return std::string();
    return none_of(values, words + in_quotes(matcher.value));
  };
  const MatchKind kind = matcher.kind;
  if (std::ranges::count(kFreeTextLabels, matcher.label) != 0) return {};
  if (std::find(kAlertLabels.begin(), kAlertLabels.end(), matcher.label) == kAlertLabels.end()) {
    return none_of(kAlertLabels, "has a label " + in_quotes(matcher.label));
  }
  if (kind == MatchKind::NotEqual || kind == MatchKind::NotLike || kind == MatchKind::NotRegex)
    return {};
  if (matcher.label == "alertname") {
    std::vector<std::string_view> names;
    for (const BuiltinAlert& one : builtin_alerts()) names.push_back(one.name);
    return unless_among(names, "is called ");
  }
  if (matcher.label == "severity") return unless_among(kSeverities, "has the severity ");
  const bool is_name =
      matcher.label != "zone" && kind == MatchKind::Equal && !matcher.value.empty();
  if (!is_name || valid_name(matcher.value)) return {};
  return "no " + matcher.label + " can be called " + in_quotes(matcher.value);
}

}  // namespace muster::alerting
