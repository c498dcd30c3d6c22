#include "alerting/intake.h"

#include <utility>

namespace muster::alerting {
namespace {

constexpr std::size_t kBytesAtOnce = std::size_t{1} << 20;

AlertSource source_of(const NodeName& owner) {
  return owner.empty() ? AlertSource::Cluster : AlertSource::Node;
}

std::size_t bytes_of(const AlertRecord& alert) {
  std::size_t bytes = 0;
  for (const Labels* texts : {&alert.labels, &alert.annotations}) {
    for (const auto& [name, value] : *texts) bytes += name.size() + value.size();
  }
  return bytes;
}

// An alert must stay in its incident. Otherwise a pager would never get the resolved notification
// for the first incident.
void keep_incident(const Labels& before, Labels& annotations) {
  const std::string_view incident = text_in(before, kIncident);
  if (text_in(annotations, kIncident) == incident) return;
  incident.empty() ? annotations.erase(kIncident) : annotations.set(kIncident, incident);
}

}  // namespace

Intake::Intake(const ClusterState& state) : nodes_(state.nodes) {
  for (const auto& [id, alert] : state.alerts) {
    if (alert.over || alert.source == AlertSource::Outside) continue;
    const NodeName owner(alert.source == AlertSource::Node ? text_in(alert.labels, "node") : "");
    owned_[owner].emplace(id, Firing{alert.annotations, alert.starts_at});
    if (!owner.empty() && !nodes_.contains(owner)) end(owner, id);
  }
}

void Intake::end(const NodeName& owner, const std::string& id) {
  if (owned_[owner].erase(id) != 0) changes_[id] = {source_of(owner), std::nullopt};
}

void Intake::take(const NodeName& owner, const std::vector<AlertRecord>& firing, bool whole) {
  Owned& owned = owned_[owner];
  std::map<std::string, const AlertRecord*> reported;
  for (const AlertRecord& alert : firing) {
    const bool good =
        owner.empty() || (check_alert(alert) && text_in(alert.labels, "node") == owner);
    if (good) reported.emplace(fingerprint(alert.labels), &alert);
  }
  for (auto at = owned.begin(); whole && at != owned.end();) {
    const std::string id = (at++)->first;
    if (!reported.contains(id)) end(owner, id);
  }
  for (const auto& [id, alert] : reported) {
    const auto known = owned.find(id);
    Labels annotations = alert->annotations;
    if (known != owned.end() && owner.empty())
      keep_incident(known->second.annotations, annotations);
    if (known != owned.end() && known->second.annotations == annotations) continue;
    if (known == owned.end() && !owner.empty() && owned.size() >= kAlertsOfNodeMax) continue;
    // A node cannot overwrite a cluster alert.
    if (!owner.empty() && owned_[""].contains(id)) continue;
    // A cluster alert keeps its start time while it is firing.
    const WallTime since =
        owner.empty() && known != owned.end() ? known->second.starts_at : alert->starts_at;
    owned[id] = {annotations, since};
    changes_[id] = {source_of(owner), AlertRecord{alert->labels, annotations, since}};
  }
  if (owned.empty()) owned_.erase(owner);
}

void Intake::of_cluster(const std::vector<Alert>& firing) {
  std::vector<AlertRecord> records;
  records.reserve(firing.size());
  for (const Alert& alert : firing) records.push_back(record_of(alert));
  take("", records, true);
}

void Intake::of_node(const NodeName& node, const rpc::NodeAlerts& report) {
  for (const std::string& id : report.ended) end(node, id);
  take(node, report.firing, report.whole);
}

void Intake::follow_nodes(const ClusterState& state) {
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    if (is == nullptr) take(was->first, {}, true);
  });
  nodes_ = state.nodes;
}

std::vector<ChangeAlerts> Intake::take_changes() {
  std::map<AlertSource, ChangeAlerts> by_source;
  const auto next = [](std::set<std::string>& ids) {
    return std::move(ids.extract(ids.begin()).value());
  };
  for (std::size_t count = 0; !expired_.empty() && count < kAlertsKeptMax; ++count) {
    by_source[AlertSource::Outside].ended.push_back(next(expired_));
  }
  for (std::size_t count = 0; !forgotten_.empty() && count < kAlertsKeptMax; ++count) {
    by_source[AlertSource::Cluster].forgotten.push_back(next(forgotten_));
  }
  std::size_t bytes = 0;
  for (std::size_t count = 0; !changes_.empty() && count < kAlertsAtOnceMax && bytes < kBytesAtOnce;
       ++count) {
    auto change = changes_.extract(changes_.begin());
    ChangeAlerts& command = by_source[change.mapped().source];
    if (std::optional<AlertRecord>& firing = change.mapped().firing) {
      bytes += bytes_of(*firing);
      command.firing.push_back(std::move(*firing));
    } else {
      command.ended.push_back(std::move(change.key()));
    }
  }
  std::vector<ChangeAlerts> commands;
  for (auto& [source, command] : by_source) {
    command.source = source;
    commands.push_back(std::move(command));
  }
  return commands;
}

ConfigReadOptions read_options_for(const ClusterState& state) {
  Duration longest{0};
  for (const auto& [name, node] : state.nodes) longest = std::max(longest, node.info.history_keep);
  return longest > Duration{0} ? ConfigReadOptions{.over_max = longest} : ConfigReadOptions{};
}

}  // namespace muster::alerting
