#include "api/steps.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "failover/state/decisions.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kCausesMax = 4;  // per alert

// Adds to each step the time since its predecessor. The predecessor is the last step with the same
// subject since the workload was changed. If there is none, and for the events `activated` and
// `instance-stopping`, it is the previous step in the list.
json timed(const std::vector<const Decision*>& steps) {
  std::map<std::string, WallTime> last;
  std::optional<WallTime> newest;
  json list = json::array();
  const std::size_t skipped = steps.size() - std::min(steps.size(), kStepsMax);
  for (std::size_t i = skipped; i < steps.size(); ++i) {
    const EventRecord& event = steps[i]->event;
    const auto same = last.find(event.subject);
    const bool decides = event.kind == "activated" || event.kind == "instance-stopping";
    const auto since = same == last.end() || decides ? newest : same->second;
    json step = event_json(event);
    if (event.kind == "node-suspected") {  // the event's text has only the evidence
      step["text"] = event.node() + ": " + event.text();
    }
    step["after_ms"] = since ? json((event.at - *since).count()) : json();
    step["grounds"] = event.subject.starts_with("alert/") ? json::array() : json(steps[i]->grounds);
    list.push_back(std::move(step));
    if (event.subject.starts_with("workload/")) last.clear();  // an operator changed the workload
    last[event.subject] = event.at;
    newest = event.at;
  }
  return list;
}

}  // namespace

json workload_steps(const ClusterState& state, const std::string& workload,
                    const std::string& instance) {
  const std::vector<Decision> all =
      failover::decisions_about(state, [&](const EventRecord& event, const std::string& owner) {
        return owner == workload || event.subject.starts_with("node/") ||
               event.kind.starts_with("brake-");
      });
  std::map<std::string, std::string> nodes;  // "instance/ID" to "node/NAME", until it stops
  std::map<std::string, const Decision*> suspicions;
  std::vector<const Decision*> steps;
  for (const Decision& decision : all) {
    const EventRecord& event = decision.event;
    if (event.subject.starts_with("instance/")) {
      if (event.kind != "committed") nodes[event.subject] = "node/" + event.node();
      if (event.kind == "instance-stopped") nodes.erase(event.subject);
      if (!instance.empty() && event.subject != "instance/" + instance) continue;
    } else if (event.kind == "node-suspected") {  // listed only if the node then fails
      suspicions[event.subject] = &decision;
      continue;
    } else if (event.subject.starts_with("node/")) {
      const auto suspicion = suspicions.extract(event.subject);
      const auto hosts = [&](const auto& entry) { return entry.second == event.subject; };
      const bool is_master_event =
          event.kind.starts_with("master-") || event.kind == "coordinator-elected";
      if (is_master_event || std::none_of(nodes.begin(), nodes.end(), hosts)) continue;
      if (suspicion && event.kind == "node-failed") steps.push_back(suspicion.mapped());
    } else if (event.kind.starts_with("brake-") && nodes.empty()) {
      continue;
    }
    steps.push_back(&decision);
  }
  return timed(steps);
}

json alert_steps(const ClusterState& state, const std::string& name, const std::string& id) {
  const auto is_selected = [&](const Decision& one) {
    return id.empty() || (!one.grounds.empty() && one.grounds.back() == "alert/" + id);
  };
  std::set<std::string> about;
  for (const Decision& decision : state.decisions) {
    if (decision.event.subject == "alert/" + name && is_selected(decision))
      about.insert(decision.grounds.begin(), decision.grounds.end());
  }
  const auto key_of = [](const EventRecord& event, const std::string& owner) {
    return owner.empty() ? event.subject : "workload/" + owner;
  };
  const std::vector<Decision> all =
      failover::decisions_about(state, [&](const EventRecord& event, const std::string& owner) {
        return event.subject == "alert/" + name || event.kind.starts_with("brake-") ||
               (about.contains(key_of(event, owner)) && event.kind != "committed");
      });
  std::map<std::string, std::deque<const Decision*>> causes;  // by subject; not yet in `steps`
  std::vector<const Decision*> steps;
  for (const Decision& decision : all) {
    if (decision.event.subject != "alert/" + name) {
      std::deque<const Decision*>& latest = causes[key_of(decision.event, decision.workload)];
      latest.push_back(&decision);
      if (latest.size() > kCausesMax) latest.pop_front();
      continue;
    }
    if (!is_selected(decision)) continue;
    const bool brake = name.starts_with("Brake");
    for (const std::string& subject :
         brake ? std::vector<std::string>{"cluster"} : decision.grounds) {
      for (const Decision* cause : std::exchange(causes[subject], {})) steps.push_back(cause);
    }
    steps.push_back(&decision);
  }
  return timed(steps);
}

}  // namespace muster::agent
