#include "api/alerts.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/availability_rules.h"
#include "alerting/intake.h"
#include "alerting/problems/incidents.h"
#include "alerting/routing.h"
#include "alerting/rules.h"
#include "api/access.h"
#include "api/json.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::string_view state_of(const ShownAlert& one, WallTime now) {
  if (!one.muted.silenced_by.empty()) return "silenced";
  if (!one.muted.inhibited_by.empty()) return "inhibited";
  return now < one.alert.acknowledged_until ? "acknowledged" : "active";
}

json deliveries_json(const ShownAlert& one, const View& view) {
  const MasterView& master = *view.master;
  json ways = json::array();
  for (const alerting::DeliveryPath& way : alerting::delivery_paths_of(
           *master.alerting_config, one.alert, master.whole_match, one.record)) {
    const NotificationRecord* known =
        one.record != nullptr ? alerting::find_notification_record(*one.record, way.flow) : nullptr;
    const NotificationRecord notification = known != nullptr ? *known : NotificationRecord{};
    ways.push_back(
        {{"receiver", way.to->receiver},
         {"way", way.to->name},
         {"route", way.route->key},
         {"open", alerting::is_open(*master.alerting_config, *way.route, view.now)},
         {"after", way.after == Duration{0} ? json() : json(duration_text(way.after))},
         {"first_tried", time_json(notification.since)},
         {"told", time_json(notification.problem.empty() ? notification.accepted_at : WallTime{})},
         {"refused",
          time_json(notification.problem.empty() ? WallTime{} : notification.accepted_at)},
         {"problem", notification.problem}});
  }
  return ways;
}

json nodes_without_rules(const ClusterState& state) {
  json nodes = json::array();
  for (const auto& [name, node] : state.nodes) {
    if (node.state != NodeState::Alive || node.info.history_keep > Duration{0}) continue;
    nodes.push_back({{"node", name}, {"why", "it keeps no history (history.interval: 0s)"}});
  }
  return nodes;
}

}  // namespace

json alert_json(const ShownAlert& one, WallTime now) {
  const alerting::Alert& alert = one.alert;
  json acknowledged;
  if (one.record != nullptr && one.record->acknowledged && now < alert.acknowledged_until) {
    const AlertAcknowledgement& acknowledgement = *one.record->acknowledged;
    acknowledged = {{"until", rfc3339(acknowledgement.until)},
                    {"by", acknowledgement.by},
                    {"description", one.token_description},
                    {"comment", acknowledgement.comment}};
  }
  return {
      {"labels", alert.labels},
      {"annotations", alert.annotations},
      {"fingerprint", one.id},
      {"source", to_text(alert.source)},
      {"state", one.state},
      {"starts", rfc3339(alert.starts_at)},
      {"starts_ms", alert.starts_at.time_since_epoch().count()},
      {"silenced_by", one.muted.silenced_by.empty() ? json() : json(one.muted.silenced_by.front())},
      {"inhibited_by", one.muted.inhibited_by},
      {"acknowledged", std::move(acknowledged)}};
}

std::vector<ShownAlert> alerts_now(const View& view) {
  const MasterView& master = *view.master;
  const ClusterState& state = *master.state;
  alerting::RuleOptions options;
  options.cluster = view.cluster;
  options.brakes = master.brakes;
  std::vector<alerting::Alert> own = alerting::evaluate(state, view.now, options);
  if (master.quorum_lost && master.leaderless_since &&
      view.now >= *master.leaderless_since + alerting::kLeaderlessFor) {
    own.push_back(alerting::quorum_lost(view.cluster, view.self.name, *master.leaderless_since,
                                        alerting::workloads_needing_quorum(state),
                                        master.is_alone));
  }
  std::vector<ShownAlert> all;
  std::set<const AlertRecord*> found;
  for (alerting::Alert& alert : own) {
    ShownAlert& one = all.emplace_back(ShownAlert{fingerprint(alert.labels), std::move(alert)});
    const auto stored = state.alerts.find(one.id);
    if (stored == state.alerts.end() || stored->second.over) continue;
    one.record = &stored->second;
    for (const auto& [name, value] :
         stored->second.annotations) {  // the coordinator adds the cause
      if (!one.alert.annotations.contains(name)) one.alert.annotations.set(name, value);
    }
    found.insert(one.record);
    one.alert.starts_at = stored->second.starts_at;
    one.alert.acknowledged_until = alerting::alert_of(stored->second).acknowledged_until;
  }
  for (const auto& [id, record] : state.alerts) {
    const alerting::BuiltinAlert* builtin =
        alerting::find_builtin(text_in(record.labels, "alertname"));
    const bool by_record =  // known only from its record, not from evaluate()
        record.source == AlertSource::Cluster &&
        (builtin == nullptr || builtin->source != alerting::BuiltinAlert::Source::State ||
         (!record.over && !found.contains(&record) &&
          alerting::awaits_recovery(state, record, view.now)));
    const bool fires = by_record || record.source == AlertSource::Node ||
                       (record.source == AlertSource::Outside && view.now < record.ends_at);
    if (fires && !record.over) all.push_back({id, alerting::alert_of(record), &record});
  }
  alerting::Muting muting(state, master.alerting_config, master.whole_match, view.now);
  for (const ShownAlert& one : all) muting.add_firing(one.id, one.alert);
  using Key = std::tuple<std::string_view, std::string_view, std::string_view, std::size_t>;
  std::vector<Key> order;
  for (ShownAlert& one : all) {
    one.muted = muting.of(one.alert);
    one.state = state_of(one, view.now);
    if (one.record != nullptr && one.record->acknowledged)
      one.token_description = token_description(state, one.record->acknowledged->by);
    const alerting::Labels& labels = one.alert.labels;
    order.emplace_back(text_in(labels, "alertname"), text_in(labels, "node"),
                       text_in(labels, "workload"), order.size());
  }
  std::sort(order.begin(), order.end());
  std::vector<ShownAlert> sorted;
  sorted.reserve(all.size());
  for (const Key& key : order) sorted.push_back(std::move(all[std::get<std::size_t>(key)]));
  return sorted;
}

Result<alerting::Matchers> filter_of(const ViewRead& read, bool bare_commas) {
  alerting::Matchers all;
  for (const std::string& text : read.query.all("filter")) {
    auto some = alerting::read_matchers(text, read.master().whole_match);
    if (!some && bare_commas) {
      const auto one = alerting::split_matcher(text);
      if (one && one->value.find(',') != std::string::npos && one->value[0] != '"') {
        some = alerting::read_matchers(one->label + one->op + alerting::go_quoted(one->value),
                                       read.master().whole_match);
      }
    }
    if (!some) return fail(Code::InvalidArgument, "filter: " + some.error().text);
    all.insert(all.end(), some->begin(), some->end());
  }
  return all;
}

ApiResponse alert_list(const ViewRead& read) {
  const auto filter = filter_of(read);
  if (!filter) return problem(filter.error());
  const std::string state = read.query.text("state");
  if (!state.empty() &&
      std::find(kAlertStates.begin(), kAlertStates.end(), state) == kAlertStates.end()) {
    return problem(Error{
        Code::InvalidArgument,
        "state: expected active, acknowledged, inhibited or silenced, found " + in_quotes(state)});
  }
  json list = json::array();
  for (const ShownAlert& one : alerts_now(read.view)) {
    if (!state.empty() && one.state != state) continue;
    if (alerting::matches(*filter, one.alert.labels, read.master().whole_match))
      list.push_back(alert_json(one, read.view.now));
  }
  return indexed(ok_json({{"alerts", std::move(list)},
                          {"without_rules", nodes_without_rules(read.state())},
                          {"warnings", read.master().rule_warnings.texts},
                          {"stale", !read.master().has_leader},
                          {"index", read.state().index}}),
                 read.state());
}

json alert_details(const View& view, const std::string& id) {
  json details;
  for (const ShownAlert& one : alerts_now(view)) {
    if (id.empty() || !one.id.starts_with(id)) continue;
    if (!details.is_null()) return {};
    details = alert_json(one, view.now);
    details["ways"] = deliveries_json(one, view);
    details["forwarded"] = view.master && !view.master->alerting_config->alertmanagers.empty();
  }
  return details;
}

ApiResponse one_alert(const ViewRead& read) {
  json details = alert_details(read.view, read.name);
  if (details.is_null()) {
    const std::vector<ShownAlert> all = alerts_now(read.view);
    const bool several = std::any_of(all.begin(), all.end(), [&](const ShownAlert& one) {
      return one.id.starts_with(read.name);
    });
    const char* why = several ? " is a prefix of the IDs of several alerts"
                              : " is not the id of an alert that fires";
    return problem(
        Error{Code::NotFound, in_quotes(read.name) + why + ": `muster alerts` lists them"});
  }
  details["stale"] = !read.master().has_leader;
  return ok_json(details);
}

ApiResponse get_alerting_config(const ViewRead& read) {
  const StoredAlertingConfig& stored = read.state().alerting;
  return ok_json(
      {{"document", stored.text.empty() ? json() : read_json(read.master().alerting_config->shown)},
       {"revision", stored.revision},
       {"applied_at", time_json(stored.applied_at)},
       {"applied_by", stored.applied_by},
       {"warnings", read.master().rule_warnings.texts},
       {"warnings_pending", read.master().rule_warnings.pending},
       {"over_max", duration_text(alerting::read_options_for(read.state()).over_max)},
       {"stale", !read.master().has_leader}});
}

Result<alerting::Labels> labels_in(const std::vector<std::string>& words) {
  alerting::Labels labels;
  for (const std::string& word : words) {
    const std::size_t sign = word.find('=');
    if (sign == word.npos || !valid_label_name(word.substr(0, sign))) {
      return fail(Code::InvalidArgument, in_quotes(word) + ": expected LABEL=VALUE");
    }
    std::string value = word.substr(sign + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    if (!value.empty()) labels.set(word.substr(0, sign), value);
  }
  return labels;
}

json routes_json(const alerting::AlertingConfig& config, const alerting::Labels& labels,
                 const alerting::WholeMatch& whole_match, WallTime now) {
  json routes = json::array();
  for (const alerting::Route* route : alerting::routes_of(config, labels, whole_match)) {
    json escalate = json::array();
    for (const alerting::Escalation& step : route->escalate) {
      escalate.push_back({{"after", duration_text(step.after)},
                          {"receiver", config.receivers[step.receiver].name}});
    }
    for (const std::size_t receiver : route->receivers) {
      routes.push_back({{"receiver", config.receivers[receiver].name},
                        {"route", route->key},
                        {"group", alerting::group_of(*route, {labels, {}})},
                        {"open", alerting::is_open(config, *route, now)},
                        {"escalate", escalate}});
    }
  }
  return {{"routes", std::move(routes)}};
}

ApiResponse alert_routes(const ViewRead& read) {
  const auto labels = labels_in(read.query.all("label[]"));
  if (!labels) return problem(labels.error());
  return ok_json(routes_json(*read.master().alerting_config, *labels, read.master().whole_match,
                             read.view.now));
}

ApiResponse test_receiver(Request& request) {
  return request.read({std::string(kTestPath), request.name, request.caller});
}

ApiResponse test_response(const NodeName& from, const TestOutcomes& outcomes) {
  json ways = json::array();
  for (const auto& [name, outcome] : outcomes) {
    ways.push_back({{"way", name},
                    {"accepted", alerting::succeeded(outcome.status)},
                    {"problem", outcome.error}});
  }
  return ok_json({{"from", from}, {"ways", std::move(ways)}});
}

}  // namespace muster::agent
