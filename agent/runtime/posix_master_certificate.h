// Lets a master sign a certificate for itself when no other node would accept its present one.
//
// A driver (OpenSSL, the keyring file of secrets). Blocks. Only the coordinator renews
// certificates, and masters whose certificates have expired cannot elect one.
#pragma once

#include <optional>

#include "agent/config/config.h"
#include "agent/runtime/posix_own_identity.h"
#include "base/model/cluster_state.h"

namespace muster::agent {

// The certificate is not valid at this time.
[[nodiscard]] inline bool is_out_of_date(const OwnCertificate& own, WallTime now) {
  return now >= own.ends || now < own.begins;
}

// Stores the new certificate and puts it to use. Nothing: no certificate is needed. Fails if
// `state` does not have this node as a master, or if no CA in it can sign at this time.
[[nodiscard]] Result<std::optional<OwnCertificate>> renew_as_master(const Config& config,
                                                                    const ClusterState& state,
                                                                    OwnIdentity& own, WallTime now);

}  // namespace muster::agent
