#include "alerting/pipeline.h"

#include <algorithm>
#include <utility>

#include "alerting/builtin_alerts.h"
#include "base/key_head.h"

namespace muster::alerting {
namespace {

constexpr Duration kBetweenFailingChecks = std::chrono::seconds(1);

bool names_another_alert(const Labels& labels) {
  return labels.contains("alertname") && labels.at("alertname") != "CheckFailed";
}

bool is_named(const Alert& alert, std::string_view name) {
  return text_in(alert.labels, "alertname") == name;
}

}  // namespace

Pipeline::NotificationState* Pipeline::Tracked::state_in(std::uint64_t flow) {
  const auto found = std::ranges::find(states, flow, &NotificationState::flow);
  return found == states.end() ? nullptr : &*found;
}

void Pipeline::add_state(Tracked& tracked, const NotificationState& state) {
  tracked.states.push_back(state);
  Flow& flow = flows_[state.flow];
  flow.members.push_back({head_of(tracked.id), &tracked});
  flow.sorted = false;
}

// Adds the alert to each flow that it is routed to and is not in yet.
void Pipeline::add_to_flows(Tracked& tracked, const AlertRecord* record) {
  for (DeliveryPath& path :
       delivery_paths_of(*options_.config, tracked.alert, options_.whole_match, record)) {
    if (tracked.state_in(path.flow) == nullptr) add_state(tracked, {path.flow});
    Flow& flow = flows_.at(path.flow);
    if (flow.path.to != nullptr) path.group_key = flow.path.group_key;
    flow.path = std::move(path);
  }
  touch(tracked);
}

Pipeline::Tracked& Pipeline::track(const std::string& id, Alert alert, const AlertRecord* record) {
  auto& [key, tracked] = alerts_.put_and_edit(id, {std::move(alert)});
  tracked.id = key;
  add_to_flows(tracked, record);
  return tracked;
}

void Pipeline::touch(const Tracked& tracked) {
  for (const NotificationState& state : tracked.states) {
    touched_.insert(state.flow);
    flows_.at(state.flow).has_ends |= !tracked.firing;
    deadline_ = Instant::min();
  }
}

void Pipeline::restore(const std::string& id, const AlertRecord& record, WallTime wall,
                       Instant now) {
  wall_ = wall;
  for (NotificationState& state : track(id, alert_of(record), &record).states) {
    const std::uint64_t number = state.flow;
    Flow& flow = flows_.at(number);
    const Route& route = *flow.path.route;
    // It has waited for its group under the last coordinator.
    const Duration waited = std::clamp<WallTime::duration>(
        wall - record.starts_at, {}, std::chrono::ceil<WallTime::duration>(route.group_wait));
    flow.news_at = std::min(flow.news_at.value_or(kNever), now - waited);
    NotificationRecord told{number, record.starts_at, record.notified_at};
    const NotificationRecord* found = find_notification_record(record, number);
    // Such a record does not say who was told: whoever may have been.
    const bool old = record.source == AlertSource::Unspecified &&
                     (flow.path.after == Duration{0} || wall - record.starts_at >= flow.path.after);
    if (!old && found == nullptr) continue;
    if (!old) told = *found;
    const bool accepted = told.accepted_at != WallTime{} && told.problem.empty();
    state = {number, told.since, true, accepted, !accepted};
    if (!accepted || told.accepted_at <= flow.accepted_at) continue;
    flow.accepted_at = told.accepted_at;
    const Duration ago = std::clamp<WallTime::duration>(
        wall - told.accepted_at, {}, std::chrono::ceil<WallTime::duration>(route.repeat_interval));
    flow.reminder_at = now + (route.repeat_interval - ago);
  }
  if (record.over) end(id, record.ends_at, now);
}

void Pipeline::put(const std::string& id, Alert alert) {
  Tracked* const known = alerts_.edit(id);
  if (known == nullptr) return void(track(id, std::move(alert)));
  Tracked& tracked = *known;
  const bool matters = alert.muted != tracked.alert.muted ||
                       alert.acknowledged_until != tracked.alert.acknowledged_until;
  // One that is back before its end was told cannot have begun before that end; if it could, its
  // notification would look like a repeat of the earlier one.
  const WallTime starts_at =
      tracked.firing ? tracked.alert.starts_at : std::max(alert.starts_at, tracked.ends_at);
  tracked.alert = std::move(alert);
  tracked.alert.starts_at = starts_at;
  if (!std::exchange(tracked.firing, true)) return add_to_flows(tracked);
  if (matters) touch(tracked);
}

void Pipeline::end(const std::string& id, WallTime at, Instant now) {
  Tracked* const known = alerts_.edit(id);
  if (known == nullptr || !known->firing) return;
  Tracked& tracked = *known;
  tracked.firing = false;
  tracked.ends_at = std::max(at, tracked.alert.starts_at);
  tracked.resolved_at = now;
  if (!tracked.states.empty()) return touch(tracked);
  forget({id});
}

void Pipeline::leave_incidents(const std::string& id,
                               const std::function<bool(std::uint64_t)>& is_shared) {
  Tracked* const known = alerts_.edit(id);
  if (known == nullptr) return;
  for (NotificationState& state : known->states) {
    if (flows_.at(state.flow).path.to->is_pager && is_shared(state.flow)) state = {state.flow};
  }
}

void Pipeline::mute(const std::function<bool(const std::string&, const Alert&)>& muted) {
  std::vector<std::string> changed;
  each_firing([&](const std::string& id, const Alert& alert) {
    if (muted(id, alert) != alert.muted) changed.push_back(id);
  });
  for (const std::string& id : changed) {
    Tracked& one = *alerts_.edit(id);
    one.alert.muted = !one.alert.muted;
    touch(one);
  }
}

void Pipeline::remind_of(const std::string& id) {
  const Tracked* const tracked = alerts_.edit(id);
  if (tracked == nullptr || !tracked->firing || tracked->alert.muted) return;
  for (const NotificationState& state : tracked->states) {
    if (state.accepted && !state.retired) flows_.at(state.flow).reminder_at = Instant{};
  }
  touch(*tracked);
}

// The alert reaches the same integration by another route now. That neither starts its escalation
// again, nor opens a second incident.
void Pipeline::follow_new_route(Tracked& tracked, const NotificationState& was,
                                const std::map<std::uint64_t, Flow>& old) {
  const DeliveryPath& before = old.at(was.flow).path;
  for (NotificationState& state : tracked.states) {
    Flow& flow = flows_.at(state.flow);
    if (state.retired || flow.path.to->name != before.to->name ||
        (flow.path.after == Duration{0}) != (before.after == Duration{0}))
      continue;
    if (state.since == WallTime{}) state.since = was.since;
    if (!flow.path.to->is_pager || flow.path.group != before.group || old.contains(state.flow))
      continue;
    flow.path.group_key = before.group_key;
    same_incident_[state.flow].insert(was.flow);
    same_incident_[was.flow].insert(state.flow);
  }
}

void Pipeline::carry_over(Tracked& tracked, const std::map<std::uint64_t, Flow>& old) {
  const std::vector<NotificationState> before = std::exchange(tracked.states, {});
  add_to_flows(tracked);
  for (NotificationState was : before) {
    if (!old.contains(was.flow)) continue;
    NotificationState* const is = tracked.state_in(was.flow);
    was.retired = is == nullptr;
    if (is != nullptr) *is = was;
    if (is != nullptr || !was.perhaps) continue;
    add_state(tracked, was);
    if (tracked.firing) follow_new_route(tracked, was, old);
  }
}

// Pre: its integration is still there.
void Pipeline::carry_over(Flow was) {
  const std::uint64_t number = was.path.flow;
  Flow& flow = flows_[number];
  if (flow.path.to == nullptr) {
    flow.path = was.path;
    flow.path.to = find_same_integration(*options_.config, *was.path.to);
    flow.path.route = &options_.config->route;
  }
  // What was due by the old intervals is due by the new ones.
  const Route& route = *flow.path.route;
  if (was.reminder_at != kNever)
    was.reminder_at += route.repeat_interval - was.path.route->repeat_interval;
  if (was.not_before != Instant::min() && was.failures == 0) {
    was.not_before += route.group_interval - was.path.route->group_interval;
  }
  const bool changed = *flow.path.to != *was.path.to;
  flow.path.group_key = was.path.group_key;
  was.path = std::move(flow.path);
  was.members = std::move(flow.members);
  was.sorted = false;
  was.has_ends = true;
  flow = std::move(was);
  if (changed) reset_failures(flow);
  touched_.insert(number);
}

// What it has answered so far says nothing of its new settings.
void Pipeline::reset_failures(Flow& flow) {
  if (flow.sending) flow.sending->outdated = flow.sending->id != 0;
  if (std::exchange(flow.failures, 0) + std::exchange(flow.refusals, 0) > 0)
    flow.not_before = flow.repeat_at = Instant::min();
}

void Pipeline::configure(DeliveryOptions options) {
  const DeliveryOptions before = std::exchange(options_, std::move(options));
  for (auto& [number, flow] : flows_) schedule(flow, kNever);
  std::map<std::uint64_t, Flow> old = std::exchange(flows_, {});
  touched_.clear();
  for (const Receiver& receiver : before.config->receivers) {
    for (const Integration& was : receiver.integrations) {
      const Integration* const is = find_same_integration(*options_.config, was);
      const auto lane = lanes_.find(was.name);
      if (lane != lanes_.end() && (is == nullptr || *is != was))
        lane->second = {.queue = {}, .ready = {}, .sending = lane->second.sending};
    }
  }
  for (auto was = old.begin(); was != old.end();) {
    const bool gone = find_same_integration(*options_.config, *was->second.path.to) == nullptr;
    if (gone && was->second.sending) stop_sending(was->second);
    was = gone ? old.erase(was) : std::next(was);
  }
  std::vector<std::string> done;
  alerts_.edit_if([](const Tracked& /*each*/) { return true; },
                  [&](Tracked& tracked) {
                    carry_over(tracked, old);
                    if (!tracked.firing && tracked.states.empty()) done.emplace_back(tracked.id);
                  });
  for (auto& [number, was] : old) carry_over(std::move(was));
  forget(std::move(done));
  deadline_ = Instant::min();
}

void Pipeline::forget(std::vector<std::string> ids) {
  for (std::string& id : ids) {
    alerts_.erase(id);
    effects_.emplace_back(Forgotten{std::move(id)});
  }
}

void Pipeline::release(Flow& flow) {
  if (!std::exchange(flow.has_ends, false)) return;
  std::vector<std::string> unheard;
  std::vector<std::string> forgotten;
  std::erase_if(flow.members, [&](const Member& member) {
    Tracked& tracked = *member.tracked;
    if (tracked.firing) return false;
    const NotificationState& state = *tracked.state_in(flow.path.flow);
    if (state.perhaps && flow.path.to->send_resolved) {
      flow.has_ends = true;
      return false;
    }
    if (state.perhaps || state.announced) unheard.emplace_back(tracked.id);
    std::erase_if(tracked.states,
                  [&](const NotificationState& one) { return one.flow == flow.path.flow; });
    if (tracked.states.empty()) forgotten.emplace_back(tracked.id);
    return true;
  });
  note(flow, NotificationStep::Finished, std::move(unheard));
  forget(std::move(forgotten));
}

WallTime Pipeline::worth_telling_from(const Flow& flow, const Alert& alert) const {
  if (flow.path.to->channel == Channel::Webhook) return {};
  const Route& route = *flow.path.route;
  const WallTime due = due_for_person(alert);
  if (due == WallTime::max())
    return route.key.contains(text_in(alert.labels, "alertname")) ? WallTime{} : due;
  // An open incident must not close while one of its alerts is waiting.
  const bool is_open = flow.path.to->is_pager && flow.accepted_at != WallTime{};
  const bool has_wrong_clock = alert.starts_at > wall_ + kPersonWaits;
  return route.waits_by_default && !is_open && !has_wrong_clock ? due : WallTime{};
}

WallTime Pipeline::notifiable_from(const Flow& flow, const Tracked& tracked,
                                   const NotificationState& state) const {
  const Alert& alert = tracked.alert;
  if (alert.muted || state.retired) return WallTime::max();
  const WallTime worth_telling = state.perhaps ? WallTime{} : worth_telling_from(flow, alert);
  if (flow.path.after == Duration{0} || worth_telling == WallTime::max()) return worth_telling;
  if (state.perhaps) return alert.acknowledged_until;
  WallTime first = WallTime::max();
  bool anybody = false;
  for (const NotificationState& other : tracked.states) {
    const DeliveryPath& path = flows_.at(other.flow).path;
    if (path.route != flow.path.route || path.after != Duration{0} || other.retired) continue;
    anybody = true;
    if (other.since != WallTime{}) {
      first = std::min(first, other.since);
    } else if (omits_updates(flows_.at(other.flow))) {
      first = std::min(first, alert.starts_at + kPersonWaits);
    }
  }
  if (!anybody) first = alert.starts_at;
  if (first == WallTime::max()) return first;
  return std::max(first + std::chrono::ceil<WallTime::duration>(flow.path.after),
                  alert.acknowledged_until);
}

bool Pipeline::needs_notification(const Flow& flow, const Tracked& tracked,
                                  const NotificationState& state) const {
  if (!tracked.firing) return state.perhaps;  // muted or not: it is over
  return !state.accepted && notifiable_from(flow, tracked, state) <= wall_;
}

bool Pipeline::Known::covers(const Tracked& tracked) const {
  const Alert& alert = tracked.alert;
  if (!worst) return false;
  if (!tracked.firing)
    return goes_on && !(is_named(alert, "WorkloadDown") && has_dead_node && !has_outage);
  return priority_of(alert) <= *worst && !is_named(alert, "WorkloadDown") &&
         !is_named(alert, "NodeFailed");
}

// A pager itself rings once for an incident. It needs every update, and so does a webhook.
bool Pipeline::omits_updates(const Flow& flow) {
  const DeliveryPath& path = flow.path;
  return flow.accepted_at != WallTime{} && !path.to->is_pager &&
         path.to->channel != Channel::Webhook && path.route->groups_by_default &&
         path.group.contains(kIncident);
}

Pipeline::Known Pipeline::known_in(const Flow& flow) const {
  Known known;
  if (!omits_updates(flow)) return known;
  for (const auto& [head, tracked] : flow.members) {
    const NotificationState& state = *tracked->state_in(flow.path.flow);
    const Alert& alert = tracked->alert;
    if (state.accepted) known.worst = std::max(known.worst, std::optional(priority_of(alert)));
    if (!tracked->firing || alert.muted || state.retired ||
        worth_telling_from(flow, alert) == WallTime::max())
      continue;
    known.goes_on = true;
    known.has_dead_node |= is_named(alert, "NodeFailed");
    known.has_outage |= is_named(alert, "WorkloadDown");
  }
  return known;
}

// Unless the route sets an interval, a webhook does not wait for it to hear of a new alert in an
// incident, and a check that begins to fail waits only briefly.
Duration Pipeline::shortens_interval(const Flow& flow) const {
  const Route& route = *flow.path.route;
  if (!route.hurries_checks || route.group_interval <= kBetweenFailingChecks ||
      flow.failures != 0 || flow.not_before == Instant::min() ||
      names_another_alert(flow.path.group))
    return {};
  const bool is_urgent =
      flow.path.to->channel == Channel::Webhook && flow.path.group.contains(kIncident);
  const bool has_news = std::ranges::any_of(flow.members, [&](const Member& member) {
    Tracked& tracked = *member.tracked;
    const Labels& labels = tracked.alert.labels;
    return tracked.firing && needs_notification(flow, tracked, *tracked.state_in(flow.path.flow)) &&
           (is_urgent || (!names_another_alert(labels) && labels.contains("check")));
  });
  if (!has_news) return {};
  return route.group_interval - (is_urgent ? Duration{0} : kBetweenFailingChecks);
}

Instant Pipeline::due_of(Flow& flow, Instant now) const {
  // Wall time is looked at again soon enough: the clock may be set meanwhile.
  const auto instant_of = [&](WallTime at) {
    if (at == WallTime::max()) return kNever;
    return now + std::clamp<WallTime::duration>(at - wall_, {}, std::chrono::minutes(1));
  };
  bool news = false;
  bool is_repeat = true;  // of a message that was refused, or a reminder
  WallTime escalates = WallTime::max();
  WallTime reminds = WallTime::max();
  const Known known = known_in(flow);
  for (const auto& [head, tracked] : flow.members) {
    const NotificationState& state = *tracked->state_in(flow.path.flow);
    if (!state.announced && known.covers(*tracked)) {
      if (!tracked->alert.muted && !state.retired)
        reminds = std::min(reminds, tracked->alert.acknowledged_until);
      continue;
    }
    if (needs_notification(flow, *tracked, state)) {
      news = true;
      is_repeat = state.refused_as == tracked->firing;
      if (is_repeat) continue;
      break;
    }
    const Alert& alert = tracked->alert;
    if (!state.accepted) escalates = std::min(escalates, notifiable_from(flow, *tracked, state));
    if (state.accepted && !alert.muted && !state.retired)
      reminds = std::min(reminds, alert.acknowledged_until);
  }
  if (!news) flow.news_at.reset();
  if (news && !flow.news_at) flow.news_at = now;
  const Route& route = *flow.path.route;
  const Duration wait = flow.path.after == Duration{0} ? route.group_wait : Duration{0};
  const Instant wanted =
      flow.news_at ? *flow.news_at + wait : std::max(flow.reminder_at, instant_of(reminds));
  const Duration sooner = is_repeat ? Duration{0} : shortens_interval(flow);
  const Instant due =
      std::max({wanted, flow.not_before - sooner, is_repeat ? flow.repeat_at : Instant::min()});
  if (due > now) return !is_repeat ? due : std::min(due, instant_of(escalates));
  if (is_open(*options_.config, route, wall_)) return due;
  return instant_of(std::chrono::floor<std::chrono::minutes>(wall_) + std::chrono::minutes(1));
}

void Pipeline::erase_flow(std::uint64_t number) {
  flows_.erase(number);
  const auto own = same_incident_.find(number);
  const auto exists = [&](std::uint64_t flow) { return flows_.contains(flow); };
  if (own == same_incident_.end() || std::ranges::any_of(own->second, exists)) return;
  const auto links = same_incident_.extract(own);
  for (const std::uint64_t other : links.mapped()) {
    same_incident_[other].erase(number);
    if (same_incident_[other].empty()) same_incident_.erase(other);
  }
}

// After every change: what follows from it is found out once, not whenever asked.
void Pipeline::conclude(Instant now) {
  for (const std::uint64_t number : std::exchange(touched_, {})) {
    Flow& flow = flows_.at(number);
    if (flow.sending) continue;  // its end touches it
    release(flow);
    schedule(flow, flow.members.empty() ? kNever : due_of(flow, now));
    if (flow.members.empty()) erase_flow(number);
  }
  deadline_ = kNever;
  for (const auto& [name, lane] : lanes_) {
    const Instant next = lane.queue.empty() ? kNever : lane.queue.begin()->first;
    deadline_ = std::min({deadline_, next, next_turn(lane)});
  }
  for (const auto& [id, one] : under_way_) deadline_ = std::min(deadline_, one.give_up_at);
}

void Pipeline::tick(WallTime wall, Instant now) {
  if (now < deadline_) return;
  wall_ = wall;
  for (const auto& [id, one] : std::map(under_way_)) {
    // The driver owes an answer: as good as none.
    if (one.give_up_at <= now) end_delivery(flows_.at(one.flow), {0, {}, "no answer"}, now);
  }
  conclude(now);
  for (auto& [name, lane] : lanes_) take_turns(lane, now);
  conclude(now);
}

std::vector<PipelineEffect> Pipeline::take_effects() { return std::exchange(effects_, {}); }

void Pipeline::each_firing(
    const std::function<void(const std::string&, const Alert&)>& visit) const {
  for (const auto& [id, tracked] : alerts_) {
    if (tracked.firing) visit(id, tracked.alert);
  }
}

void Pipeline::note_all(const std::function<bool(const std::string&)>& which) {
  for (const auto& [id, tracked] : alerts_) {
    if (!which(id)) continue;
    for (const NotificationState& state : tracked.states) {
      const Flow& flow = flows_.at(state.flow);
      if (!state.perhaps && !state.announced) continue;
      effects_.emplace_back(
          Note{.what = state.accepted ? NotificationStep::Accepted : NotificationStep::Started,
               .flow = state.flow,
               .fingerprints = {id},
               .at = state.accepted ? flow.accepted_at : state.since});
    }
  }
}

}  // namespace muster::alerting
