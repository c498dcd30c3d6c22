// The mode `alerts`: tests that every receiver of a firing notification also gets the resolved
// notification, whatever fails.
//
// Node rules fire and resolve, clients post alerts, and operators silence and acknowledge them.
// Receivers refuse requests, hang and lose their answers. One seed determines everything.
#pragma once

#include <map>
#include <string>

#include "base/rng.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

class Alarms {
 public:
  // Pre: no agent runs yet. `world` outlives this object, and does not run after its destruction.
  Alarms(World& world, std::uint64_t seed);

  // From now on no rule fires or resolves, and the receivers work.
  void calm() { active_ = false; }
  void resolve_all();
  // Describes a firing rule that a receiver was not notified of, or returns an empty string.
  [[nodiscard]] std::string missed_firing_notification() const;
  // Describes an alert that a receiver still considers firing, or that the masters still store.
  // Returns an empty string if there is none. Call after resolve_all().
  [[nodiscard]] std::string missed_resolved_notification() const;

 private:
  void every_second();
  void send_random_command();
  [[nodiscard]] Answer answer();
  // The last notified state of each alert, by receiver and fingerprint. With `only_recorded`, skips
  // the firing notifications that the masters could not record because their disks were full.
  [[nodiscard]] std::map<std::pair<std::string, std::string>, alerting::NotifiedAlert>
  last_notifications(bool only_recorded) const;

  World& world_;
  Rng rng_;
  bool active_ = true;
  std::map<NodeName, std::map<std::string, AlertRecord>> firing_;  // by alert name
};

}  // namespace muster::sim
