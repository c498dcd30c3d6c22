#include "alerting/routing.h"

#include <algorithm>
#include <map>

#include "base/ids.h"

namespace muster::alerting {
namespace {

// The distance between the flow ids of two escalation steps. It is larger than the number of routes
// in any configuration, and a route has fewer than 16 escalation steps.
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

// Except on a pager, checks that fail by themselves share a message, as do the alerts of one rule.
// A check with workloads behind it may only be the first to notice their trouble.
bool follows_incident(const Integration& to, const Alert& alert) {
  const std::string_view incident = text_in(alert.annotations, kIncident);
  const bool is_lone_check = alert.labels.contains("check") && incident.starts_with("check ") &&
                             !alert.annotations.contains("workloads");
  return to.is_pager ||
         (alert.source == AlertSource::Cluster && !incident.empty() && !is_lone_check);
}

Labels group_towards(const Route& route, const Integration& to, const Alert& alert) {
  const std::string incident =
      route.groups_by_default && follows_incident(to, alert) ? incident_of(alert) : "";
  return incident.empty() ? group_of(route, alert) : Labels{{kIncident, incident}};
}

// `step` numbers the escalations to one receiver, so that changing `after` does not change the flow
// id.
DeliveryPath make_path(const Route& route, const Integration& to, Duration after,
                       std::uint64_t step, Labels group) {
  std::string key = group_key(group, route.key);
  const std::uint64_t flow = fnv1a64(to.name, fnv1a64("\xff", fnv1a64(key)));
  return {flow + route.duplicate_index + step * kStepsApart,
          &route,
          &to,
          after,
          std::move(group),
          std::move(key)};
}

}  // namespace

std::vector<const Route*> routes_of(const AlertingConfig& config, const Labels& labels,
                                    const WholeMatch& whole_match) {
  std::vector<const Route*> found;
  descend(config.route, labels, whole_match, found);
  return found;
}

bool is_open(const AlertingConfig& config, const Route& route, WallTime at) {
  const auto any = [&](const std::vector<std::string>& names) {
    return std::any_of(names.begin(), names.end(), [&](const std::string& name) {
      return contains(config.time_intervals.at(name), at);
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

std::vector<DeliveryPath> delivery_paths_of(const AlertingConfig& config, const Alert& alert,
                                            const WholeMatch& whole_match,
                                            const AlertRecord* record) {
  std::vector<DeliveryPath> paths;
  for (const Route* route : routes_of(config, alert.labels, whole_match)) {
    const auto add = [&](std::size_t receiver, Duration after, std::uint64_t step) {
      for (const Integration& to : config.receivers[receiver].integrations) {
        DeliveryPath path = make_path(*route, to, after, step, group_towards(*route, to, alert));
        if (record != nullptr && !record->notifications.empty() &&
            find_notification_record(*record, path.flow) == nullptr) {
          DeliveryPath older =
              make_path(*route, to, after, step, group_by_labels(*route, alert.labels));
          if (find_notification_record(*record, older.flow) != nullptr) path = std::move(older);
        }
        if (std::ranges::count(paths, path.flow, &DeliveryPath::flow) == 0)
          paths.push_back(std::move(path));
      }
    };
    for (const std::size_t receiver : route->receivers) add(receiver, Duration{0}, 0);
    std::map<std::size_t, std::uint64_t> steps;
    for (const Escalation& step : route->escalate)
      add(step.receiver, step.after, ++steps[step.receiver]);
  }
  return paths;
}

const Receiver* find_receiver(const AlertingConfig& config, const std::string& name) {
  const auto found = std::find_if(config.receivers.begin(), config.receivers.end(),
                                  [&](const Receiver& one) { return one.name == name; });
  return found == config.receivers.end() ? nullptr : &*found;
}

const Integration* find_same_integration(const AlertingConfig& config, const Integration& other) {
  const Receiver* receiver = find_receiver(config, other.receiver);
  if (receiver == nullptr) return nullptr;
  for (const Integration& one : receiver->integrations) {
    if (one.name == other.name) return &one;
  }
  return nullptr;
}

const NotificationRecord* find_notification_record(const AlertRecord& record, std::uint64_t flow) {
  const auto found = std::find_if(record.notifications.begin(), record.notifications.end(),
                                  [&](const NotificationRecord& one) { return one.flow == flow; });
  return found == record.notifications.end() ? nullptr : &*found;
}

}  // namespace muster::alerting
