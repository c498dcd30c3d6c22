#include "identity/presented_certificate.h"

#include <algorithm>

namespace muster::identity {

std::optional<WallTime> recorded_expiry(const ClusterState& state, const NodeName& node,
                                        const std::string& serial) {
  const auto known = state.certificates.find(node);
  if (known == state.certificates.end()) return std::nullopt;
  const CertificateRecord& record = known->second;
  if (record.serial == serial) return record.expires;
  const auto former = std::ranges::find(record.former, serial, &FormerCertificate::serial);
  return former == record.former.end() ? std::nullopt : std::optional(former->expires);
}

bool is_on_record(const ClusterState& state, const NodeName& node, const std::string& serial) {
  return recorded_expiry(state, node, serial).has_value();
}

bool was_revoked_unseen(const ClusterState& state, const PeerIdentity& peer) {
  if (is_on_record(state, peer.name, peer.serial)) return false;
  // A master that was revoked while it was down may have signed a newer certificate for itself.
  const bool may_be_own = peer.master && !state.certificates.contains(peer.name);
  return std::any_of(state.revoked.begin(), state.revoked.end(), [&](const auto& one) {
    return one.second.node == peer.name && (may_be_own || peer.issued <= one.second.at);
  });
}

std::optional<RecordCertificate> record_presented_certificate(const ClusterState& state,
                                                              const PeerIdentity& peer) {
  if (!state.authorities.contains(peer.authority) ||
      recorded_expiry(state, peer.name, peer.serial) >= peer.expires ||
      state.revoked.contains(peer.serial) || was_revoked_unseen(state, peer))
    return std::nullopt;
  const NodeRole role = peer.master ? NodeRole::Master : NodeRole::Agent;
  RecordCertificate record{peer.name,    peer.serial,    peer.key,      "", role, peer.issued,
                           peer.expires, peer.authority, peer.dns_names};
  const auto known = state.certificates.find(peer.name);
  if (known == state.certificates.end()) return record;
  // Round down, because a certificate's times are whole seconds.
  if (peer.issued < std::chrono::floor<std::chrono::seconds>(known->second.issued))
    return std::nullopt;
  record.replaces = known->second.serial;
  return record;
}

std::string readmission_text(const NodeName& node, NodeRole role) {
  return "get a token with `muster token create --role " + std::string(to_text(role)) +
         "`, run `muster join --token TOKEN` on " + node + ", and restart its agent";
}

}  // namespace muster::identity
