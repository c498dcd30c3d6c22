// Passes the coordinator's assignments and config items to the supervisor, and derives what the
// runtime needs besides the instances: downloads, their secrets, the certificates of routes, and
// the exclusive units to watch.
//
// A core; owned by Node. These are emitted only when they change.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/instance/supervisor.h"
#include "agent/core/node/effect_queue.h"

namespace muster::agent {

class AssignmentReceiver {
 public:
  // Pre: `supervisor` and `effects` outlive this object.
  AssignmentReceiver(bool serves_https, Supervisor& supervisor, EffectQueue& effects)
      : serves_https_(serves_https), supervisor_(supervisor), effects_(effects) {}

  // The supervisor gets no assignments while the node is `leaving`.
  void on_assignments(const rpc::Assignments& assignments, bool leaving, Instant now);
  void on_config_update(const ConfigUpdate& update, Instant now);
  void follow_leases(Instant now);  // call after every event

  // The images that the coordinator wants to be pulled in advance.
  [[nodiscard]] const std::vector<std::string>& images() const { return images_; }

 private:
  void set_downloads(std::vector<Prefetch> prefetches, Instant now);
  void set_certificates();

  bool serves_https_;
  Supervisor& supervisor_;
  EffectQueue& effects_;
  bool knows_assignments_ = false;  // the whole list has arrived, so changes can be applied
  std::vector<std::string> images_;
  Pins download_secrets_;
  std::vector<rpc::ExclusiveUnit> exclusive_units_;
  std::vector<InstanceId> unit_instances_;  // the exclusive instances with a unit
  std::set<std::string> leased_units_;      // as last left out of WatchUnits
  bool units_changed_ = false;
  SetDownloads downloads_;                         // as last emitted
  std::optional<Pins> certificate_pins_;           // empty until the first assignments
  std::optional<RouteCertificates> certificates_;  // as last emitted
};

}  // namespace muster::agent
