#include "alerting/node/evaluator.h"

#include <algorithm>
#include <set>

#include "alerting/node/impossible_rules.h"
#include "alerting/node/points.h"
#include "base/ids.h"
#include "base/problem.h"
#include "base/value_text.h"

namespace muster::alerting {
namespace {

// Timers fire slightly early as often as late. Without this tolerance, an early timer would delay
// an alert by a whole interval.
constexpr Duration kEarly = std::chrono::milliseconds(100);
constexpr std::size_t kTextBytesMax = 1024;  // for a label or annotation value

std::string cut(std::string text) {
  if (text.size() > kTextBytesMax)
    text.resize(utf8_length(std::string_view(text).substr(0, kTextBytesMax)));
  return text;
}

// Returns the point for a measure that selects nothing, with labels as in Prometheus' absent().
Point absent(const Measure& measure) {
  Point point;
  const std::size_t colon = measure.series.find(':');
  if (colon != std::string::npos && measure.series.find('*') == std::string::npos) {
    point.labels.emplace_back("device", measure.series.substr(colon + 1));
  }
  for (const Matcher& matcher : measure.matchers) {
    if (matcher.kind == MatchKind::Equal && !matcher.value.empty())
      point.labels.emplace_back(matcher.label, matcher.value);
  }
  std::sort(point.labels.begin(), point.labels.end());
  return point;
}

}  // namespace

Evaluator::Evaluator(EvaluatorOptions options, EvaluatorState state)
    : options_(std::move(options)), state_(std::move(state)) {}

void Evaluator::configure(const std::vector<NodeRule>& rules, std::size_t own) {
  Labels node = options_.node_labels;
  for (const auto& [name, value] : options_.own) node.set(name, value);
  rules_.clear();
  std::set<std::uint64_t> keys;
  idle_.clear();
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const NodeRule& rule = rules[i];
    const bool selected = matches(rule.nodes, node, options_.whole_match);
    const bool is_own = i + own >= rules.size();
    if (is_own) idle_.push_back({why_impossible(rule)});
    if (is_own && !selected && idle_.back().text.empty())
      idle_.back() = {"`nodes` selects no node", IdleReason::Stage::NotSelected};
    if (!selected) continue;
    const Condition& first = rule.conditions.front();
    const std::string name = rule.alert + (first.above ? ">" : "<") + fingerprint(rule.labels);
    std::uint64_t key = fnv1a64(name + fingerprint(options_.own), digest_of(first.of));
    while (!keys.insert(key).second) ++key;
    rules_.push_back({key, rule});
    if (is_own && idle_.back().text.empty()) rules_.back().own = idle_.size() - 1;
  }
  std::erase_if(state_.progress, [&](const auto& entry) { return !keys.contains(entry.first); });
  if (!has_evaluated_) return;
  for (auto& [key, devices] : state_.progress) {
    for (auto& [device, progress] : devices) progress.rendered_at = {};
  }
}

void Evaluator::resume(const AlertRecord& alert) {
  for (const KeyedRule& keyed : rules_) {
    if (labels_of(keyed.rule, {}) != alert.labels) continue;
    state_.progress[keyed.key][digest_of(Point{})] = {.labels = alert.labels,
                                                      .holds = true,
                                                      .firing = true,
                                                      .starts_at = alert.starts_at,
                                                      .annotations = alert.annotations};
  }
}

Labels Evaluator::labels_of(const NodeRule& rule, const Point& point) const {
  Labels labels;
  for (const auto& [name, value] : point.labels) {
    // Rename a label that conflicts with a reserved name, as Prometheus does for scraped labels.
    const bool taken = options_.own.contains(name) || name == "alertname";
    labels.set(taken ? "exported_" + name : name, cut(value));
  }
  for (const auto& [name, value] : rule.labels) labels.set(name, value);
  for (const auto& [name, value] : options_.own) labels.set(name, value);
  labels.set("alertname", rule.alert);
  return labels;
}

bool Evaluator::advance(const NodeRule& rule, RuleState& progress, Observation seen,
                        Duration step) const {
  const WallTime at = state_.at;
  const bool has_value = seen.holds.has_value();
  const bool paused = progress.unseen > Duration{0} && rule.missing == Missing::Keep;
  progress.unseen = has_value ? Duration{0} : progress.unseen + std::max(step, Duration{1});
  if (progress.unseen > rule.missing_max) return false;
  if (!has_value && rule.missing == Missing::Keep) return progress.holds || progress.firing;
  if (!has_value && seen.awaited) {
    if (has_evaluated_ && !progress.firing)
      progress.holds = false;  // do not stay pending while a window fills, which may take hours
    return true;
  }
  const bool holds = seen.holds.value_or(rule.missing == Missing::Fire);
  const bool held = std::exchange(progress.holds, holds);
  if (paused) step = Duration{0};
  if (!holds) {
    progress.held = Duration{0};
    progress.cleared_for = held ? Duration{0} : progress.cleared_for + step;
    progress.firing = progress.firing && progress.cleared_for + kEarly < rule.keep_firing_for;
    // With Missing::Fire, keep the entry to notice when the value disappears.
    return progress.firing || (has_value && rule.missing == Missing::Fire);
  }
  if (!progress.firing) {
    progress.held += held ? step : Duration{0};
    if (progress.held + kEarly < rule.pending_for) return true;
    progress.firing = true;
    progress.starts_at = at;
    progress.rendered_at = {};
  }
  if (std::chrono::abs(at - progress.rendered_at) < kAnnotationsKeptFor) return true;
  Labels names = progress.labels;
  names.set("value", has_value ? value_text(seen.value, rule.unit) : "no value");
  progress.annotations.clear();
  for (const auto& [name, text] : rule.annotations) {
    const std::string written(text);
    progress.annotations.set(name,
                             cut(options_.render ? options_.render(written, names) : written));
  }
  progress.rendered_at = at;
  return true;
}

bool Evaluator::evaluate(const KeyedRule& keyed, Points& points, Duration step) {
  const NodeRule& rule = keyed.rule;
  const Condition& first = rule.conditions.front();
  const std::size_t filling = points.filling();
  std::vector<Point> all = points.subjects_of(first);
  std::vector<std::vector<std::optional<bool>>> others;
  for (std::size_t i = 1; i < rule.conditions.size(); ++i)
    others.push_back(points.holds(rule.conditions[i], all));
  std::map<std::uint64_t, RuleState> before = std::exchange(state_.progress[keyed.key], {});
  std::map<std::uint64_t, RuleState>& after = state_.progress[keyed.key];
  bool changed = false;
  const auto update_device = [&](std::uint64_t device, RuleState progress, Observation seen) {
    const auto was = std::pair(progress.holds, progress.firing);
    const bool stays = advance(rule, progress, seen, step);
    changed = changed || was != std::pair(stays && progress.holds, stays && progress.firing);
    if (stays) after.emplace(device, std::move(progress));
  };
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::uint64_t device = digest_of(all[i]);
    auto known = before.extract(device);
    Observation seen{std::nullopt, all[i].value.value_or(0),
                     !has_evaluated_ || points.filling() != filling};
    if (all[i].value) {
      seen.holds =
          is_beyond(first, seen.value, known && known.mapped().firing ? rule.clear : std::nullopt);
    }
    for (const auto& other : others) {  // false overrides unknown, and unknown overrides true
      if (seen.holds != false && other[i] != true) seen.holds = other[i];
    }
    if (!known && seen.holds != true && rule.missing != Missing::Fire) continue;
    update_device(device, known ? std::move(known.mapped()) : RuleState{labels_of(rule, all[i])},
                  seen);
  }
  const Point nothing = rule.missing == Missing::Fire ? absent(first.of) : Point{};
  if (rule.missing == Missing::Fire && all.empty() && before.empty()) {
    before.emplace(digest_of(nothing), RuleState{labels_of(rule, nothing)});
  }
  for (auto& [device, progress] : before) {
    const bool stands_for_all = rule.missing == Missing::Fire && device == digest_of(nothing);
    if (stands_for_all) progress.unseen = Duration{0};  // this entry never expires
    const Observation unseen{.holds = std::nullopt, .awaited = !has_evaluated_};
    update_device(device, std::move(progress),
                  stands_for_all && !all.empty() ? Observation{false} : unseen);
    if (stands_for_all && !all.empty() && after.contains(device) && !after.at(device).firing)
      after.erase(device);
  }
  return changed;
}

bool Evaluator::evaluate(WallTime at, const std::map<std::string, float>& series,
                         const Families& families) {
  const WallTime::duration gap = at - std::exchange(state_.at, at);
  if (!has_evaluated_ && std::chrono::abs(gap) > kOutageMax) {
    for (auto& [key, devices] : state_.progress) {
      for (auto& [device, progress] : devices) progress.held = Duration{0};
    }
  }
  // One measurement may be skipped when another takes long. A longer gap is not observed time.
  const auto most = std::chrono::ceil<WallTime::duration>(2 * options_.interval + kEarly);
  const Duration step =
      has_evaluated_ ? std::clamp<WallTime::duration>(gap, {}, most) : Duration{0};
  Points points(options_, state_.windows, at, step > Duration{0} ? step : options_.interval, series,
                families);
  bool changed = false;
  for (const KeyedRule& keyed : rules_) changed = evaluate(keyed, points, step) || changed;
  for (const KeyedRule& keyed : rules_) {
    if (keyed.own && has_evaluated_) idle_[*keyed.own] = points.why_idle(keyed.rule);
  }
  points.forget_unused(kOutageMax);
  has_evaluated_ = true;
  return changed;
}

std::vector<AlertRecord> Evaluator::firing(std::size_t* beyond) const {
  std::vector<AlertRecord> alerts;
  std::set<std::string> seen;
  for (const KeyedRule& keyed : rules_) {
    const auto devices = state_.progress.find(keyed.key);
    if (devices == state_.progress.end()) continue;
    std::size_t of_rule = 0;
    for (const auto& [device, progress] : devices->second) {
      if (!progress.firing || !seen.insert(fingerprint(progress.labels)).second) continue;
      // One rule with too many alerts must leave room for the other rules.
      if (++of_rule > kAlertsOfNodeMax / 2 || alerts.size() >= kAlertsOfNodeMax) continue;
      alerts.push_back({progress.labels, progress.annotations, progress.starts_at});
    }
  }
  if (beyond != nullptr) *beyond = seen.size() - alerts.size();
  return alerts;
}

std::optional<Duration> Evaluator::due() const {
  std::optional<Duration> soonest;
  for (const KeyedRule& keyed : rules_) {
    const auto devices = state_.progress.find(keyed.key);
    if (devices == state_.progress.end()) continue;
    for (const auto& [device, progress] : devices->second) {
      const bool counts = progress.unseen == Duration{0} || keyed.rule.missing == Missing::Fire;
      if (!progress.holds || progress.firing || !counts) continue;
      soonest = std::min(soonest.value_or(Duration::max()), keyed.rule.pending_for - progress.held);
    }
  }
  return soonest;
}

}  // namespace muster::alerting
