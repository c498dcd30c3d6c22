#include "alerting/silences.h"

#include <algorithm>
#include <span>

#include "alerting/rules.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

bool matches_one(const Matcher& matcher, const Labels& labels, const WholeMatch& whole_match) {
  const auto found = labels.find(matcher.label);
  const std::string_view value = found == labels.end() ? std::string_view() : found->second;
  switch (matcher.kind) {
    case MatchKind::Equal: return value == matcher.value;
    case MatchKind::NotEqual: return value != matcher.value;
    case MatchKind::Like: return like(value, matcher.value);
    case MatchKind::NotLike: return !like(value, matcher.value);
    case MatchKind::Regex:
    case MatchKind::NotRegex: break;
  }
  if (!whole_match) return false;
  const Result<bool> fits = whole_match(value, matcher.value);
  return fits && *fits == (matcher.kind == MatchKind::Regex);
}

bool negated(MatchKind kind) {
  return kind == MatchKind::NotEqual || kind == MatchKind::NotLike || kind == MatchKind::NotRegex;
}

}  // namespace

// Greedy with one way back, to behind the last star: linear where recursion would be exponential.
bool like(std::string_view text, std::string_view pattern) {
  std::size_t t = 0;
  std::size_t p = 0;
  std::size_t star = pattern.npos;
  std::size_t taken = 0;  // how much of the text the last star had when it was met
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      taken = t;
    } else if (p < pattern.size() && pattern[p] == text[t]) {
      ++p;
      ++t;
    } else if (star != pattern.npos) {
      p = star + 1;
      t = ++taken;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == pattern.npos;
}

bool matches(const SilenceRecord& silence, const Labels& labels, const WholeMatch& whole_match) {
  return !silence.matchers.empty() &&
         std::all_of(silence.matchers.begin(), silence.matchers.end(), [&](const Matcher& matcher) {
           return matches_one(matcher, labels, whole_match);
         });
}

std::string silenced_by(const std::map<std::string, SilenceRecord>& silences, const Labels& labels,
                        WallTime now, const WholeMatch& whole_match) {
  for (const auto& [id, silence] : silences) {
    if (silence.starts <= now && now < silence.ends && matches(silence, labels, whole_match))
      return id;
  }
  return {};
}

void mute(std::vector<Alert>& alerts, const std::map<std::string, SilenceRecord>& silences,
          WallTime now, const WholeMatch& whole_match) {
  for (Alert& alert : alerts) {
    alert.muted = alert.muted || !silenced_by(silences, alert.labels, now, whole_match).empty();
  }
}

bool matches_the_unlabelled(const SilenceRecord& silence, const WholeMatch& whole_match) {
  return matches(silence, {}, whole_match);
}

std::string doubt_of(const Matcher& matcher, const WholeMatch& whole_match) {
  const auto unless_among = [&](std::span<const std::string_view> values, const char* words) {
    std::string text = "no alert " + (words + in_quotes(matcher.value)) + ": there are";
    for (const std::string_view value : values) {
      if (matches_one(matcher, {{matcher.label, std::string(value)}}, whole_match))
        return std::string();
      text += " " + std::string(value);
    }
    return text;
  };
  if (negated(matcher.kind)) return {};
  if (matcher.label == "alertname") return unless_among(kAlertNames, "is called ");
  if (matcher.label == "severity") return unless_among(kSeverities, "has the severity ");
  return {};
}

}  // namespace muster::alerting
