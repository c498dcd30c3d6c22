#include "alerting/muting.h"

#include <algorithm>

#include "alerting/outage_series.h"
#include "alerting/rules.h"

namespace muster::alerting {
namespace {

std::string values_of(const std::vector<std::string>& names, const Alert& alert) {
  std::string values;
  for (const std::string& name : names) {
    values.append(name == "instance" ? instance_of(alert) : text_in(alert.labels, name));
    values += '\xff';
  }
  return values;
}

// A reboot belongs to the node's outage before it, if that was long enough to reach a person.
bool is_reboot_after_page(const Alert& alert, const NodeRecord& node) {
  return text_in(alert.labels, "alertname") == "NodeRebooted" && !node.setbacks.empty() &&
         node.since - node.setbacks.back().at >= kPersonWaits &&
         std::chrono::abs(alert.starts_at - node.since) <= kRecursWithin;
}

}  // namespace

Muting::Muting(const ClusterState& state, std::shared_ptr<const AlertingConfig> config,
               WholeMatch whole_match, WallTime now)
    : config_(std::move(config)),
      whole_match_(std::move(whole_match)),
      from_(now),
      sources_(config_->inhibit_rules.size()) {
  state_.nodes = state.nodes;
  state_.brake = state.brake;
  state_.silences = state.silences;
  for (const auto& [id, silence] : state.silences) {
    if (now >= silence.ends) continue;
    until_ = std::min(until_, now < silence.starts ? silence.starts : silence.ends);
    if (now >= silence.starts) silences_.add(id, silence);
  }
}

void Muting::add_firing(const std::string& id, const Alert& alert) {
  const Labels& labels = alert.labels;
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const InhibitRule& rule = config_->inhibit_rules[i];
    if (!matches(rule.source, labels, whole_match_)) continue;
    Sources& sources = sources_[i][values_of(rule.equal, alert)];
    if (sources.any.empty()) sources.any = id;
    if (sources.source_only.empty() && !matches(rule.target, labels, whole_match_))
      sources.source_only = id;
  }
}

Muted Muting::of(const Alert& alert) const {
  Muted muted = apart_from_silences(alert);
  std::uint64_t work = 0;
  const std::vector<std::string> ids = silences_.matching(alert.labels, whole_match_, work);
  muted.silenced_by.insert(muted.silenced_by.begin(), ids.begin(), ids.end());
  return muted;
}

Muted Muting::apart_from_silences(const Alert& alert) const {
  Muted muted;
  if (const std::string_view why = muted_by(state_, alert.labels); !why.empty()) {
    muted.silenced_by.emplace_back(why);
  }
  if (alert.source == AlertSource::Node) {
    const auto node = state_.nodes.find(text_in(alert.labels, "node"));
    if (node != state_.nodes.end() && node->second.state != NodeState::Alive) {
      const std::string cluster(text_in(alert.labels, "cluster"));
      const bool failed = node->second.state == NodeState::Failed;
      muted.inhibited_by.push_back(
          failed ? fingerprint(node_failed_labels(cluster, node->second.info)) : "node-left");
    } else if (node != state_.nodes.end() && is_reboot_after_page(alert, node->second)) {
      muted.inhibited_by.emplace_back("node-failed");
    }
  }
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const InhibitRule& rule = config_->inhibit_rules[i];
    if (sources_[i].empty() || !matches(rule.target, alert.labels, whole_match_)) continue;
    const auto found = sources_[i].find(values_of(rule.equal, alert));
    if (found == sources_[i].end()) continue;
    const bool both_sides = matches(rule.source, alert.labels, whole_match_);
    const std::string& source = both_sides ? found->second.source_only : found->second.any;
    if (!source.empty()) muted.inhibited_by.push_back(source);
  }
  return muted;
}

bool Muting::may_inhibit(const Labels& labels) const {
  const std::vector<InhibitRule>& rules = config_->inhibit_rules;
  return std::any_of(rules.begin(), rules.end(), [&](const InhibitRule& rule) {
    return matches(rule.source, labels, whole_match_);
  });
}

bool Muting::may_be_inhibited(const Labels& labels) const {
  const std::vector<InhibitRule>& rules = config_->inhibit_rules;
  return std::any_of(rules.begin(), rules.end(), [&](const InhibitRule& rule) {
    return matches(rule.target, labels, whole_match_);
  });
}

bool Muting::holds_for(const ClusterState& state, WallTime now) {
  bool same = now < until_ && now + std::chrono::seconds(1) >= from_ &&
              state.brake == state_.brake && state.silences == state_.silences;
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    const NodeRecord usual;
    const NodeRecord& before = was != nullptr ? was->second : usual;
    const NodeRecord& after = is != nullptr ? is->second : usual;
    same = same && before.state == after.state && before.maintenance == after.maintenance;
  });
  if (same) {
    state_.nodes = state.nodes;
    state_.silences = state.silences;
  }
  return same;
}

}  // namespace muster::alerting
