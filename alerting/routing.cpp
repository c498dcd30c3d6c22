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

Labels group_of(const Route& route, const Labels& labels) {
  return route.group_by_all ? labels : group_labels(labels, route.group_by);
}

std::vector<Way> ways_of(const Document& document, const Labels& labels,
                         const WholeMatch& whole_match) {
  std::vector<Way> ways;
  for (const Route* route : routes_of(document, labels, whole_match)) {
    const Labels group = group_of(*route, labels);
    const std::string key = group_key(group, route->key);
    // `step` counts those towards one receiver, so that another `after` makes no new way.
    const auto add = [&](std::size_t receiver, Duration after, std::uint64_t step) {
      for (const Integration& to : document.receivers[receiver].integrations) {
        std::uint64_t flow = fnv1a64(to.name, fnv1a64("\xff", fnv1a64(key)));
        flow += route->twins + step * kStepsApart;
        const auto same = [&](const Way& way) { return way.flow == flow; };
        if (std::none_of(ways.begin(), ways.end(), same)) {
          ways.push_back({flow, route, &to, after, group, key});
        }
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
