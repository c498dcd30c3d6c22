#include "alerting/dispatcher.h"

#include <algorithm>

#include "base/overloaded.h"

namespace muster::alerting {
namespace {

constexpr Duration kWriteAgain = std::chrono::milliseconds(100);
// Recomputing which alerts are muted takes milliseconds when there are thousands of alerts.
constexpr Duration kMuteEvery = std::chrono::milliseconds(100);

constexpr std::size_t kUnwrittenMax = 10'000;  // commands that wait for free disk space

constexpr Duration kHoldMax = std::chrono::seconds(1);  // the longest wait for silence matching

// The maximum number of alerts in one Note. Applying a Note reallocates each of its alert records
// while views still hold the old ones. With small writes, the next write can reuse that memory, and
// the masters' event loops get time for other work.
constexpr std::size_t kNotedAtOnceMax = 1'000;

bool is_full_note(const CommandBody& body) {
  const auto* note = get_if<Note>(&body);
  return note != nullptr && note->fingerprints.size() == kNotedAtOnceMax;
}

}  // namespace

Dispatcher::Dispatcher(DeliveryOptions options, NodeName self, const ClusterState& state,
                       std::uint32_t version, Instant now)
    : options_(std::move(options)),
      self_(std::move(self)),
      legacy_(version < kRelease0_9),
      intake_(state),
      pipeline_(options_),
      // A placeholder until refresh_muting().
      muting_(state, options_.document, options_.whole_match, WallTime{}),
      silences_(options_.whole_match),
      awaited_until_(now + kNodesAwaited) {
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
  if (!legacy_)
    pipeline_.note_all(
        [&](const std::string& id) { return alerts.at(id).source == AlertSource::Unspecified; });
}

// Called when the last old master has been upgraded. Writes all known alerts in the current format.
void Dispatcher::upgrade(const ClusterState& state) {
  legacy_ = false;
  followed_ = state.alerts;
  std::vector<Alert> firing;
  pipeline_.each_firing(
      [&](const std::string& /*id*/, const Alert& alert) { firing.push_back(alert); });
  intake_.adopt(state);
  intake_.of_cluster(firing);
  for (ChangeAlerts& change : intake_.take_changes()) outbox_.emplace_back(std::move(change));
  pipeline_.note_all([](const std::string& /*id*/) { return true; });
}

void Dispatcher::configure(DeliveryOptions options) {
  options_ = std::move(options);
  pipeline_.configure(options_);
  changed_ = true;
  muting_stale_ = true;
  beat_at_ = {};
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

std::vector<std::uint64_t> Dispatcher::take_waiting() {
  std::vector<std::uint64_t> flows = std::exchange(noted_, {});
  if (writing_) flows.insert(flows.end(), writing_->flows.begin(), writing_->flows.end());
  if (writing_) writing_->flows.clear();
  flows.insert(flows.end(), noting_.begin(), noting_.end());
  noting_.clear();
  return flows;
}

void Dispatcher::continue_without_writes(WallTime wall, Instant now) {
  restore(wall, now);
  noted_ = take_waiting();
  unwritten_ = true;
  leader_lease_.led_at(now);
  write_at_ = now + kWriteAgain;
  if (legacy_ || outbox_.size() >= kUnwrittenMax) return;
  for (ChangeAlerts& change : intake_.take_changes()) {
    for (const std::string& id : change.ended) {
      pipeline_.end(id, wall, now);
      if (forwarding_) forwarding_->end(id, wall, now);
    }
    for (AlertRecord& alert : change.firing) {
      alert.source = change.source;
      fire(fingerprint(alert.labels), alert_of(alert));
      if (forwarding_) forwarding_->put(fingerprint(alert.labels), alert);
    }
    muting_stale_ = true;
    outbox_.emplace_back(std::move(change));
  }
}

void Dispatcher::on_written(bool written, Instant now) {
  if (!writing_) return;
  const Writing done = *std::exchange(writing_, std::nullopt);
  failing_ = !written;
  std::vector<std::uint64_t>& flows = written ? noted_ : noting_;
  flows.insert(flows.end(), done.flows.begin(), done.flows.end());
  if (!written) {
    write_at_ = now + kWriteAgain;
    return;
  }
  const auto written_end = outbox_.begin() + static_cast<std::ptrdiff_t>(done.commands);
  for (auto one = outbox_.begin(); one != written_end; ++one) {
    if (const auto* change = get_if<ChangeAlerts>(&*one))
      ended_.insert(ended_.end(), change->ended.begin(), change->ended.end());
  }
  outbox_.erase(outbox_.begin(), written_end);
  leader_lease_.led_at(done.at);
  written_ = true;
  unwritten_ = false;
}

bool Dispatcher::take_leadership_query(Instant now) {
  if (noted_.empty() || leader_lease_.holds(now) || now < leader_lease_.query_due()) return false;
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
    if (forwarding_) forwarding_->put(id, alert);
    const bool restarted = fired && was->second.starts_at != alert.starts_at;
    if (restarted) pipeline_.end(id, alert.starts_at, now);
    // Only the notification records or the expiry time have changed.
    if (fired && !restarted && same_alert(was->second, alert)) return;
    muting_stale_ = muting_stale_ || (!fired && muting_.may_inhibit(alert.labels));
    fire(id, alert_of(alert));
  });
  followed_ = state.alerts;
  // The pipeline may know an alert before the state does. Such an alert can be added to the state
  // and removed again within one write.
  for (const std::string& id : std::exchange(ended_, {})) {
    if (state.alerts.contains(id) || !pipeline_.tracks(id)) continue;
    pipeline_.end(id, wall, now);
    if (forwarding_) forwarding_->end(id, wall, now);
    muting_stale_ = true;
  }
}

void Dispatcher::follow_cluster(WallTime wall, Instant now) {
  if (!cluster_) return;
  const std::vector<Alert> firing = *std::exchange(cluster_, std::nullopt);
  if (!legacy_) return intake_.of_cluster(firing);
  std::set<std::string> ended;
  pipeline_.each_firing([&](const std::string& id, const Alert& /*alert*/) { ended.insert(id); });
  for (const Alert& alert : firing) {
    const std::string id = fingerprint(alert.labels);
    ended.erase(id);
    fire(id, alert);
  }
  for (const std::string& id : ended) pipeline_.end(id, wall, now);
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
  if (now < awaited_until_ && !legacy_ && !(awaited_.empty() && kept)) return;
  awaited_.clear();
  awaited_until_ = kNever;
  muting_stale_ = true;
}

void Dispatcher::apply_muting() {
  pipeline_.mute([&](const std::string& id, const Alert& alert) { return is_muted(id, alert); });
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
  muting_ = Muting(state, options_.document, options_.whole_match, wall);
  silences_.set_silences(state, wall);
  pipeline_.each_firing([&](const std::string& id, const Alert& alert) {
    muting_.add_firing(id, alert);
    silences_.recheck(id, alert);
  });
  matches_due_ = now;
  muting_stale_ = false;
  muted_at_ = now;
}

void Dispatcher::write_legacy_record(const std::string& id) {
  if (auto record = pipeline_.legacy_record(id)) {
    outbox_.emplace_back(AlertFiring{id, std::move(*record)});
  }
}

// Splits a large Note into several commands, with two exceptions. A Note about resolved
// notifications stays whole: if only half of it were written, the next coordinator would send the
// rest under a different idempotency key. A Note about a failure stays whole because it is one
// event.
void Dispatcher::write_in_parts(Note note) {
  const bool whole =
      note.what == NotificationStep::Finished || note.what == NotificationStep::Failed;
  if (whole || note.fingerprints.empty()) return void(outbox_.emplace_back(std::move(note)));
  std::vector<std::string> all = std::exchange(note.fingerprints, {});
  for (auto next = std::move_iterator(all.begin()); next.base() != all.end();) {
    const auto first = next;
    next += std::min<std::ptrdiff_t>(kNotedAtOnceMax, all.end() - next.base());
    Note part = note;
    part.fingerprints.assign(first, next);
    outbox_.emplace_back(std::move(part));
  }
}

void Dispatcher::drain(const ClusterState& state) {
  for (PipelineEffect& effect : pipeline_.take_effects()) {
    std::visit(Overloaded{
                   [&](Deliver& order) { deliveries_.push_back(std::move(order)); },
                   [&](Note& note) {
                     if (note.what == NotificationStep::Started) noting_.push_back(note.flow);
                     const bool repeats =
                         note.what == NotificationStep::Started && note.fingerprints.empty();
                     const std::size_t written = writing_ ? writing_->commands : 0;
                     if (repeats && outbox_.size() > written)
                       return;  // any queued command proves leadership
                     if (!legacy_) return write_in_parts(std::move(note));
                     for (const std::string& id : note.fingerprints) write_legacy_record(id);
                   },
                   [&](Forgotten& one) {
                     if (!legacy_ && state.alerts.contains(one.fingerprint))
                       intake_.forget(one.fingerprint);
                     if (legacy_) outbox_.emplace_back(AlertResolved{std::move(one.fingerprint)});
                   },
               },
               effect);
  }
  if (outbox_.empty()) noted_.insert(noted_.end(), noting_.begin(), noting_.end());
  if (outbox_.empty()) noting_.clear();
}

// An alert that was never notified is removed from the state when it resolves. A Note applied at
// that moment finds no record, and the alert may fire again before the write completes. Such an
// alert must be announced again.
void Dispatcher::send_noted(const ClusterState& state, WallTime wall, Instant now) {
  leader_lease_.on_used();
  for (const std::uint64_t flow : std::exchange(noted_, {})) {
    const auto lost = [&](std::string_view id) {
      const auto kept = state.alerts.find(id);
      return kept != state.alerts.end() && find_notification_record(kept->second, flow) == nullptr;
    };
    if (!legacy_ && !unwritten_) pipeline_.unannounce(flow, lost);
    pipeline_.on_noted(flow, wall, now);
  }
}

// Sends the heartbeat (dead man's switch), but only if every step that alerting depends on has
// worked since the last heartbeat.
void Dispatcher::send_heartbeat(const ClusterState& state, Instant now) {
  const std::optional<Integration>& heartbeat = options_.document->heartbeat;
  beat_due_ = heartbeat && !legacy_ && now >= beat_at_;
  if (!beat_due_ || !heartbeat) return;
  if (!written_ && !std::exchange(write_asked_, true)) outbox_.emplace_back(ChangeAlerts{});
  const auto own = state.nodes.find(self_);
  const bool runs_rules = own != state.nodes.end() && own->second.info.history_keep > Duration{0};
  if (!written_ || (runs_rules && !own_evaluated_)) return;
  deliveries_.push_back(options_.order(*heartbeat, {}));
  written_ = write_asked_ = own_evaluated_ = beat_due_ = false;
  beat_at_ = now + options_.document->heartbeat_interval;
}

void Dispatcher::step(const ClusterState& state, std::uint32_t version, WallTime wall,
                      Instant now) {
  if (!evaluated_) return;
  restore(wall, now);
  if (silences_.step(now)) matches_due_ = std::min(matches_due_, now + kHoldMax);
  if (legacy_ && version >= kRelease0_9 && outbox_.empty()) upgrade(state);
  if (std::exchange(changed_, false)) {
    if (options_.document->alertmanagers.empty()) {
      forwarding_.reset();
    } else if (forwarding_) {
      forwarding_->configure(options_);
    } else {
      forwarding_.emplace(options_, now);
      for (const auto& [id, alert] : followed_) {
        forwarding_->put(id, alert);
        if (alert.over) forwarding_->end(id, alert.ends_at, now);
      }
    }
  }
  follow_cluster(wall, now);
  if (!legacy_) {
    intake_.follow_nodes(state);
    follow(state, wall, now);
    expire(wall);
  }
  await_nodes(state, now);
  muting_stale_ = muting_stale_ || !muting_.holds_for(state, wall);
  const auto sends = [&] { return !noted_.empty() && leader_lease_.holds(now); };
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
  if (writing_ || now < write_at_) return {};
  // Queue alert changes after the Notes, because a Note refers to the alerts that were firing when
  // it was created. Queue no changes while writes are failing.
  if (!legacy_ && intake_.has_changes() && !failing_) {
    for (ChangeAlerts& change : intake_.take_changes()) outbox_.emplace_back(std::move(change));
  }
  if (outbox_.empty()) return {};
  const auto end = std::next(std::find_if(outbox_.begin(), std::prev(outbox_.end()), is_full_note));
  writing_ = Writing{static_cast<std::size_t>(end - outbox_.begin()), {}, now};
  if (end == outbox_.end()) writing_->flows = std::exchange(noting_, {});
  return {outbox_.begin(), end};
}

Instant Dispatcher::deadline() const {
  if (!evaluated_) return kNever;
  if (!silences_.is_done()) return silences_.deadline();  // within milliseconds
  Instant next = std::min(pipeline_.deadline(), awaited_until_);
  if (muting_stale_) next = std::min(next, muted_at_ + kMuteEvery);
  if (forwarding_) next = std::min(next, forwarding_->deadline());
  if (options_.document->heartbeat && !legacy_ && !beat_due_) next = std::min(next, beat_at_);
  if (!noted_.empty()) next = std::min(next, leader_lease_.query_due());
  if (!writing_ && !outbox_.empty()) next = std::min(next, write_at_);
  return next;
}

}  // namespace muster::alerting
