#include "alerts_mode.h"

#include "tests/unit/alerting/example_configs.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

std::shared_ptr<const alerting::AlertingConfig> config() {
  const auto config = alerting::webhooks_to({"people", "boss"});
  config->route.receivers = {0};
  config->route.group_interval = 1s;
  config->route.repeat_interval = 15s;
  config->route.escalate = {{4s, 1}};
  config->resolve_timeout = 8s;
  config->inhibit_rules = {{{{"alertname", MatchKind::Equal, "Posted"}},
                            {{"alertname", MatchKind::Equal, "Rule0"}},
                            {}}};
  return config;
}

}  // namespace

Alarms::Alarms(World& world, std::uint64_t seed) : world_(world), rng_(seed) {
  for (const NodeName& name : world_.names()) {
    world_.configure(name).info.history_keep = 24h;
    world_.configure(name).info.state_version = kStateVersion;
    world_.configure(name).master.alerts.config = config();
    world_.configure(name).master.alerts.retry_cap = 3s;
    world_.configure(name).master.alerts.driver_grace = 1s;
  }
  world_.receivers = [this] { return answer(); };
  every_second();
}

Answer Alarms::answer() {
  if (!active_ || rng_.chance(40)) return {};
  if (rng_.chance(70)) return {false, 500};
  // The receiver gets the notification, but its answer is lost.
  return {true, 0, rng_.below(Duration(5s))};
}

void Alarms::send_random_command() {
  const NodeName& through =
      world_.names()[static_cast<std::size_t>(rng_.below(world_.names().size()))];
  const auto state = world_.state();
  if (!world_.alive(through) || !state) return;
  const WallTime now = world_.view(through)->now;
  const std::uint64_t what = rng_.below(std::uint64_t{6});
  if (what == 0) {
    world_.write(through, PostAlerts{{{{{"alertname", "Posted"}, {"by", through}}, {}, now}}});
  } else if (what == 1) {
    world_.write(through,
                 PutSilence{"s", {{{"node", MatchKind::Equal, through}}, now, now + 6s, {}, {}}});
  } else if (what == 2 && !state->alerts.empty()) {
    world_.write(through, AcknowledgeAlert{state->alerts.begin()->first, 5s});
  }
}

void Alarms::every_second() {
  world_.at(world_.now() + 1s, [this] { every_second(); });
  if (active_) send_random_command();
  for (const NodeName& name : world_.names()) {
    if (!world_.alive(name)) continue;
    const std::string rule = "Rule" + std::to_string(rng_.below(std::uint64_t{3}));
    if (active_ && rng_.chance(30) && firing_[name].erase(rule) == 0) {
      firing_[name][rule] = {{{"alertname", rule}, {"node", name}}, {}, world_.view(name)->now};
    }
    agent::RulesEvaluated found;
    for (const auto& [alertname, alert] : firing_[name]) found.firing.push_back(alert);
    world_.happen(name, std::move(found));
  }
}

void Alarms::resolve_all() { firing_.clear(); }

std::map<std::pair<std::string, std::string>, alerting::NotifiedAlert> Alarms::last_notifications(
    bool only_recorded) const {
  std::map<std::pair<std::string, std::string>, alerting::NotifiedAlert> last;
  for (const Delivered& one : world_.delivered()) {
    for (const alerting::NotifiedAlert& alert : one.notification.alerts) {
      if (only_recorded && one.unrecorded && alert.firing) continue;
      last[{one.notification.receiver, alert.fingerprint}] = alert;
    }
  }
  return last;
}

std::string Alarms::missed_firing_notification() const {
  const auto last = last_notifications(false);
  for (const auto& [node, alerts] : firing_) {
    for (const auto& [name, alert] : alerts) {
      for (const char* receiver : {"people", "boss"}) {
        const auto notified = last.find({receiver, fingerprint(alert.labels)});
        if (notified == last.end() || !notified->second.firing)
          return std::string(receiver) + " does not know of " + name + " on " + node;
      }
    }
  }
  return "";
}

std::string Alarms::missed_resolved_notification() const {
  const auto is_ours = [](const alerting::Labels& labels) {
    const std::string_view name = text_in(labels, "alertname");
    return name.starts_with("Rule") || name == "Posted" || name == "NodeFailed";
  };
  for (const auto& [key, notified] : last_notifications(true)) {
    const alerting::Labels& labels = notified.alert.labels;
    if (!notified.firing || !is_ours(labels)) continue;
    return key.first + " believes that " + std::string(labels.at("alertname")) + " fires on " +
           std::string(text_in(labels, "node")) + ", " + key.second;
  }
  const auto state = world_.state();
  if (!state) return "there is no coordinator";
  for (const auto& [id, alert] : state->alerts) {
    if (is_ours(alert.labels))
      return "the masters still keep " + std::string(alert.labels.at("alertname"));
  }
  return "";
}

}  // namespace muster::sim
