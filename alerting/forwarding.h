// What must the Alertmanagers beside muster be sent, and when?
//
// A core; owned by the coordinator. As Prometheus does it (rules/alerting.go): every alert when it
// begins or changes and again each minute, with an end four minutes ahead, so that it ends by
// itself when nobody sends it any more; its true end for 15 minutes. Nothing is muted or grouped:
// that is theirs to do.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/delivery.h"

namespace muster::alerting {

class Forwarding {
 public:
  // Pre, here and below: the document has Alertmanagers.
  Forwarding(DeliveryOptions options, Instant now);
  // Another document: each of its Alertmanagers is sent everything, the ends too.
  void configure(DeliveryOptions options);

  void put(const std::string& id, const AlertRecord& alert);  // it fires
  void end(const std::string& id, WallTime at, Instant now);
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, Instant now);

  [[nodiscard]] std::vector<Deliver> tick(WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Entry {
    Alert alert;
    WallTime ends_at{};          // 0: nobody has said
    Instant forget_at = kNever;  // kNever: it fires
  };
  struct Target {
    std::set<std::string> unsent{};
    std::vector<std::string> sent{};  // and not answered yet
    std::uint64_t delivery = 0;       // 0: none is under way
    Instant not_before{};             // with one: when it is given up
    int failures = 0;
  };
  void changed(const std::string& id);

  DeliveryOptions options_;
  std::map<std::string, Entry> alerts_;
  std::vector<Target> targets_;  // as Document::alertmanagers
  Instant again_at_;
};

}  // namespace muster::alerting
