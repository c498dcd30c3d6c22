#include "api/alertmanager.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/routing.h"
#include "api/alerts.h"
#include "api/json.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// The Alertmanager version to report. Clients use it to choose the form of their requests.
constexpr const char* kApiOfVersion = "0.25.0";

std::string regex_of_pattern(std::string_view pattern) {
  std::string regex;
  for (const char c : pattern) {
    if (c == '*') regex += '.';
    if (std::string_view(R"(\.+?()|[]{}^$)").find(c) != std::string_view::npos) regex += '\\';
    regex += c;
  }
  return regex;
}

json matcher_json(const Matcher& one) {
  const bool like = one.kind == MatchKind::Like || one.kind == MatchKind::NotLike;
  return {{"name", one.label},
          {"value", like ? regex_of_pattern(one.value) : one.value},
          {"isRegex", one.kind != MatchKind::Equal && one.kind != MatchKind::NotEqual},
          {"isEqual", one.kind == MatchKind::Equal || one.kind == MatchKind::Like ||
                          one.kind == MatchKind::Regex}};
}

// In the order in which Alertmanager lists silences.
constexpr std::array kSilenceStates{"active", "pending", "expired"};

// Returns the silence's index in kSilenceStates, and the time to its next state change, or since it
// expired.
std::pair<std::size_t, WallTime::duration> sort_key_of(const SilenceRecord& silence, WallTime now) {
  if (now >= silence.ends) return {2, now - silence.ends};
  if (now < silence.starts) return {1, silence.starts - now};
  return {0, silence.ends - now};
}

json silence_json(const std::string& id, const SilenceRecord& silence, WallTime now) {
  json matchers = json::array();
  for (const Matcher& one : silence.matchers) matchers.push_back(matcher_json(one));
  const char* state = kSilenceStates.at(sort_key_of(silence, now).first);
  return {{"id", id},
          {"status", {{"state", state}}},
          {"matchers", std::move(matchers)},
          {"startsAt", rfc3339(silence.starts)},
          {"endsAt", rfc3339(silence.ends)},
          {"updatedAt", rfc3339(std::min(silence.starts, now))},
          {"createdBy", silence.created_by},
          {"comment", silence.comment}};
}

json matchers_json(const alerting::Matchers& matchers) {
  json list = json::array();
  for (const Matcher& one : matchers) list.push_back(alerting::matchers_text({one}));
  return list;
}

// Converts as much of a route as amtool and Grafana need to show and test the routes.
json route_json(const alerting::AlertingConfig& config, const alerting::Route& route) {
  const auto text = [](Duration time) {
    return duration_text(std::chrono::ceil<std::chrono::milliseconds>(time));
  };
  json out{{"receiver",
            route.receivers.empty() ? "none" : config.receivers[route.receivers.front()].name},
           {"group_by", route.group_by},
           {"group_wait", text(route.group_wait)},
           {"group_interval", text(route.group_interval)},
           {"repeat_interval", text(route.repeat_interval)},
           {"continue", route.continues}};
  if (!route.matchers.empty()) out["matchers"] = matchers_json(route.matchers);
  for (const alerting::Route& child : route.routes)
    out["routes"].push_back(route_json(config, child));
  if (route.receivers.size() <= 1) return out;
  for (const std::size_t place : route.receivers)  // Alertmanager has one receiver per route
    out["routes"].push_back({{"receiver", config.receivers[place].name}, {"continue", true}});
  return out;
}

json inhibit_rules_json(const alerting::AlertingConfig& config) {
  json list = json::array();
  for (const alerting::InhibitRule& rule : config.inhibit_rules) {
    list.push_back({{"source_matchers", matchers_json(rule.source)},
                    {"target_matchers", matchers_json(rule.target)},
                    {"equal", rule.equal}});
  }
  return list;
}

json receivers_json(const alerting::AlertingConfig& config) {
  json names = json::array();
  for (const alerting::Receiver& one : config.receivers) names.push_back({{"name", one.name}});
  if (names.empty()) names.push_back({{"name", "none"}});
  return names;
}

struct ListedAlert {
  json alert;
  // The routes and receivers of the alert that match the query's `receiver` parameter.
  std::vector<std::pair<const alerting::Route*, std::string>> receivers;
  alerting::Alert identity;  // only the labels and the source
};

json alert_json(const ShownAlert& one, const View& view, json receivers) {
  const auto resolve_timeout =
      std::chrono::ceil<WallTime::duration>(view.master->alerting_config->resolve_timeout);
  const bool posted = one.alert.source == AlertSource::Outside;
  // Clients request each listed silence by ID, so list only silences that exist.
  std::vector<std::string> silences = one.muted.silenced_by;
  std::erase_if(silences,
                [&](const std::string& id) { return !view.master->state->silences.contains(id); });
  return {{"labels", one.alert.labels},
          {"annotations", one.alert.annotations},
          {"fingerprint", one.id},
          {"startsAt", rfc3339(one.alert.starts_at)},
          {"endsAt", rfc3339(posted ? one.record->ends_at : view.now + resolve_timeout)},
          {"updatedAt", rfc3339(view.now)},
          {"generatorURL", one.alert.generator_url},
          {"receivers", std::move(receivers)},
          {"status",
           {{"state", one.muted.any() ? "suppressed" : "active"},
            {"silencedBy", silences},
            {"inhibitedBy", one.muted.inhibited_by},
            {"mutedBy", json::array()}}}};
}

// Parses a boolean parameter as Alertmanager does: true if absent or one of these words, in any
// letter case.
bool is_true_or_absent(const Query& query, const char* name) {
  const std::string word = lower_case(query.text(name));
  return word.empty() || listed("true,t,1,yes,y,ok,on,selected,checked,enabled", word);
}

Result<std::vector<ListedAlert>> listed_alerts(const ViewRead& read) {
  const MasterView& master = read.master();
  const auto filter = filter_of(read, /*bare_commas=*/true);
  if (!filter) return tl::unexpected(filter.error());
  const Matcher receiver{"", MatchKind::Regex, read.query.text("receiver")};
  if (const Result<bool> tried = master.whole_match("", receiver.value); !tried)
    return tl::unexpected(tried.error());
  const bool active = is_true_or_absent(read.query, "active");
  const bool silenced = is_true_or_absent(read.query, "silenced");
  const bool inhibited = is_true_or_absent(read.query, "inhibited");
  std::vector<ListedAlert> all;
  for (const ShownAlert& one : alerts_now(read.view)) {
    if ((!one.muted.any() && !active) || (!one.muted.silenced_by.empty() && !silenced) ||
        (!one.muted.inhibited_by.empty() && !inhibited) ||
        !alerting::matches(*filter, one.alert.labels, master.whole_match)) {
      continue;
    }
    ListedAlert listed{
        {}, {}, {.labels = one.alert.labels, .annotations = {}, .source = one.alert.source}};
    json names = json::array();
    const auto add = [&](const alerting::Route* route, const std::string& name) {
      names.push_back({{"name", name}});
      if (receiver.value.empty() || alerting::matches(receiver, name, master.whole_match))
        listed.receivers.emplace_back(route, name);
    };
    for (const alerting::Route* route :
         alerting::routes_of(*master.alerting_config, one.alert.labels, master.whole_match)) {
      for (const std::size_t place : route->receivers)
        add(route, master.alerting_config->receivers[place].name);
      if (route->receivers.empty()) add(route, "none");
    }
    if (listed.receivers.empty()) continue;
    listed.alert = alert_json(one, read.view, std::move(names));
    all.push_back(std::move(listed));
  }
  return all;
}

}  // namespace

ApiResponse am_status(const ViewRead& read) {
  const MasterView& master = read.master();
  const json config{{"route", route_json(*master.alerting_config, master.alerting_config->route)},
                    {"inhibit_rules", inhibit_rules_json(*master.alerting_config)},
                    {"receivers", receivers_json(*master.alerting_config)}};
  json peers = json::array();
  for (const ServerView& server : master.servers)
    peers.push_back({{"name", server.name}, {"address", server.rpc.text()}});
  const auto own = read.state().nodes.find(read.view.self.name);
  return ok_json(
      {{"cluster",
        {{"name", read.view.self.name}, {"status", "ready"}, {"peers", std::move(peers)}}},
       // Unescaped UTF-8, because clients parse this text as YAML, which has no surrogate escapes.
       {"config", {{"original", write_json(config)}}},
       {"uptime", rfc3339(own == read.state().nodes.end() ? read.view.now : own->second.since)},
       {"versionInfo",
        {{"version", kApiOfVersion},
         {"revision", "muster " + read.view.self.version},
         {"branch", ""},
         {"buildUser", ""},
         {"buildDate", ""},
         {"goVersion", ""}}}});
}

ApiResponse am_metrics(const ViewRead& /*read*/) {
  return {.content_type = std::string(kTextType),
          .body = "# TYPE alertmanager_build_info gauge\nalertmanager_build_info{version=\"" +
                  std::string(kApiOfVersion) + "\"} 1\n"};
}

ApiResponse am_receivers(const ViewRead& read) {
  return ok_json(receivers_json(*read.master().alerting_config));
}

ApiResponse am_alerts(const ViewRead& read) {
  auto all = listed_alerts(read);
  if (!all) return problem(all.error());
  json list = json::array();
  for (ListedAlert& one : *all) list.push_back(std::move(one.alert));
  return ok_json(list);
}

ApiResponse am_groups(const ViewRead& read) {
  const auto all = listed_alerts(read);
  if (!all) return problem(all.error());
  // Keyed by group key, receiver and Route::duplicate_index.
  std::map<std::tuple<std::string, std::string, std::size_t>, json> groups;
  for (const ListedAlert& one : *all) {
    for (const auto& [route, name] : one.receivers) {
      const alerting::Labels labels = alerting::group_of(*route, one.identity);
      json& group = groups[{alerting::group_key(labels, route->key), name, route->duplicate_index}];
      if (group.is_null()) group = {{"labels", labels}, {"receiver", {{"name", name}}}};
      group["alerts"].push_back(one.alert);
    }
  }
  json list = json::array();
  for (auto& [key, group] : groups) list.push_back(std::move(group));
  return ok_json(list);
}

// As in Alertmanager, a silence is selected if it has every matcher of the filter.
ApiResponse am_silences(const ViewRead& read) {
  const auto filter = filter_of(read, /*bare_commas=*/true);
  if (!filter) return problem(filter.error());
  const WallTime now = read.view.now;
  std::multimap<std::pair<std::size_t, WallTime::duration>, json> sorted;
  for (const auto& [id, silence] : read.state().silences) {
    const auto has = [&all = silence.matchers](const Matcher& one) {
      return std::find(all.begin(), all.end(), one) != all.end();
    };
    if (std::all_of(filter->begin(), filter->end(), has))
      sorted.emplace(sort_key_of(silence, now), silence_json(id, silence, now));
  }
  json list = json::array();
  for (auto& [place, silence] : sorted) list.push_back(std::move(silence));
  return ok_json(list);
}

ApiResponse am_silence(const ViewRead& read) {
  const auto found = read.state().silences.find(read.name);
  if (found != read.state().silences.end())
    return ok_json(silence_json(found->first, found->second, read.view.now));
  return problem(Error{Code::NotFound, "no silence has the id " + in_quotes(read.name)});
}

}  // namespace muster::agent
