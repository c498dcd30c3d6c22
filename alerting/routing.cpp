#include "alerting/routing.h"

#include <algorithm>
#include <map>

#include "base/ids.h"

namespace muster::alerting {
namespace {

// More than a document has routes; a route has fewer than 16 steps.
constexpr std::uint64_t kStepsApart = kFlowsAlikeSpan / 16;

// Pre: `route` matches.
void descend(const Route& route, const Labels& labels, const WholeMatch& whole_match,
             std::vector<const Route*>& found) {
  const std::size_t before = found.size();
  for (const Route& child : route.routes) {
    if (!matches(child.matchers, labels, whole_match)) continue;
    descend(child, labels, whole_match, found);
    if (!child.continues) break;
  }
  if (found.size() == before) found.push_back(&route);
}

Labels group_by_labels(const Route& route, const Labels& labels) {
  return route.group_by_all ? labels : group_labels(labels, route.group_by);
}

// It keeps one incident for each group, and notifies people only when one is opened.
bool is_pager(const Integration& to) {
  return to.channel == Channel::PagerDuty || to.channel == Channel::Opsgenie;
}

Labels group_towards(const Route& route, const Integration& to, const Alert& alert) {
  const std::string incident = route.groups_by_default && is_pager(to) ? incident_of(alert) : "";
  return incident.empty() ? group_of(route, alert) : Labels{{kIncident, incident}};
}

// `step` counts the escalations towards one receiver, so that another `after` makes no new way.
Way way_of(const Route& route, const Integration& to, Duration after, std::uint64_t step,
           Labels group) {
  std::string key = group_key(group, route.key);
  const std::uint64_t flow = fnv1a64(to.name, fnv1a64("\xff", fnv1a64(key)));
  return {flow + route.twins + step * kStepsApart,
          &route,
          &to,
          after,
          std::move(group),
          std::move(key)};
}

}  // namespace

std::vector<const Route*> routes_of(const Document& document, const Labels& labels,
                                    const WholeMatch& whole_match) {
  std::vector<const Route*> found;
  descend(document.route, labels, whole_match, found);
  return found;
}

bool is_open(const Document& document, const Route& route, WallTime at) {
  const auto any = [&](const std::vector<std::string>& names) {
    return std::any_of(names.begin(), names.end(), [&](const std::string& name) {
      return contains(document.time_intervals.at(name), at);
    });
  };
  return !any(route.mute_during) && (route.active_during.empty() || any(route.active_during));
}

Labels group_of(const Route& route, const Alert& alert) {
  Labels group = group_by_labels(route, alert.labels);
  const std::string_view instance = instance_of(alert);
  if (!instance.empty() && std::ranges::count(route.group_by, "instance") != 0)
    group.set("instance", instance);
  return group;
}

std::vector<Way> ways_of(const Document& document, const Alert& alert,
                         const WholeMatch& whole_match, const AlertRecord* record) {
  std::vector<Way> ways;
  for (const Route* route : routes_of(document, alert.labels, whole_match)) {
    const auto add = [&](std::size_t receiver, Duration after, std::uint64_t step) {
      for (const Integration& to : document.receivers[receiver].integrations) {
        Way way = way_of(*route, to, after, step, group_towards(*route, to, alert));
        if (record != nullptr && !record->told.empty() && told_in(*record, way.flow) == nullptr) {
          Way older = way_of(*route, to, after, step, group_by_labels(*route, alert.labels));
          if (told_in(*record, older.flow) != nullptr) way = std::move(older);
        }
        if (std::ranges::count(ways, way.flow, &Way::flow) == 0) ways.push_back(std::move(way));
      }
    };
    for (const std::size_t receiver : route->receivers) add(receiver, Duration{0}, 0);
    std::map<std::size_t, std::uint64_t> steps;
    for (const Escalation& step : route->escalate)
      add(step.receiver, step.after, ++steps[step.receiver]);
  }
  return ways;
}

const Receiver* receiver_called(const Document& document, const std::string& name) {
  const auto found = std::find_if(document.receivers.begin(), document.receivers.end(),
                                  [&](const Receiver& one) { return one.name == name; });
  return found == document.receivers.end() ? nullptr : &*found;
}

const Integration* integration_like(const Document& document, const Integration& other) {
  const Receiver* receiver = receiver_called(document, other.receiver);
  if (receiver == nullptr) return nullptr;
  for (const Integration& one : receiver->integrations) {
    if (one.name == other.name) return &one;
  }
  return nullptr;
}

const AlertTold* told_in(const AlertRecord& record, std::uint64_t flow) {
  const auto found = std::find_if(record.told.begin(), record.told.end(),
                                  [&](const AlertTold& one) { return one.flow == flow; });
  return found == record.told.end() ? nullptr : &*found;
}

}  // namespace muster::alerting
