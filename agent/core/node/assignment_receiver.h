// Passes the coordinator's assignments and config items to the supervisor, and derives what the
// runtime needs besides the instances: downloads, their secrets, and the certificates of routes.
//
// A core; owned by Node. Downloads and certificates are emitted only when they change.
#pragma once

#include <optional>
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
  SetDownloads downloads_;                         // as last emitted
  std::optional<Pins> certificate_pins_;           // empty until the first assignments
  std::optional<RouteCertificates> certificates_;  // as last emitted
};

}  // namespace muster::agent
