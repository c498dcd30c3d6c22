// Sends the alert NodeFailed from a worker if the cluster's only master falls silent.
//
// A core; owned by Node. It is idle unless the coordinator has chosen this node
// (agent/core/master/watch_feed.h). The receivers and their credentials stay in this object: they
// are never stored, logged or put into a View.
#pragma once

#include <memory>
#include <optional>

#include "agent/core/events.h"
#include "agent/core/master/master_options.h"
#include "agent/core/node/effect_queue.h"
#include "alerting/quorum_alert_sender.h"
#include "health/membership/swim.h"

namespace muster::agent {

class MasterWatcher {
 public:
  // Pre: the references outlive this object.
  MasterWatcher(const MasterOptions& options, const NodeInfo& self, const health::Swim& swim,
                const WallAnchor& wall, EffectQueue& effects);

  void on_orders(const NodeName& master, const rpc::MasterWatch& orders);
  void on_registered(const NodeName& coordinator, Instant now);
  void on_coordinator_lost(Instant last_heard, Instant now);
  void on(const DeliveryEnded& event, Instant now);  // ignores the deliveries of a master

  void tick(Instant now);  // call after every event, before deadline()
  [[nodiscard]] Instant deadline() const;

 private:
  struct Watch {
    NodeName master;
    rpc::MasterWatch orders;  // without the configuration and its secrets
    alerting::DeliveryOptions delivery;
    WallTime last_heard{};
    Instant fires_at = kNever;
    Instant expires_at = kNever;  // unless the coordinator repeats the orders
  };
  void stop_watching();
  void fire_if_silent(Watch& watch, Instant now);
  [[nodiscard]] alerting::Alert alert_of(const Watch& watch) const;
  void send(Instant now);

  const MasterOptions& options_;
  const NodeInfo& self_;
  const health::Swim& swim_;
  const WallAnchor& wall_;
  EffectQueue& effects_;
  alerting::DeliveryOptions blank_;  // without receivers
  std::optional<Watch> watch_;
  std::unique_ptr<alerting::QuorumAlertSender> sender_;  // until the resolved notification is sent
  bool is_firing_ = false;
  Instant drops_sender_at_ = kNever;
};

}  // namespace muster::agent
