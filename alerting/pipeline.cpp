#include "alerting/pipeline.h"

#include <algorithm>

namespace muster::alerting {

// Gives it a seat in each flow that it is routed to and has none in.
void Pipeline::seat(Alerts::iterator alert) {
  Tracked& tracked = alert->second;
  std::erase_if(tracked.flows, [&](std::uint64_t number) {
    const auto found = flows_.find(number);
    if (found == flows_.end()) return true;
    const auto own = found->second.seats.find(alert->first.text);
    return own == found->second.seats.end() || !own->second.retired;
  });
  for (Way& way : ways_of(*options_.document, tracked.alert.labels, options_.whole_match)) {
    tracked.flows.push_back(way.flow);
    Flow& flow = flows_[way.flow];
    flow.way = std::move(way);
    flow.seats.try_emplace(alert->first.text, Seat{&tracked});
  }
  touch(tracked);
}

void Pipeline::touch(const Tracked& tracked) {
  touched_.insert(tracked.flows.begin(), tracked.flows.end());
  for (const std::uint64_t number : tracked.flows) flows_.at(number).has_ends |= !tracked.firing;
  if (!tracked.flows.empty()) deadline_ = Instant::min();
}

void Pipeline::restore(const std::string& id, const AlertRecord& record, WallTime wall,
                       Instant now) {
  wall_ = wall;
  const auto alert = alerts_.emplace(id, Tracked{alert_of(record)}).first;
  seat(alert);
  for (const std::uint64_t number : alert->second.flows) {
    Flow& flow = flows_.at(number);
    const Route& route = *flow.way.route;
    // It has waited for its group under the last coordinator.
    const Duration waited = std::clamp<WallTime::duration>(
        wall - record.starts_at, {}, std::chrono::ceil<WallTime::duration>(route.group_wait));
    flow.news_at = std::min(flow.news_at.value_or(kNever), now - waited);
    AlertTold told{number, record.starts_at, record.notified_at};
    const AlertTold* found = told_in(record, number);
    // Such a record does not say who was told: whoever may have been.
    const bool old = record.source == AlertSource::Unsaid &&
                     (flow.way.after == Duration{0} || wall - record.starts_at >= flow.way.after);
    if (!old && found == nullptr) continue;
    if (!old) told = *found;
    const bool accepted = told.accepted_at != WallTime{};
    flow.seats.at(id) = {&alert->second, true, accepted, !accepted, told.since};
    if (told.accepted_at <= flow.accepted_at) continue;
    flow.accepted_at = told.accepted_at;
    const Duration ago = std::clamp<WallTime::duration>(
        wall - told.accepted_at, {}, std::chrono::ceil<WallTime::duration>(route.repeat_interval));
    flow.reminder_at = now + (route.repeat_interval - ago);
  }
  if (record.over) end(id, record.ends_at, now);
}

void Pipeline::put(const std::string& id, const Alert& alert) {
  const auto [at, fresh] = alerts_.try_emplace(id, Tracked{alert});
  if (fresh) return seat(at);
  Tracked& tracked = at->second;
  const bool matters = alert.muted != tracked.alert.muted ||
                       alert.acknowledged_until != tracked.alert.acknowledged_until;
  // One that is back before its end was told cannot have begun before that end; if it could, its
  // notification would look like a repeat of the earlier one.
  const WallTime starts_at =
      tracked.firing ? tracked.alert.starts_at : std::max(alert.starts_at, tracked.ends_at);
  tracked.alert = alert;
  tracked.alert.starts_at = starts_at;
  if (!std::exchange(tracked.firing, true)) return seat(at);
  if (matters) touch(tracked);
}

void Pipeline::end(const std::string& id, WallTime at, Instant now) {
  const auto found = alerts_.find(Id(id));
  if (found == alerts_.end() || !found->second.firing) return;
  Tracked& tracked = found->second;
  tracked.firing = false;
  tracked.ends_at = std::max(at, tracked.alert.starts_at);
  tracked.resolved_at = now;
  if (!tracked.flows.empty()) return touch(tracked);
  effects_.emplace_back(Forgotten{id});
  alerts_.erase(found);
}

void Pipeline::mute(const std::function<bool(const Alert&)>& muted) {
  for (auto& [id, tracked] : alerts_) {
    if (!tracked.firing) continue;
    const bool is = muted(tracked.alert);
    if (std::exchange(tracked.alert.muted, is) != is) touch(tracked);
  }
}

void Pipeline::carry_over(Flow was) {
  const std::uint64_t number = was.way.flow;
  const Integration* to = integration_like(*options_.document, *was.way.to);
  if (to == nullptr) {
    if (was.sending) stop_sending(was);
    return;
  }
  Flow& flow = flows_[number];
  if (flow.way.to == nullptr) {
    flow.way = was.way;
    flow.way.to = to;
    flow.way.route = &options_.document->route;
  }
  // What was due by the old intervals is due by the new ones.
  const Route& route = *flow.way.route;
  if (was.reminder_at != kNever)
    was.reminder_at += route.repeat_interval - was.way.route->repeat_interval;
  if (was.not_before != Instant::min() && was.failures == 0) {
    was.not_before += route.group_interval - was.way.route->group_interval;
  }
  for (auto& [id, seat] : was.seats) {
    seat.retired = !flow.seats.contains(id);
    if (seat.retired && !seat.perhaps) continue;
    if (seat.retired) seat.tracked->flows.push_back(number);
    flow.seats[id] = seat;
  }
  was.way = std::move(flow.way);
  was.seats = std::move(flow.seats);
  was.has_ends = true;
  flow = std::move(was);
  touched_.insert(number);
}

void Pipeline::configure(DeliveryOptions options) {
  const DeliveryOptions before = std::exchange(options_, std::move(options));
  for (auto& [number, flow] : flows_) schedule(flow, kNever);
  std::map<std::uint64_t, Flow> old = std::exchange(flows_, {});
  touched_.clear();
  for (auto alert = alerts_.begin(); alert != alerts_.end(); ++alert) seat(alert);
  for (auto& [number, was] : old) carry_over(std::move(was));
  std::erase_if(alerts_, [&](const auto& entry) {
    const bool done = !entry.second.firing && entry.second.flows.empty();
    if (done) effects_.emplace_back(Forgotten{entry.first.text});
    return done;
  });
  deadline_ = Instant::min();
}

void Pipeline::release(Flow& flow) {
  if (!std::exchange(flow.has_ends, false)) return;
  std::vector<std::string> unheard;
  std::vector<std::string> forgotten;
  for (auto at = flow.seats.begin(); at != flow.seats.end();) {
    Tracked& tracked = *at->second.tracked;
    if (tracked.firing || (at->second.perhaps && flow.way.to->send_resolved)) {
      flow.has_ends |= !tracked.firing;
      ++at;
      continue;
    }
    if (at->second.perhaps || at->second.announced) unheard.emplace_back(at->first.text);
    std::erase(tracked.flows, flow.way.flow);
    if (tracked.flows.empty()) forgotten.emplace_back(at->first.text);
    at = flow.seats.erase(at);
  }
  note(flow, Telling::Over, std::move(unheard));
  for (std::string& id : forgotten) {
    alerts_.erase(id);
    effects_.emplace_back(Forgotten{std::move(id)});
  }
}

WallTime Pipeline::told_from(const Flow& flow, const Seat& seat, const Id& id) const {
  const Alert& alert = seat.tracked->alert;
  if (alert.muted || seat.retired) return WallTime::max();
  if (flow.way.after == Duration{0} || seat.perhaps) return WallTime{};
  WallTime first = WallTime::max();
  bool anybody = false;
  for (const std::uint64_t number : seat.tracked->flows) {
    const Flow& other = flows_.at(number);
    if (other.way.route != flow.way.route || other.way.after != Duration{0}) continue;
    if (other.seats.at(id).retired) continue;
    anybody = true;
    const WallTime since = other.seats.at(id).since;
    if (since != WallTime{}) first = std::min(first, since);
  }
  if (!anybody) first = alert.starts_at;
  if (first == WallTime::max()) return first;
  return std::max(first + std::chrono::ceil<WallTime::duration>(flow.way.after),
                  alert.acknowledged_until);
}

bool Pipeline::is_news(const Flow& flow, const Seat& seat, const Id& id) const {
  if (!seat.tracked->firing) return seat.perhaps;  // muted or not: it is over
  return !seat.accepted && told_from(flow, seat, id) <= wall_;
}

Instant Pipeline::due_of(Flow& flow, Instant now) const {
  // Wall time is looked at again soon enough: the clock may be set meanwhile.
  const auto instant_of = [&](WallTime at) {
    if (at == WallTime::max()) return kNever;
    return now + std::clamp<WallTime::duration>(at - wall_, {}, std::chrono::minutes(1));
  };
  bool news = false;
  WallTime escalates = WallTime::max();
  WallTime reminds = WallTime::max();
  for (const auto& [id, seat] : flow.seats) {
    news = is_news(flow, seat, id);
    if (news) break;
    const Alert& alert = seat.tracked->alert;
    if (!seat.accepted) escalates = std::min(escalates, told_from(flow, seat, id));
    if (seat.accepted && !alert.muted && !seat.retired)
      reminds = std::min(reminds, alert.acknowledged_until);
  }
  if (!news) flow.news_at.reset();
  if (news && !flow.news_at) flow.news_at = now;
  const Route& route = *flow.way.route;
  const Duration wait = flow.way.after == Duration{0} ? route.group_wait : Duration{0};
  const Instant wanted =
      flow.news_at ? *flow.news_at + wait : std::max(flow.reminder_at, instant_of(reminds));
  const Instant due = std::max(wanted, flow.not_before);
  if (due > now) return news ? due : std::min(due, instant_of(escalates));
  if (is_open(*options_.document, route, wall_)) return due;
  return instant_of(std::chrono::floor<std::chrono::minutes>(wall_) + std::chrono::minutes(1));
}

void Pipeline::schedule(Flow& flow, Instant due) {
  Lane& lane = lanes_[flow.way.to->name];
  lane.queue.erase({flow.due, flow.way.flow});
  flow.due = due;
  if (due != kNever) lane.queue.emplace(due, flow.way.flow);
}

// After every change: what follows from it is found out once, not whenever asked.
void Pipeline::conclude(Instant now) {
  for (const std::uint64_t number : std::exchange(touched_, {})) {
    Flow& flow = flows_.at(number);
    if (flow.sending) continue;  // its end touches it
    release(flow);
    schedule(flow, flow.seats.empty() ? kNever : due_of(flow, now));
    if (flow.seats.empty()) flows_.erase(number);
  }
  deadline_ = kNever;
  for (const auto& [name, lane] : lanes_) {
    if (lane.queue.empty() || lane.sending >= options_.deliveries_max) continue;
    deadline_ = std::min(deadline_, std::max(lane.queue.begin()->first, lane.paused_until));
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
  for (auto& [name, lane] : lanes_) {
    while (!lane.queue.empty() && lane.queue.begin()->first <= now && lane.paused_until <= now &&
           lane.sending < options_.deliveries_max) {
      Flow& flow = flows_.at(lane.queue.begin()->second);
      const Instant due = due_of(flow, now);
      schedule(flow, due > now ? due : kNever);
      if (due <= now) begin_sending(flow, now);
    }
  }
  conclude(now);
}

std::vector<PipelineEffect> Pipeline::take_effects() { return std::exchange(effects_, {}); }

void Pipeline::each_firing(
    const std::function<void(const std::string&, const Alert&)>& visit) const {
  for (const auto& [id, tracked] : alerts_) {
    if (tracked.firing) visit(id.text, tracked.alert);
  }
}

void Pipeline::note_all(const std::function<bool(const std::string&)>& which) {
  for (const auto& [key, tracked] : alerts_) {
    const std::string& id = key.text;
    if (!which(id)) continue;
    for (const std::uint64_t number : tracked.flows) {
      const Flow& flow = flows_.at(number);
      const Seat& seat = flow.seats.at(id);
      if (!seat.perhaps && !seat.announced) continue;
      effects_.emplace_back(Note{.what = seat.accepted ? Telling::Accepted : Telling::Begins,
                                 .flow = number,
                                 .fingerprints = {id},
                                 .at = seat.accepted ? flow.accepted_at : seat.since});
    }
  }
}

std::optional<AlertRecord> Pipeline::in_old_words(const std::string& id) const {
  const auto found = alerts_.find(Id(id));
  if (found == alerts_.end()) return std::nullopt;
  AlertRecord record = record_of(found->second.alert);
  for (const std::uint64_t number : found->second.flows) {
    const Flow& flow = flows_.at(number);
    if (!flow.seats.at(id).accepted) return record_of(found->second.alert);
    record.notified_at = std::max(record.notified_at, flow.accepted_at);
  }
  return record;
}

}  // namespace muster::alerting
