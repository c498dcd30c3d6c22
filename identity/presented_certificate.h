// Decides how the masters treat a valid node certificate that they have no record of.
//
// Core: pure functions of the replicated state. Such a certificate was either issued after the
// snapshot from which the cluster was restored, or a master has extended its own certificate under
// the same serial.
#pragma once

#include <optional>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/identity.h"

namespace muster::identity {

// Returns nothing if no certificate with this serial is recorded for the node.
[[nodiscard]] std::optional<WallTime> recorded_expiry(const ClusterState& state,
                                                      const NodeName& node,
                                                      const std::string& serial);
[[nodiscard]] bool is_on_record(const ClusterState& state, const NodeName& node,
                                const std::string& serial);

// True if the peer's node was revoked while the masters had no record of this certificate.
[[nodiscard]] bool was_revoked_unseen(const ClusterState& state, const PeerIdentity& peer);

// Returns the command that records the peer's certificate, so that it can be renewed and revoked.
// Returns nothing if the certificate is already recorded, was revoked, or is older than the
// recorded one.
[[nodiscard]] std::optional<RecordCertificate> record_presented_certificate(
    const ClusterState& state, const PeerIdentity& peer);

// Instructions for the operator on how to readmit a node whose certificate has expired.
[[nodiscard]] std::string readmission_text(const NodeName& node, NodeRole role);

}  // namespace muster::identity
