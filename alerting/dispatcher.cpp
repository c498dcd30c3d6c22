#include "alerting/dispatcher.h"

#include <algorithm>

#include "alerting/builtin_alerts.h"
#include "base/overloaded.h"

namespace muster::alerting {
namespace {

// Recomputing which alerts are muted takes milliseconds when there are thousands of alerts.
constexpr Duration kMuteEvery = std::chrono::milliseconds(100);

constexpr std::size_t kUnwrittenMax = 10'000;  // commands that wait for free disk space

constexpr Duration kHoldMax = std::chrono::seconds(1);  // the longest wait for silence matching

}  // namespace

Dispatcher::Dispatcher(DeliveryOptions options, NodeName self, const ClusterState& state,
                       Instant now)
    : options_(std::move(options)),
      intake_(state),
      pipeline_(options_),
      // A placeholder until refresh_muting().
      muting_(state, options_.config, options_.whole_match, WallTime{}),
      silences_(options_.whole_match),
      awaited_until_(now + kNodesAwaited),
      heartbeat_(std::move(self)) {
  for (const auto& [name, node] : state.nodes) {
    if (node.state == NodeState::Alive && node.info.history_keep > Duration{0})
      awaited_.insert(name);
  }
  followed_ = state.alerts;
}

// This does not run at the election, when `wall` may still come from a wrong clock. A clock that is
// ahead would make every reminder and escalation due.
void Dispatcher::restore(WallTime wall, Instant now) {
  if (std::exchange(restored_, true)) return;
  const auto& alerts = followed_;
  for (const auto& [id, alert] : alerts) pipeline_.restore(id, alert, wall, now);
  pipeline_.note_all(
      [&](const std::string& id) { return alerts.at(id).source == AlertSource::Unspecified; });
}

void Dispatcher::configure(DeliveryOptions options) {
  options_ = std::move(options);
  pipeline_.configure(options_);
  changed_ = true;
  muting_stale_ = true;
  heartbeat_.make_due();
}

void Dispatcher::of_cluster(std::vector<Alert> firing) {
  cluster_ = std::move(firing);
  evaluated_ = true;
}

void Dispatcher::of_node(const NodeName& node, const rpc::NodeAlerts& report) {
  intake_.of_node(node, report);
  if (report.whole) awaited_.erase(node);
}

void Dispatcher::on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall,
                             Instant now) {
  pipeline_.on_delivery(id, outcome, wall, now);
  if (forwarding_) forwarding_->on_delivery(id, outcome, now);
}

void Dispatcher::continue_without_writes(WallTime wall, Instant now) {
  restore(wall, now);
  outbox_.release_unwritten(now);
  unwritten_ = true;
  leader_lease_.led_at(now);
  if (outbox_.size() >= kUnwrittenMax) return;
  for (ChangeAlerts& change : intake_.take_changes()) {
    for (const std::string& id : change.ended) {
      pipeline_.end(id, wall, now);
      if (forwarding_) forwarding_->end(id, wall, now);
    }
    for (AlertRecord& alert : change.firing) {
      alert.source = change.source;
      fire(fingerprint(alert.labels), alert_of(alert));
      forward(fingerprint(alert.labels), alert);
    }
    muting_stale_ = true;
    outbox_.add(std::move(change));
  }
}

void Dispatcher::on_written(bool written, Instant now) {
  const std::optional<Instant> proposed_at = outbox_.finish_write(written, now);
  if (!proposed_at) return;
  leader_lease_.led_at(*proposed_at);
  heartbeat_.on_written();
  unwritten_ = false;
}

bool Dispatcher::take_leadership_query(Instant now) {
  if (!outbox_.has_ready() || leader_lease_.holds(now) || now < leader_lease_.query_due())
    return false;
  leader_lease_.on_asked(now);
  return true;
}

bool Dispatcher::is_muted(const std::string& id, const Alert& alert) const {
  return silences_.mutes(id) || muting_.apart_from_silences(alert).any() ||
         (awaited_until_ != kNever && muting_.may_be_inhibited(alert.labels));
}

void Dispatcher::fire(const std::string& id, Alert alert) {
  silences_.add(id, alert);
  alert.muted = is_muted(id, alert);
  pipeline_.put(id, std::move(alert));
}

void Dispatcher::forward(const std::string& id, const AlertRecord& alert) {
  if (forwarding_) forwarding_->put(id, alert, !alert.over && is_muted(id, alert_of(alert)));
}

void Dispatcher::resolve(const std::string& id, const Labels& labels, WallTime at, Instant now) {
  pipeline_.end(id, at, now);
  silences_.erase(id);
  if (forwarding_) forwarding_->end(id, at, now);
  muting_stale_ = muting_stale_ || muting_.may_inhibit(labels);
}

void Dispatcher::follow(const ClusterState& state, WallTime wall, Instant now) {
  state.alerts.changes_since(followed_, [&](const auto* was, const auto* is) {
    const bool fired = was != nullptr && !was->second.over;
    if (is == nullptr || is->second.over) {
      if (fired)
        resolve(was->first, was->second.labels, is != nullptr ? is->second.ends_at : wall, now);
      if (is != nullptr && !pipeline_.tracks(is->first)) intake_.forget(is->first);
      return;
    }
    const auto& [id, alert] = *is;
    if (alert.source == AlertSource::Outside) expires_ = std::min(expires_, alert.ends_at);
    const bool restarted = fired && was->second.starts_at != alert.starts_at;
    if (restarted) pipeline_.end(id, alert.starts_at, now);
    // Only the notification records or the expiry time have changed.
    if (fired && !restarted && same_alert(was->second, alert)) return forward(id, alert);
    muting_stale_ = muting_stale_ || (!fired && muting_.may_inhibit(alert.labels));
    fire(id, alert_of(alert));
    forward(id, alert);
  });
  followed_ = state.alerts;
  // The pipeline may know an alert before the state does. Such an alert can be added to the state
  // and removed again within one write.
  for (const std::string& id : outbox_.take_resolved()) {
    if (state.alerts.contains(id) || !pipeline_.tracks(id)) continue;
    pipeline_.end(id, wall, now);
    if (forwarding_) forwarding_->end(id, wall, now);
    muting_stale_ = true;
  }
}

void Dispatcher::expire(WallTime wall) {
  if (wall < expires_) return;
  expires_ = WallTime::max();
  for (const auto& [id, alert] : followed_) {
    if (alert.source != AlertSource::Outside || alert.over) continue;
    if (alert.ends_at <= wall) intake_.expired(id);
    expires_ = std::min(expires_, std::max(alert.ends_at, wall + std::chrono::seconds(1)));
  }
}

void Dispatcher::await_nodes(const ClusterState& state, Instant now) {
  if (awaited_until_ == kNever) return;
  // Examine only the first node that is still alive, because this runs after every event.
  while (!awaited_.empty()) {
    const auto node = state.nodes.find(*awaited_.begin());
    if (node != state.nodes.end() && node->second.state == NodeState::Alive) break;
    awaited_.erase(awaited_.begin());
  }
  const bool kept = !intake_.has_changes() && outbox_.empty();
  if (now < awaited_until_ && !(awaited_.empty() && kept)) return;
  awaited_.clear();
  awaited_until_ = kNever;
  muting_stale_ = true;
}

void Dispatcher::apply_muting() {
  const auto muted = [&](const std::string& id, const Alert& alert) {
    // An event that was planned stays so after the maintenance.
    return (alert.muted && is_event(alert)) || is_muted(id, alert);
  };
  pipeline_.mute(muted);
  if (forwarding_) forwarding_->mute(muted);
  // The author of a silence may have closed the alert's incident, and expects a new notification.
  for (const std::string& id : silences_.take_released()) pipeline_.remind_of(id);
  matches_due_ = kNever;
}

bool Dispatcher::is_held(Instant now) {
  const bool done = silences_.is_done();
  held_until_ = done ? kNever : std::min(held_until_, now + kHoldMax);
  if (!done && now < held_until_) return true;
  if (matches_due_ != kNever && (done || now >= matches_due_)) apply_muting();
  return false;
}

void Dispatcher::refresh_muting(const ClusterState& state, WallTime wall, Instant now) {
  muting_ = Muting(state, options_.config, options_.whole_match, wall);
  silences_.set_silences(state, wall);
  pipeline_.each_firing([&](const std::string& id, const Alert& alert) {
    muting_.add_firing(id, alert);
    silences_.recheck(id, alert);
  });
  matches_due_ = now;
  muting_stale_ = false;
  muted_at_ = now;
}

void Dispatcher::drain(const ClusterState& state) {
  for (PipelineEffect& effect : pipeline_.take_effects()) {
    std::visit(Overloaded{
                   [&](Deliver& order) { deliveries_.push_back(std::move(order)); },
                   [&](Note& note) {
                     if (note.what == NotificationStep::Started) outbox_.hold(note.flow);
                     const bool repeats =
                         note.what == NotificationStep::Started && note.fingerprints.empty();
                     // A repeated notification needs a write only to prove that this master still
                     // leads. Any command that is already queued proves that too.
                     if (repeats && outbox_.has_unproposed()) return;
                     outbox_.add_in_parts(std::move(note));
                   },
                   [&](Forgotten& one) {
                     if (state.alerts.contains(one.fingerprint)) intake_.forget(one.fingerprint);
                   },
               },
               effect);
  }
  outbox_.release_if_empty();
}

// Sends the notifications of the ready flows. An alert must be announced (recorded by a Note)
// before it is sent. But an alert that was never notified is removed from the state when it
// resolves. A Note applied at that moment finds no record, and the alert may fire again before the
// write completes. Such an alert must be announced again.
void Dispatcher::send_noted(const ClusterState& state, WallTime wall, Instant now) {
  leader_lease_.on_used();
  for (const std::uint64_t flow : outbox_.take_ready()) {
    const auto lost = [&](std::string_view id) {
      const auto kept = state.alerts.find(id);
      return kept != state.alerts.end() && find_notification_record(kept->second, flow) == nullptr;
    };
    if (!unwritten_) pipeline_.unannounce(flow, lost);
    pipeline_.on_noted(flow, wall, now);
  }
}

std::optional<Duration> Dispatcher::heartbeat_interval() const {
  if (!options_.config->heartbeat) return std::nullopt;
  return options_.config->heartbeat_interval;
}

void Dispatcher::send_heartbeat(const ClusterState& state, Instant now) {
  switch (heartbeat_.step(state, heartbeat_interval(), now)) {
    case HeartbeatSchedule::Action::Wait: break;
    case HeartbeatSchedule::Action::Write: outbox_.add(ChangeAlerts{}); break;
    case HeartbeatSchedule::Action::Send:
      deliveries_.push_back(options_.order(options_.config->heartbeat.value(), {}));
      break;
  }
}

void Dispatcher::step(const ClusterState& state, WallTime wall, Instant now) {
  if (!evaluated_) return;
  restore(wall, now);
  if (silences_.step(now)) matches_due_ = std::min(matches_due_, now + kHoldMax);
  if (std::exchange(changed_, false)) {
    if (options_.config->alertmanagers.empty()) {
      forwarding_.reset();
    } else if (forwarding_) {
      forwarding_->configure(options_);
    } else {
      forwarding_.emplace(options_, now);
      for (const auto& [id, alert] : followed_) {
        forward(id, alert);
        if (alert.over) forwarding_->end(id, alert.ends_at, now);
      }
    }
  }
  if (const auto firing = std::exchange(cluster_, std::nullopt)) intake_.of_cluster(*firing);
  intake_.follow_nodes(state);
  follow(state, wall, now);
  expire(wall);
  await_nodes(state, now);
  muting_stale_ = muting_stale_ || !muting_.holds_for(state, wall);
  const auto sends = [&] { return outbox_.has_ready() && leader_lease_.holds(now); };
  do {
    const bool due = sends() || now >= muted_at_ + kMuteEvery;
    if (muting_stale_ && due) refresh_muting(state, wall, now);
    if (is_held(now)) break;
    if (sends()) send_noted(state, wall, now);
    pipeline_.tick(wall, now);
    drain(state);
  } while (sends());
  silences_.end_step(now);
  if (forwarding_ && now >= forwarding_->deadline()) {
    for (Deliver& order : forwarding_->tick(wall, now)) deliveries_.push_back(std::move(order));
  }
  send_heartbeat(state, now);
}

std::vector<CommandBody> Dispatcher::take_commands(Instant now) {
  if (!outbox_.may_write(now)) return {};
  // Queue alert changes after the Notes, because a Note refers to the alerts that were firing when
  // it was created. Queue no changes while writes are failing.
  if (intake_.has_changes() && !outbox_.last_write_failed())
    outbox_.add_changes(intake_.take_changes());
  return outbox_.start_write(now);
}

Instant Dispatcher::deadline() const {
  if (!evaluated_) return kNever;
  if (!silences_.is_done()) return silences_.deadline();  // within milliseconds
  Instant next = std::min(pipeline_.deadline(), awaited_until_);
  if (muting_stale_) next = std::min(next, muted_at_ + kMuteEvery);
  if (forwarding_) next = std::min(next, forwarding_->deadline());
  if (heartbeat_interval()) next = std::min(next, heartbeat_.deadline());
  if (outbox_.has_ready()) next = std::min(next, leader_lease_.query_due());
  return std::min(next, outbox_.deadline());
}

}  // namespace muster::alerting
