// Builds notifications, paces them for each integration, and handles the outcome of their delivery.
#include <algorithm>
#include <utility>

#include "alerting/pipeline.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

// This many consecutive retryable failures are recorded as an event, at most once a minute for each
// integration.
constexpr int kFailuresPerEvent = 3;
constexpr Duration kFailureEventInterval = std::chrono::minutes(1);
// The pause after a refusal doubles. The receiver may have acted on the message all the same.
constexpr Duration kFirstPause = std::chrono::seconds(5);
constexpr int kPauseDoublingsMax = 6;
constexpr std::size_t kWhyBytesMax = 400;  // the state stores this text for each alert

// Returns the value of Alertmanager's notification_reason.
const char* reason_of(bool reminder, bool first, bool begins, bool fires) {
  if (reminder) return "repeat interval elapsed";
  if (!fires) return "all alerts resolved";
  if (first) return "first notification";
  return begins ? "new alerts added" : "some alerts resolved";
}

}  // namespace

void Pipeline::note(const Flow& flow, NotificationStep what, std::vector<std::string> ids,
                    std::string why) {
  if (ids.empty() && (what == NotificationStep::Accepted || what == NotificationStep::Finished))
    return;
  why.resize(utf8_length(std::string_view(why).substr(0, kWhyBytesMax)));
  effects_.emplace_back(Note{what, flow.path.flow, std::move(ids), flow.path.to->receiver,
                             flow.path.after != Duration{0}, std::move(why), wall_});
}

void Pipeline::sort_members(Flow& flow) {
  if (std::exchange(flow.sorted, true)) return;
  std::ranges::sort(flow.members, [](const Member& a, const Member& b) {
    return a.head != b.head ? a.head < b.head : a.tracked->id < b.tracked->id;
  });
}

// A resolved notification is announced (recorded before it is sent) just like a firing one.
// Otherwise, if the alert fires again, the next coordinator would assume that the receiver already
// knows.
void Pipeline::begin_sending(Flow& flow, Instant now) {
  flow.sending = Sending{.at = now, .reminder = !flow.news_at};
  ++lanes_[flow.path.to->name].sending;
  std::vector<std::string> unannounced;
  sort_members(flow);
  for (const auto& [head, tracked] : flow.members) {
    NotificationState& state = *tracked->state_in(flow.path.flow);
    // The receiver may treat an omitted alert as resolved, so the alert must be sent again when it
    // is no longer muted.
    const bool left_out = state.accepted && tracked->alert.muted;
    if (state.announced || (!left_out && !needs_notification(flow, *tracked, state))) continue;
    unannounced.emplace_back(tracked->id);
    state.announced = true;
    state.accepted = false;
    if (state.since != WallTime{}) continue;
    state.since = wall_;
    if (!flow.path.route->escalate.empty()) touch(*tracked);
  }
  note(flow, NotificationStep::Started, std::move(unannounced));
}

void Pipeline::unannounce(std::uint64_t flow, const std::function<bool(std::string_view)>& lost) {
  const auto found = flows_.find(flow);
  if (found == flows_.end()) return;
  for (const auto& [head, tracked] : found->second.members) {
    NotificationState& state = *tracked->state_in(flow);
    if (state.announced && tracked->firing && lost(tracked->id)) state.announced = false;
  }
}

void Pipeline::on_noted(std::uint64_t flow, WallTime wall, Instant now) {
  const auto found = flows_.find(flow);
  if (found == flows_.end() || !found->second.sending || found->second.sending->id != 0) return;
  wall_ = wall;
  send(found->second, now);
  conclude(now);
}

// A pager keeps one incident per group, however many delivery paths lead to it. The
// incident is resolved only by the last of those paths that has a firing alert.
bool Pipeline::incident_goes_on(const Flow& flow) const {
  if (!flow.path.to->is_pager) return false;
  std::set<std::uint64_t> others;
  if (same_incident_.contains(flow.path.flow)) others = same_incident_.at(flow.path.flow);
  const std::uint64_t first = flow.path.flow - std::min(flow.path.flow, kFlowsAlikeSpan);
  for (auto at = flows_.lower_bound(first);
       at != flows_.end() && at->first - first < 2 * kFlowsAlikeSpan; ++at)
    others.insert(at->first);
  for (const std::uint64_t other : others) {
    const auto at = flows_.find(other);
    if (at == flows_.end()) continue;
    const DeliveryPath& path = at->second.path;
    if (path.flow == flow.path.flow || path.to != flow.path.to ||
        path.group_key != flow.path.group_key)
      continue;
    const auto is_open = [&](const Member& member) {
      const NotificationState& state = *member.tracked->state_in(path.flow);
      return member.tracked->firing && state.perhaps && !state.retired;
    };
    if (std::ranges::any_of(at->second.members, is_open)) return true;
  }
  return false;
}

void Pipeline::send(Flow& flow, Instant now) {
  Sending& sending = flow.sending.value();
  Notification notification;
  sort_members(flow);
  notification.alerts.reserve(flow.members.size());
  bool first = true;
  bool begins = false;
  for (const bool firing : {true, false}) {
    for (const Member& member : flow.members) {
      Tracked& tracked = *member.tracked;
      if (tracked.firing != firing) continue;
      NotificationState& state = *tracked.state_in(flow.path.flow);
      first = first && !state.accepted && (firing || !state.perhaps);
      const bool is_update = state.announced && needs_notification(flow, tracked, state);
      if (!is_update && (!firing || !state.accepted || tracked.alert.muted)) continue;
      if (!firing && !flow.path.to->send_resolved) continue;
      begins = begins || (is_update && firing);
      if (!std::exchange(state.perhaps, true)) sending.first_sent.emplace_back(tracked.id);
      notification.alerts.push_back(
          {tracked.alert, std::string(tracked.id), firing, tracked.ends_at});
      (firing ? sending.firing : sending.resolved).emplace_back(tracked.id);
    }
  }
  if (sending.reminder ? sending.firing.empty() : !begins && sending.resolved.empty()) {
    return stop_sending(flow);  // the announced change no longer applies
  }
  if (sending.firing.empty() && incident_goes_on(flow))
    return end_delivery(flow, {.status = 200, .retry_after = {}, .error = {}}, now);
  notification.receiver = flow.path.to->receiver;
  notification.group_labels = flow.path.group;
  notification.group_key = flow.path.group_key;
  notification.reason = reason_of(sending.reminder, first, begins, !sending.firing.empty());
  notification.at = wall_;
  // Reminders, escalations and a receiver's other integrations have the same content but are not
  // duplicates, so each gets its own key.
  notification.idempotency_key =
      idempotency_key(notification, sending.reminder ? flow.accepted_at : WallTime{});
  if (flow.path.after != Duration{0} || !flow.path.to->name.ends_with("/webhook[0]")) {
    notification.idempotency_key = hex16(fnv1a64(notification.idempotency_key, flow.path.flow));
  }
  sort_for_reading(notification.alerts);
  Deliver order = options_.order(*flow.path.to, std::move(notification));
  sending.id = order.id;
  under_way_[order.id] = {flow.path.flow, now + flow.path.to->timeout + options_.driver_grace};
  flow.not_before = now + flow.path.route->group_interval;
  effects_.emplace_back(std::move(order));
}

void Pipeline::stop_sending(Flow& flow) {
  under_way_.erase(flow.sending.value().id);
  --lanes_[flow.path.to->name].sending;
  flow.sending.reset();
  if (flows_.contains(flow.path.flow)) touched_.insert(flow.path.flow);
}

void Pipeline::on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall,
                           Instant now) {
  const auto found = under_way_.find(id);
  if (found == under_way_.end()) return;
  wall_ = wall;
  end_delivery(flows_.at(found->second.flow), outcome, now);
  conclude(now);
}

void Pipeline::end_delivery(Flow& flow, const DeliveryOutcome& outcome, Instant now) {
  Sending finished = std::move(flow.sending.value());
  stop_sending(flow);
  if (finished.outdated && !succeeded(outcome.status)) {
    flow.not_before = Instant::min();  // the notification is still due
    return;
  }
  Lane& lane = lanes_[flow.path.to->name];
  adjust_pace(lane, outcome, now);
  flow.is_unanswered = outcome.status == 0 && !outcome.is_unsent;
  if (succeeded(outcome.status)) return on_notified(flow, std::move(finished), now);
  const bool refused = !worth_a_retry(outcome.status);
  if ((refused ? flow.refusals == 0 : flow.failures + 1 == kFailuresPerEvent) &&
      now >= lane.complain_at) {
    lane.complain_at = now + kFailureEventInterval;
    note(flow, NotificationStep::Failed, refused ? std::vector<std::string>() : finished.firing,
         outcome.error + "; retrying");
  }
  if (refused) {
    on_refused(flow, finished, outcome, now);
  } else {
    on_failed(flow, finished, outcome, now);
  }
  drop_old_ends(flow, finished, now);
}

std::pair<Pipeline::Tracked*, Pipeline::NotificationState*> Pipeline::find_state(
    const std::string& id, const Flow& flow) {
  Tracked* const tracked = alerts_.edit(id);
  NotificationState* const state = tracked != nullptr ? tracked->state_in(flow.path.flow) : nullptr;
  return {state != nullptr ? tracked : nullptr, state};
}

void Pipeline::on_notified(Flow& flow, Sending finished, Instant now) {
  flow.failures = flow.refusals = 0;
  flow.repeat_at = Instant::min();
  flow.accepted_at = wall_;
  flow.reminder_at = now + flow.path.route->repeat_interval;
  for (const bool firing : {true, false}) {
    for (const std::string& id : firing ? finished.firing : finished.resolved) {
      NotificationState* const state = find_state(id, flow).second;
      if (state == nullptr) continue;
      *state = {state->flow,   firing ? state->since : WallTime{}, firing, firing, false,
                state->retired};
    }
  }
  if (omits_updates(flow) && !flow.path.route->escalate.empty()) {
    for (const Member& member : flow.members) touch(*member.tracked);
  }
  note(flow, NotificationStep::Accepted, std::move(finished.firing));
  note(flow, NotificationStep::Finished, std::move(finished.resolved));
}

// The masters record a refusal as the step Accepted with a reason.
void Pipeline::on_refused(Flow& flow, const Sending& finished, const DeliveryOutcome& outcome,
                          Instant now) {
  flow.repeat_at = now + kFirstPause * (1 << std::min(flow.refusals++, kPauseDoublingsMax));
  for (const bool firing : {true, false}) {
    for (const std::string& id : firing ? finished.firing : finished.resolved) {
      if (NotificationState* const state = find_state(id, flow).second) state->refused_as = firing;
    }
  }
  note(flow, NotificationStep::Accepted, finished.firing, outcome.error);
}

void Pipeline::on_failed(Flow& flow, const Sending& finished, const DeliveryOutcome& outcome,
                         Instant now) {
  flow.not_before = now + options_.back_off(flow.failures++, outcome);
  for (const std::string& id : finished.first_sent) {
    NotificationState* const state = find_state(id, flow).second;
    if (state != nullptr && outcome.is_unsent) state->perhaps = false;
  }
}

void Pipeline::drop_old_ends(const Flow& flow, const Sending& finished, Instant now) {
  for (const std::string& id : finished.resolved) {
    const auto [tracked, state] = find_state(id, flow);
    if (state == nullptr) continue;
    if (!tracked->firing && now - tracked->resolved_at >= options_.resolved_kept_for)
      state->perhaps = false;
  }
}

// The most severe comes first, but not before others if it makes the receiver hang.
Pipeline::Lane::Turn Pipeline::turn_of(const Flow& flow) {
  return {flow.is_unanswered, -std::to_underlying(flow.priority), flow.due, flow.path.flow};
}

void Pipeline::schedule(Flow& flow, Instant due) {
  Lane& lane = lanes_[flow.path.to->name];
  lane.queue.erase({flow.due, flow.path.flow});
  lane.ready.erase(turn_of(flow));
  flow.due = due;
  if (due != kNever) lane.queue.emplace(due, flow.path.flow);
}

Instant Pipeline::next_turn(const Lane& lane) const {
  const bool has_room = lane.sending < (lane.is_slow ? 1 : options_.deliveries_max);
  return has_room && !lane.ready.empty() ? lane.paused_until : kNever;
}

// A flow's own waits pass while its integration is busy, so that it is ready in its turn.
void Pipeline::take_turns(Lane& lane, Instant now) {
  const auto is_due = [&](Flow& flow) {
    const Instant due = due_of(flow, now);
    schedule(flow, due > now ? due : kNever);
    return due <= now;
  };
  while (!lane.queue.empty() && lane.queue.begin()->first <= now) {
    const auto [since, number] = *lane.queue.begin();
    Flow& flow = flows_.at(number);
    if (!is_due(flow)) continue;
    flow.due = since;
    flow.priority = Priority::Info;
    for (const Member& member : flow.members) {
      if (member.tracked->firing)
        flow.priority = std::max(flow.priority, priority_of(member.tracked->alert));
    }
    lane.ready.insert(turn_of(flow));
  }
  while (next_turn(lane) <= now) {
    Flow& flow = flows_.at(std::get<3>(*lane.ready.begin()));
    if (is_due(flow)) begin_sending(flow, now);
  }
}

// A missing answer may be the fault of one message, so it does not pause the others.
void Pipeline::adjust_pace(Lane& lane, const DeliveryOutcome& outcome, Instant now) const {
  if (outcome.status == 0) lane.is_slow = true;
  if (succeeded(outcome.status)) {
    lane.pauses = 0;
    if (lane.ready.empty() && (lane.queue.empty() || lane.queue.begin()->first > now))
      lane.is_slow = false;
  } else if (outcome.status == 429 || outcome.retry_after) {
    // Requests that were under way together count once.
    if (now >= lane.paused_until) ++lane.pauses;
    const Duration pause = options_.back_off(lane.pauses - 1, outcome);
    lane.paused_until = std::max(lane.paused_until, now + pause);
    lane.is_slow = true;
  }
}

}  // namespace muster::alerting
