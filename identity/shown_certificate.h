// What the masters do about a valid certificate of a node that they have no record of.
//
// Core: pure functions of the replicated state. Such a certificate was issued after the snapshot
// from which the cluster was restored, or a master has extended its own under the same serial.
#pragma once

#include <optional>
#include <string>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/identity.h"

namespace muster::identity {

// Nothing: the node has no certificate with this serial on record.
[[nodiscard]] std::optional<WallTime> recorded_expiry(const ClusterState& state,
                                                      const NodeName& node,
                                                      const std::string& serial);
[[nodiscard]] bool is_on_record(const ClusterState& state, const NodeName& node,
                                const std::string& serial);

// Its node was revoked at a time when the masters did not know this certificate.
[[nodiscard]] bool was_revoked_unseen(const ClusterState& state, const PeerIdentity& peer);

// The command that makes it the node's certificate, so that it can be renewed and revoked.
// Nothing: it is on record, was revoked, or is older than the node's certificate.
[[nodiscard]] std::optional<RecordCertificate> record_shown(const ClusterState& state,
                                                            const PeerIdentity& peer);

// How to readmit a node whose certificate has expired, for people.
[[nodiscard]] std::string readmission_text(const NodeName& node, NodeRole role);

}  // namespace muster::identity
