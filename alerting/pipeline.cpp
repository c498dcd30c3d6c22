#include "alerting/pipeline.h"

#include <algorithm>

#include "base/key_head.h"

namespace muster::alerting {
namespace {

constexpr Duration kBetweenFailingChecks = std::chrono::seconds(1);

bool names_another_alert(const Labels& labels) {
  return labels.contains("alertname") && labels.at("alertname") != "CheckFailed";
}

}  // namespace

Pipeline::Seat* Pipeline::Tracked::seat_in(std::uint64_t flow) {
  const auto found = std::ranges::find(seats, flow, &Seat::flow);
  return found == seats.end() ? nullptr : &*found;
}

void Pipeline::add_seat(Tracked& tracked, const Seat& seat) {
  tracked.seats.push_back(seat);
  Flow& flow = flows_[seat.flow];
  flow.members.push_back({head_of(tracked.id), &tracked});
  flow.sorted = false;
}

// Gives it a seat in each flow that it is routed to and has none in.
void Pipeline::seat(Tracked& tracked, const AlertRecord* record) {
  for (Way& way : ways_of(*options_.document, tracked.alert, options_.whole_match, record)) {
    if (tracked.seat_in(way.flow) == nullptr) add_seat(tracked, {way.flow});
    Flow& flow = flows_.at(way.flow);
    flow.way = std::move(way);
  }
  touch(tracked);
}

Pipeline::Tracked& Pipeline::track(const std::string& id, Alert alert, const AlertRecord* record) {
  auto& [key, tracked] = alerts_.put_and_edit(id, {std::move(alert)});
  tracked.id = key;
  seat(tracked, record);
  return tracked;
}

void Pipeline::touch(const Tracked& tracked) {
  for (const Seat& seat : tracked.seats) {
    touched_.insert(seat.flow);
    flows_.at(seat.flow).has_ends |= !tracked.firing;
    deadline_ = Instant::min();
  }
}

void Pipeline::restore(const std::string& id, const AlertRecord& record, WallTime wall,
                       Instant now) {
  wall_ = wall;
  for (Seat& seat : track(id, alert_of(record), &record).seats) {
    const std::uint64_t number = seat.flow;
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
    seat = {number, told.since, true, accepted, !accepted};
    seat.refused = accepted && !told.problem.empty();
    if (told.accepted_at <= flow.accepted_at) continue;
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
  if (!std::exchange(tracked.firing, true)) return seat(tracked);
  if (matters) touch(tracked);
}

void Pipeline::end(const std::string& id, WallTime at, Instant now) {
  Tracked* const known = alerts_.edit(id);
  if (known == nullptr || !known->firing) return;
  Tracked& tracked = *known;
  tracked.firing = false;
  tracked.ends_at = std::max(at, tracked.alert.starts_at);
  tracked.resolved_at = now;
  if (!tracked.seats.empty()) return touch(tracked);
  forget({id});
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

void Pipeline::carry_over(Tracked& tracked, const std::map<std::uint64_t, Flow>& old) {
  const std::vector<Seat> before = std::exchange(tracked.seats, {});
  seat(tracked);
  for (Seat was : before) {
    if (!old.contains(was.flow)) continue;
    Seat* const is = tracked.seat_in(was.flow);
    was.retired = is == nullptr;
    if (is != nullptr) *is = was;
    if (is == nullptr && was.perhaps) add_seat(tracked, was);
  }
}

// Pre: its integration is still there.
void Pipeline::carry_over(Flow was) {
  const std::uint64_t number = was.way.flow;
  Flow& flow = flows_[number];
  if (flow.way.to == nullptr) {
    flow.way = was.way;
    flow.way.to = integration_like(*options_.document, *was.way.to);
    flow.way.route = &options_.document->route;
  }
  // What was due by the old intervals is due by the new ones.
  const Route& route = *flow.way.route;
  if (was.reminder_at != kNever)
    was.reminder_at += route.repeat_interval - was.way.route->repeat_interval;
  if (was.not_before != Instant::min() && was.failures == 0) {
    was.not_before += route.group_interval - was.way.route->group_interval;
  }
  const bool changed = *flow.way.to != *was.way.to;
  was.way = std::move(flow.way);
  was.members = std::move(flow.members);
  was.sorted = false;
  was.has_ends = true;
  flow = std::move(was);
  if (changed) try_anew(flow);
  touched_.insert(number);
}

// What it has answered so far says nothing of its new settings.
void Pipeline::try_anew(Flow& flow) {
  if (flow.sending) flow.sending->outdated = flow.sending->id != 0;
  bool waits = std::exchange(flow.failures, 0) > 0;
  for (const Member& member : flow.members) {
    Seat& seat = *member.tracked->seat_in(flow.way.flow);
    if (!std::exchange(seat.refused, false)) continue;
    seat.accepted = false;
    waits = true;
  }
  if (waits) flow.not_before = Instant::min();
}

void Pipeline::configure(DeliveryOptions options) {
  const DeliveryOptions before = std::exchange(options_, std::move(options));
  for (auto& [number, flow] : flows_) schedule(flow, kNever);
  std::map<std::uint64_t, Flow> old = std::exchange(flows_, {});
  touched_.clear();
  for (const Receiver& receiver : before.document->receivers) {
    for (const Integration& was : receiver.integrations) {
      const Integration* const is = integration_like(*options_.document, was);
      const auto lane = lanes_.find(was.name);
      if (lane != lanes_.end() && (is == nullptr || *is != was))
        lane->second.paused_until = Instant::min();
    }
  }
  for (auto was = old.begin(); was != old.end();) {
    const bool gone = integration_like(*options_.document, *was->second.way.to) == nullptr;
    if (gone && was->second.sending) stop_sending(was->second);
    was = gone ? old.erase(was) : std::next(was);
  }
  std::vector<std::string> done;
  alerts_.edit_if([](const Tracked& /*each*/) { return true; },
                  [&](Tracked& tracked) {
                    carry_over(tracked, old);
                    if (!tracked.firing && tracked.seats.empty()) done.emplace_back(tracked.id);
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
    const Seat& seat = *tracked.seat_in(flow.way.flow);
    if (seat.perhaps && flow.way.to->send_resolved) {
      flow.has_ends = true;
      return false;
    }
    if (seat.perhaps || seat.announced) unheard.emplace_back(tracked.id);
    std::erase_if(tracked.seats, [&](const Seat& one) { return one.flow == flow.way.flow; });
    if (tracked.seats.empty()) forgotten.emplace_back(tracked.id);
    return true;
  });
  note(flow, Telling::Over, std::move(unheard));
  forget(std::move(forgotten));
}

WallTime Pipeline::told_from(const Flow& flow, const Tracked& tracked, const Seat& seat) const {
  const Alert& alert = tracked.alert;
  if (alert.muted || seat.retired) return WallTime::max();
  if (flow.way.after == Duration{0}) return WallTime{};
  if (seat.perhaps) return alert.acknowledged_until;
  WallTime first = WallTime::max();
  bool anybody = false;
  for (const Seat& other : tracked.seats) {
    const Way& way = flows_.at(other.flow).way;
    if (way.route != flow.way.route || way.after != Duration{0} || other.retired) continue;
    anybody = true;
    if (other.since != WallTime{}) first = std::min(first, other.since);
  }
  if (!anybody) first = alert.starts_at;
  if (first == WallTime::max()) return first;
  return std::max(first + std::chrono::ceil<WallTime::duration>(flow.way.after),
                  alert.acknowledged_until);
}

bool Pipeline::is_news(const Flow& flow, const Tracked& tracked, const Seat& seat) const {
  if (!tracked.firing) return seat.perhaps;  // muted or not: it is over
  return !seat.accepted && told_from(flow, tracked, seat) <= wall_;
}

bool Pipeline::has_newly_failing_check(const Flow& flow) const {
  const Route& route = *flow.way.route;
  if (!route.hurries_checks || route.group_interval <= kBetweenFailingChecks ||
      flow.failures != 0 || flow.not_before == Instant::min()) {
    return false;
  }
  if (names_another_alert(flow.way.group)) return false;
  return std::ranges::any_of(flow.members, [&](const Member& member) {
    Tracked& tracked = *member.tracked;
    return tracked.firing && is_news(flow, tracked, *tracked.seat_in(flow.way.flow)) &&
           !names_another_alert(tracked.alert.labels) && tracked.alert.labels.contains("check");
  });
}

Instant Pipeline::due_of(Flow& flow, Instant now) const {
  // Wall time is looked at again soon enough: the clock may be set meanwhile.
  const auto instant_of = [&](WallTime at) {
    if (at == WallTime::max()) return kNever;
    return now + std::clamp<WallTime::duration>(at - wall_, {}, std::chrono::minutes(1));
  };
  bool news = false;
  bool check_fails = false;
  WallTime escalates = WallTime::max();
  WallTime reminds = WallTime::max();
  for (const auto& [head, tracked] : flow.members) {
    const Seat& seat = *tracked->seat_in(flow.way.flow);
    news = is_news(flow, *tracked, seat);
    if (news) {
      check_fails = has_newly_failing_check(flow);
      break;
    }
    const Alert& alert = tracked->alert;
    if (!seat.accepted) escalates = std::min(escalates, told_from(flow, *tracked, seat));
    if (seat.accepted && !alert.muted && !seat.retired)
      reminds = std::min(reminds, alert.acknowledged_until);
  }
  if (!news) flow.news_at.reset();
  if (news && !flow.news_at) flow.news_at = now;
  const Route& route = *flow.way.route;
  const Duration wait = flow.way.after == Duration{0} ? route.group_wait : Duration{0};
  const Instant wanted =
      flow.news_at ? *flow.news_at + wait : std::max(flow.reminder_at, instant_of(reminds));
  const Duration sooner = check_fails ? route.group_interval - kBetweenFailingChecks : Duration{0};
  const Instant due = std::max(wanted, flow.not_before - sooner);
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
    schedule(flow, flow.members.empty() ? kNever : due_of(flow, now));
    if (flow.members.empty()) flows_.erase(number);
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
    if (tracked.firing) visit(id, tracked.alert);
  }
}

void Pipeline::note_all(const std::function<bool(const std::string&)>& which) {
  for (const auto& [id, tracked] : alerts_) {
    if (!which(id)) continue;
    for (const Seat& seat : tracked.seats) {
      const Flow& flow = flows_.at(seat.flow);
      if (!seat.perhaps && !seat.announced) continue;
      effects_.emplace_back(Note{.what = seat.accepted ? Telling::Accepted : Telling::Begins,
                                 .flow = seat.flow,
                                 .fingerprints = {id},
                                 .at = seat.accepted ? flow.accepted_at : seat.since});
    }
  }
}

std::optional<AlertRecord> Pipeline::in_old_words(const std::string& id) const {
  const auto found = alerts_.find(id);
  if (found == alerts_.end()) return std::nullopt;
  AlertRecord record = record_of(found->second.alert);
  for (const Seat& seat : found->second.seats) {
    if (!seat.accepted) return record_of(found->second.alert);
    record.notified_at = std::max(record.notified_at, flows_.at(seat.flow).accepted_at);
  }
  return record;
}

}  // namespace muster::alerting
