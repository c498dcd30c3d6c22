// Forwards alerts to external Alertmanagers.
//
// A core; owned by the coordinator. It works like Prometheus (rules/alerting.go). An alert is sent
// when it fires or changes, and again every minute. Its end time is set four minutes ahead, so it
// resolves automatically if it is no longer sent. A resolved alert is sent with its real end time
// for 15 minutes. A muted alert is not sent, unless it was before. Grouping is left to the
// Alertmanagers, for which an alert's incident becomes a label.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/delivery.h"

namespace muster::alerting {

class Forwarding {
 public:
  // Pre, here and below: the alerting configuration lists at least one Alertmanager.
  Forwarding(DeliveryOptions options, Instant now);
  // Applies a new configuration. Each of its Alertmanagers gets all alerts, including resolved
  // ones.
  void configure(DeliveryOptions options);

  void put(const std::string& id, const AlertRecord& alert, bool is_muted = false);  // it fires
  void end(const std::string& id, WallTime at, Instant now);
  // Mutes the firing alerts for which the function returns true, and no others.
  void mute(const std::function<bool(const std::string& id, const Alert&)>& is_muted);
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, Instant now);

  [[nodiscard]] std::vector<Deliver> tick(WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Entry {
    Alert alert;
    WallTime ends_at{};          // zero if the alert has no end time
    Instant forget_at = kNever;  // kNever while the alert is firing
    bool was_sent = false;
  };
  struct Target {
    std::set<std::string> unsent{};
    std::vector<std::string> sent{};  // sent, and waiting for a response
    std::uint64_t delivery = 0;       // the id of the delivery in flight, or 0
    Instant not_before{};             // the next attempt; during a delivery, when that times out
    int failures = 0;
  };
  void changed(const std::string& id);

  DeliveryOptions options_;
  std::map<std::string, Entry> alerts_;
  std::vector<Target> targets_;  // parallel to AlertingConfig::alertmanagers
  Instant again_at_;
};

}  // namespace muster::alerting
