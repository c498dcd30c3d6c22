#include "agent/core/node/master_watcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "alerting/rules.h"
#include "base/model/node_condition.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

constexpr Duration kSilentFor = 15s;
constexpr Duration kLookAgainAfter = 1s;
// The orders outlast a new registration for so long, because a master may crash again before it
// repeats them.
constexpr Duration kRepeatedWithin = 10s;
constexpr Duration kResolvedWithin = 1min;  // for Alertmanagers, whose retries are not tracked
// A Master on this node uses the same driver, and counts its deliveries from 0.
constexpr std::uint64_t kFirstDelivery = std::uint64_t{1} << 62;

bool reads_secret_files(alerting::Integration to) {
  const auto is_file = [](const alerting::Secret* secret) { return !secret->file.empty(); };
  return std::ranges::any_of(alerting::secrets_of(to), is_file) ||
         !(to.transport.key_file + to.transport.certificate_file).empty() ||
         (to.oauth2 &&
          !(to.oauth2->transport.key_file + to.oauth2->transport.certificate_file).empty());
}

}  // namespace

MasterWatcher::MasterWatcher(const MasterOptions& options, const NodeInfo& self,
                             const health::Swim& swim, const WallAnchor& wall, EffectQueue& effects)
    : options_(options), self_(self), swim_(swim), wall_(wall), effects_(effects) {
  blank_.whole_match = options.whole_match;
  *blank_.last_delivery = kFirstDelivery;
}

void MasterWatcher::stop_watching() {
  if (watch_) effects_.push(Notice{Level::Info, "this node has dropped its receivers"});
  watch_.reset();
}

void MasterWatcher::on_orders(const NodeName& master, const rpc::MasterWatch& orders) {
  if (orders.config.empty() || !options_.read_config) return stop_watching();
  const auto config = options_.read_config(orders.config, {.stored = true});
  if (!config) {  // the parser's error is not logged, because it may quote a secret
    stop_watching();
    return effects_.push(Notice{Level::Error, "this node cannot read the receivers that " + master +
                                                  " has sent, and will not report its failure"});
  }
  if (!watch_) {
    effects_.push(
        Notice{Level::Info,
               "this node has receivers to notify if " + master + ", the only master, fails",
               {.node = master}});
  }
  Watch& watch = watch_.emplace(Watch{master, orders, blank_});
  watch.orders.config.clear();
  watch.orders.secrets.clear();
  watch.delivery.external_url = orders.external_url;
  watch.delivery.config = std::make_shared<const alerting::AlertingConfig>(
      alerting::with_secrets(**config, [&](const std::string& name) -> Result<Blob> {
        const auto found = orders.secrets.find(name);
        if (found == orders.secrets.end()) return fail(Code::NotFound, "it was not sent");
        return std::make_shared<const std::string>(found->second);
      }));
}

void MasterWatcher::on_registered(const NodeName& coordinator, Instant now) {
  if (std::exchange(is_firing_, false)) {
    sender_->set(std::nullopt, {}, wall_.wall_at(now), now);
    drops_sender_at_ = now + kResolvedWithin;
  }
  if (watch_ && watch_->master != coordinator) stop_watching();
  if (!watch_) return;
  watch_->orders.is_stopping = false;
  watch_->fires_at = kNever;
  watch_->expires_at = now + kRepeatedWithin;
}

void MasterWatcher::on_coordinator_lost(Instant last_heard, Instant now) {
  if (!watch_) return;
  watch_->last_heard = wall_.wall_at(std::clamp(last_heard, now - kSilentFor, now));
  watch_->expires_at = kNever;
  // Counted from now, because this node may have been paused since it last heard the master.
  if (!watch_->orders.in_maintenance)
    watch_->fires_at = now + (watch_->orders.is_stopping ? Duration(kLeftFor) : kSilentFor);
}

alerting::Alert MasterWatcher::alert_of(const Watch& watch) const {
  NodeInfo master;
  master.name = watch.master;
  master.zone = watch.orders.zone;
  const std::string cause = watch.orders.is_stopping
                                ? master.name + " was stopped in order, and has not come back"
                                : master.name + " or the network to it has failed";
  alerting::Alert alert;
  alert.labels = alerting::node_failed_labels(options_.rules.cluster, master);
  const std::string finding =
      self_.name + " gets no answer from " + master.name + ", the only master";
  alert.annotations = {
      {"summary", finding},
      {"cause", finding},
      {"description",
       cause + "; without a master, no workload is replaced and no other alert is sent"},
      // An earlier incident is still open if this agent was restarted before it could resolve it.
      {alerting::kIncident, "only master " + master.name + " at " + utc_text(watch.last_heard)}};
  alert.starts_at = watch.last_heard;
  return alert;
}

void MasterWatcher::fire_if_silent(Watch& watch, Instant now) {
  const WallTime wall = wall_.wall_at(now);
  // A master that answers this node or others in gossip can send its own alerts.
  const health::Member* member = swim_.members().find(watch.master);
  const bool is_alive = member != nullptr && member->state == gossip::MemberState::Alive;
  if (is_alive || wall < watch.orders.silenced_until) {
    watch.fires_at = now + kLookAgainAfter;
    return;
  }
  watch.fires_at = drops_sender_at_ = kNever;
  is_firing_ = true;
  if (!sender_) sender_ = std::make_unique<alerting::QuorumAlertSender>(watch.delivery);
  sender_->configure(watch.delivery);
  sender_->set(alert_of(watch), {}, wall, now);
  effects_.push(Notice{Level::Warning,
                       "sending NodeFailed: " + watch.master + ", the only master, does not answer",
                       {.node = watch.master}});
}

void MasterWatcher::send(Instant now) {
  const WallTime wall = wall_.wall_at(now);
  // The agent reads those files as root, and sends their contents where the master says.
  const bool may_read_files = self_.takes_workloads && self_.takes_root_workloads;
  for (alerting::Deliver& order : sender_->tick(wall, now)) {
    if (may_read_files || !reads_secret_files(*order.to)) {
      effects_.push(std::move(order));
      continue;
    }
    const std::string why = "it needs a file, and this node allows no root workloads";
    effects_.push(Notice{Level::Error, "receiver " + order.to->receiver + " is skipped: " + why});
    sender_->on_delivery(order.id, {403, {}, why}, wall, now);
  }
}

void MasterWatcher::on(const DeliveryEnded& event, Instant now) {
  if (sender_) sender_->on_delivery(event.id, event.outcome, wall_.wall_at(now), now);
}

void MasterWatcher::tick(Instant now) {
  if (watch_ && now >= watch_->expires_at) stop_watching();
  if (watch_ && now >= watch_->fires_at) fire_if_silent(*watch_, now);
  if (!sender_) return;
  send(now);
  if (now < drops_sender_at_) return;
  if (!sender_->has_pending()) sender_.reset();
  drops_sender_at_ = sender_ ? now + kResolvedWithin : kNever;
}

Instant MasterWatcher::deadline() const {
  return std::min({watch_ ? std::min(watch_->fires_at, watch_->expires_at) : kNever,
                   sender_ ? std::min(sender_->deadline(), drops_sender_at_) : kNever});
}

}  // namespace muster::agent
