// Lets a master sign a certificate for itself when no other node would accept its current one.
//
// A driver (OpenSSL, the keyring file of secrets). Blocks. This is needed because only the
// coordinator renews certificates, and masters with expired certificates cannot elect a
// coordinator.
#pragma once

#include <optional>

#include "agent/config/config.h"
#include "agent/runtime/posix_own_identity.h"
#include "base/model/cluster_state.h"

namespace muster::agent {

// Whether the certificate has expired or is not valid yet.
[[nodiscard]] inline bool is_out_of_date(const OwnCertificate& own, WallTime now) {
  return now >= own.ends || now < own.begins;
}

// Stores the new certificate and starts using it. Returns nothing if no new certificate is needed.
// Fails if `state` does not list this node as a master, or has no CA that can sign at this time.
[[nodiscard]] Result<std::optional<OwnCertificate>> renew_as_master(const Config& config,
                                                                    const ClusterState& state,
                                                                    OwnIdentity& own, WallTime now);

}  // namespace muster::agent
