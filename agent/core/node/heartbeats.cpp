#include "agent/core/node/heartbeats.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

void Heartbeats::on_registered(Instant now) {
  last_ack_ = now;
  slack_ = {};  // the new coordinator has not allowed a longer heartbeat interval yet
}

void Heartbeats::set_vitals(std::uint64_t applied, bool disk_failing) {
  applied_ = applied;
  disk_failing_ = disk_failing;
}

bool Heartbeats::set_health(rpc::NodeHealth health) {
  if (health == health_) return false;
  health_ = std::move(health);
  return true;
}

bool Heartbeats::want(const failover::WantLease& lease) {
  const bool changed = lease.wanted ? wanted_.insert_or_assign(lease.instance, lease).second
                                    : wanted_.erase(lease.instance) != 0;
  return changed || lease.paused_token != 0;
}

rpc::Heartbeat Heartbeats::take_next(Instant now) {
  rpc::Heartbeat beat{++sequence_, now.time_since_epoch().count(), applied_, disk_failing_,
                      wall_.wall_at(now)};
  beat.health = health_;
  if (wanted_.empty()) beat.slack_ms = rpc::slack_ms_of(slack_);
  for (const auto& [instance, wish] : wanted_) {
    beat.leases.push_back(
        {instance, now < wish.held_until, wish.paused_token, now < wish.promised_until});
  }
  return beat;
}

Duration Heartbeats::interval() const {
  if (wanted_.empty()) return usual_interval_ + slack_;
  Duration shortest = usual_interval_;
  for (const auto& [instance, wish] : wanted_) shortest = std::min(shortest, wish.renew_every);
  return shortest;
}

// An answer to a heartbeat that was never sent, or was sent in the future, could grant a lease
// that never ends.
bool Heartbeats::is_valid(const rpc::HeartbeatAck& ack, Instant now) const {
  return ack.sequence != 0 && ack.sequence <= sequence_ &&
         ack.sent_at_ns <= now.time_since_epoch().count();
}

bool Heartbeats::on_ack(const rpc::HeartbeatAck& ack, Instant now) {
  last_ack_ = now;
  clocks_.reset();
  if (ack.clock != WallTime{}) clocks_ = Clocks{ack.clock, wall_.wall_at(now)};
  lease_.on_granted(ack.epoch, Instant(Duration(ack.sent_at_ns)),
                    std::chrono::milliseconds(ack.lease_ms));
  const Duration before = std::exchange(slack_, rpc::slack_of(ack.slack_ms));
  reconnect_wait_ = rpc::slack_of(ack.reconnect_ms);
  silence_slack_ = 2 * std::max(before, slack_) + busy_allowance();
  return slack_ == Duration{0} && before != Duration{0};
}

bool Heartbeats::is_coordinator_silent(Instant now) const {
  return now - std::max(last_ack_, last_progress_) >= silence_max_ + silence_slack_;
}

}  // namespace muster::agent
