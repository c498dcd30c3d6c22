#include <algorithm>
#include <map>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/legacy_texts.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/commands_config.h"
#include "failover/state/commands_silences.h"
#include "failover/state/decisions.h"

namespace muster::failover {
namespace {

// Of more alerts of one name that one command changes, one event speaks for all.
constexpr std::size_t kAlertEventsMax = 8;

std::string_view name_of(const AlertRecord& alert) {
  return text_in(alert.labels, "alertname").substr(0, kIdBytesMax);
}

std::vector<std::string> subjects_of(const AlertRecord& alert) {
  std::vector<std::string> subjects;
  for (const char* label : {"node", "workload"}) {
    const std::string value(text_in(alert.labels, label));
    if (valid_name(value)) subjects.push_back(label + ("/" + value));
  }
  return subjects;
}

std::string words_of(const AlertRecord& alert, bool fires) {
  std::string text(text_in(alert.annotations, "summary"));
  if (fires) text.append("; ").append(text_in(alert.annotations, "description"));
  return text;
}

EventSubject subject_of(const AlertRecord& alert) {
  return {"alert", one_line_of(std::string(name_of(alert)))};
}

std::vector<std::string> grounds_of(const AlertRecord& alert) {
  std::vector<std::string> grounds = subjects_of(alert);
  grounds.push_back("alert/" + fingerprint(alert.labels));
  return grounds;
}

// For the commands of versions before 0.9. Its grounds are the subjects that it is
// about.
Decision decision_on(const AlertRecord& alert, bool fires, std::uint64_t sequence, WallTime at) {
  const std::string name(name_of(alert));
  const std::string text = name + (fires ? " fires: " : " is over: ") + words_of(alert, fires);
  return {{sequence, at, fires ? "alert-firing" : "alert-resolved", "alert/" + name,
           text.substr(0, kEventTextBytesMax)},
          {},
          subjects_of(alert)};
}

void add_alert_events(EventWriter& events, std::string_view kind,
                      const std::vector<AlertRecord>& alerts, const std::string& receiver = {}) {
  std::map<std::string_view, std::vector<const AlertRecord*>> by_name;
  for (const AlertRecord& alert : alerts) by_name[name_of(alert)].push_back(&alert);
  for (const auto& [name, same] : by_name) {
    const bool many = same.size() > kAlertEventsMax;
    for (const AlertRecord* alert : same) {
      events.add(kind, subject_of(*alert),
                 {{"receiver", receiver},
                  {"more", many ? std::to_string(same.size() - 1) : ""},
                  {"summary", one_line_of(words_of(*alert, kind == "alert-firing"))}},
                 grounds_of(*alert));
      if (many) break;
    }
  }
}

// Adds the alert to `changed` if it begins. Returns false if there is no room for it.
bool raise_alert(ClusterState& state, const AlertRecord& alert, AlertSource source,
                 std::vector<AlertRecord>& changed) {
  std::string id = fingerprint(alert.labels);
  const auto& alerts = state.alerts;
  const auto found = alerts.find(id);
  const bool outside = source == AlertSource::Outside;
  // Whatever others post, there is room for what muster finds itself.
  const std::size_t room = outside ? kAlertsKeptMax : 2 * kAlertsKeptMax;
  if (found == alerts.end() && alerts.size() >= room && source != AlertSource::Cluster)
    return false;
  AlertRecord next = found == alerts.end() ? AlertRecord{alert.labels, {}} : found->second;
  const bool begins = found == alerts.end() || next.over;
  if (outside && !begins && next.source != source) return true;
  // Not before its last end: its notification would look like a repeat of the one before.
  if (begins) next.starts_at = std::max(alert.starts_at, next.ends_at);
  next.source = source;
  next.over = false;
  next.ends_at = outside ? alert.ends_at : WallTime{};
  if (next.annotations != alert.annotations) next.annotations = alert.annotations;
  next.generator_url = alert.generator_url;
  if (begins) changed.push_back(next);
  if (begins || next != found->second) state.alerts.put(std::move(id), std::move(next));
  return true;
}

// Adds the alert to `changed` if it ends.
void end_alert(ClusterState& state, const std::string& id, AlertSource source, WallTime at,
               std::vector<AlertRecord>& changed) {
  const auto& alerts = state.alerts;
  const auto found = alerts.find(id);
  if (found == alerts.end() || found->second.over) return;
  const AlertSource whose = found->second.source;
  if (whose != source && (whose != AlertSource::Unspecified || source != AlertSource::Cluster))
    return;
  changed.push_back(found->second);
  if (found->second.notifications.empty() && whose != AlertSource::Unspecified) {
    state.alerts.erase(id);
    return;
  }
  AlertRecord& alert = *state.alerts.edit(id);
  alert.over = true;
  alert.ends_at = std::max(at, alert.starts_at);
  alert.acknowledged.reset();
}

}  // namespace

Applying::Said Applying::operator()(const AlertFiring& c) {
  if (!std::as_const(state_).alerts.contains(c.fingerprint)) {
    events_.record(decision_on(c.alert, true, state_.next_event - 1, at_));
  }
  state_.alerts.put(c.fingerprint, c.alert);
  return "alert noted";
}

Applying::Said Applying::operator()(const AlertResolved& c) {
  const ClusterState& state = state_;
  if (const auto told = state.alerts.find(c.fingerprint); told != state.alerts.end()) {
    events_.record(decision_on(told->second, false, state_.next_event - 1, at_));
  }
  state_.alerts.erase(c.fingerprint);
  return "alert resolved";
}

Applying::Said Applying::operator()(const PutAlertingConfig& c) {
  StoredAlertingConfig& document = state_.alerting;
  if (c.text == document.text) return unchanged("the document for alerts is unchanged");
  document = {c.text, document.revision + 1, at_, by_.name};
  if (const auto set = state_.sets.find(kAlertsSet); c.text.empty() && set != state_.sets.end()) {
    for (const SetVersion& version : set->second.versions) release_contents(state_, version);
    state_.sets.erase(kAlertsSet);
  }
  return events_.announce(c.text.empty() ? "alerts-applied.withdrawn" : "alerts-applied", {},
                          {{"revision", std::to_string(document.revision)}});
}

Applying::Said Applying::operator()(const ChangeAlerts& c) {
  const auto& alerts = std::as_const(state_).alerts;
  std::vector<AlertRecord> changed;
  for (const std::string& id : c.ended) {
    const auto found = alerts.find(id);
    if (found == alerts.end()) continue;
    const bool expires = c.source == AlertSource::Outside;
    if (expires && found->second.ends_at > at_) continue;
    end_alert(state_, id, c.source, expires ? found->second.ends_at : at_, changed);
  }
  add_alert_events(events_, "alert-resolved", std::exchange(changed, {}));
  for (const std::string& id : c.forgotten) {
    const auto found = alerts.find(id);
    if (found != alerts.end() && found->second.over) state_.alerts.erase(id);
  }
  std::size_t refused = 0;
  for (const AlertRecord& alert : c.firing)
    refused += raise_alert(state_, alert, c.source, changed) ? 0 : 1;
  add_alert_events(events_, "alert-firing", changed);
  if (refused > 0) {
    events_.add("alerts-dropped", {}, {{"count", std::to_string(refused)}});
  }
  return "alerts noted";
}

Applying::Said Applying::operator()(const PostAlerts& c) {
  for (const AlertRecord& alert : c.alerts) {
    if (Status ok = check_alert(alert); !ok) return tl::unexpected(ok.error());
  }
  std::vector<AlertRecord> begun;
  begun.reserve(c.alerts.size());
  std::vector<AlertRecord> ended;
  std::size_t refused = 0;
  for (const AlertRecord& alert : c.alerts) {
    if (alert.ends_at <= at_) {
      end_alert(state_, fingerprint(alert.labels), AlertSource::Outside, alert.ends_at, ended);
    } else if (!raise_alert(state_, alert, AlertSource::Outside, begun)) {
      ++refused;
    }
  }
  add_alert_events(events_, "alert-resolved", ended);
  add_alert_events(events_, "alert-firing", begun);
  // The others are taken all the same: else what fires could not be renewed, or ended.
  if (refused == 0) return std::string(kAllAlertsTaken);
  return std::to_string(refused) + " new alerts are not taken: a cluster keeps " +
         std::to_string(kAlertsKeptMax) + " at most";
}

Applying::Said Applying::operator()(const RecordNotification& c) {
  if (c.what == NotificationStep::Failed) {
    events_.add("notification-failed", {"receiver", c.receiver}, {{"reason", one_line_of(c.why)}});
  }
  std::vector<AlertRecord> escalated;
  for (const std::string& id : c.fingerprints) {
    AlertRecord* alert = state_.alerts.edit(id);
    if (alert == nullptr) continue;
    if (alert->source == AlertSource::Unspecified) alert->source = AlertSource::Cluster;
    std::vector<NotificationRecord>& all = alert->notifications;
    auto told = std::find_if(all.begin(), all.end(),
                             [&](const NotificationRecord& one) { return one.flow == c.flow; });
    if (c.what == NotificationStep::Failed) {
      if (told != all.end() && told->accepted_at == WallTime{}) told->problem = c.why;
      continue;
    }
    if (c.what == NotificationStep::Finished) {
      if (told != all.end()) all.erase(told);
      if (alert->over && all.empty()) state_.alerts.erase(id);
      continue;
    }
    if (told == all.end()) {
      if (all.size() >= kNotificationRecordsMax) all.erase(all.begin());
      told = all.insert(all.end(), {c.flow, c.at, {}});
      if (c.escalates) escalated.push_back(*alert);
    }
    told->accepted_at = c.what == NotificationStep::Accepted ? c.at : WallTime{};
    told->problem = c.why;
  }
  add_alert_events(events_, "alert-escalated", escalated, c.receiver);
  return "noted";
}

Applying::Said Applying::operator()(const AcknowledgeAlert& c) {
  if (Status ok = check_comment("the comment", c.comment, kCommentBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  const auto id = find_firing_alert(state_, c.id);
  if (!id) return tl::unexpected(id.error());
  AlertRecord& alert = *state_.alerts.edit(*id);
  alert.acknowledged = {at_ + std::chrono::duration_cast<std::chrono::milliseconds>(c.time),
                        by_.name, c.comment};
  const std::string duration = duration_text(c.time);
  events_.add("alert-acknowledged", subject_of(alert),
              {{"duration", duration},
               {"comment", c.comment},
               {"summary", one_line_of(words_of(alert, false))}},
              grounds_of(alert));
  return "alert " + *id + " is acknowledged for " + duration;
}

Applying::Said Applying::operator()(const RecordOutages& c) {
  constexpr std::size_t kClusterOutagesMax = 100'000;
  constexpr std::size_t kKeptAtLeast = 3;
  const ClusterState& state = state_;
  for (const FoundOutages& found : c.found) {
    if (!state.workloads.contains(found.workload)) continue;  // deleted meanwhile
    if (!state.outages.contains(found.workload)) {
      state_.outages.put(found.workload, {});
      plan_downtime(state_, "workload", found.workload, at_);
    }
    OutageLog& log = state_.outages[found.workload];
    WallTime& known_since = log.older.known_since;
    if (known_since == WallTime{}) known_since = at_;
    log.merge(found.outages,
              std::clamp(kClusterOutagesMax / state.outages.size(), kKeptAtLeast, kOutagesMax));
    if (!log.outages.empty()) known_since = std::min(known_since, log.outages.front().from);
  }
  return "noted";
}

}  // namespace muster::failover
