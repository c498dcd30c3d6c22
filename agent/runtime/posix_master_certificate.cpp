#include "agent/runtime/posix_master_certificate.h"

#include "agent/runtime/asio_start.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/hosts.h"
#include "base/quantity.h"
#include "identity/joining.h"
#include "identity/openssl_authority.h"
#include "identity/presented_certificate.h"

namespace muster::agent {
namespace {

// Prefers the CA that signed the current certificate, because all other masters trust that CA even
// during a CA rotation.
Result<AuthorityRecord> signing_ca_for(const ClusterState& state, const CertificateRecord& own) {
  const auto former = state.authorities.find(own.authority);
  return former != state.authorities.end() ? former->second : identity::signing(state);
}

}  // namespace

Result<std::optional<OwnCertificate>> renew_as_master(const Config& config,
                                                      const ClusterState& state, OwnIdentity& own,
                                                      WallTime now) {
  const NodeName& self = config.node.name;
  const OwnCertificate present = own.certificate();
  if (!is_out_of_date(present, now)) return std::nullopt;
  // The certificate is not valid yet. If the cluster has accepted it, this node's clock is behind.
  // Otherwise it was signed here while the clock was ahead.
  if (now < present.begins &&
      identity::recorded_expiry(state, self, present.serial) >= present.ends)
    return std::nullopt;
  const auto record = state.certificates.find(self);
  if (record == state.certificates.end() || record->second.role != NodeRole::Master)
    return fail(Code::NotFound, "its copy of the cluster's state does not have it as a master");
  const Result<AuthorityRecord> ca = signing_ca_for(state, record->second);
  if (!ca) return tl::unexpected(ca.error());
  const Result<Blob> key = open_vault(config).and_then(
      [&](const configuration::Vault& vault) { return vault.key_of(*ca); });
  if (!key) return tl::unexpected(key.error());
  const auto request = identity::make_request();
  if (!request) return tl::unexpected(request.error());
  std::vector<std::string> hosts = identity::own_hosts(self, NodeRole::Master);
  add_host(hosts, config.advertised_host());
  hosts.insert(hosts.end(), record->second.dns_names.begin(), record->second.dns_names.end());
  const identity::SignOrder order{{ca->certificate, **key},
                                  request->request,
                                  {config.cluster, self, NodeRole::Master},
                                  std::move(hosts),
                                  now,
                                  config.identity.certificate_life};
  // Keep the serial number, so that a revocation made while this node was down also covers the new
  // certificate.
  const auto stored = identity::sign_again(order, present.serial).and_then([&](const auto& made) {
    return own.store(made.certificate, request->key, now);
  });
  if (!stored) return tl::unexpected(stored.error());
  say(Level::Warning, "this master's certificate was valid until " + utc_text(present.ends) +
                          ": it has signed itself a new one");
  return *stored;
}

}  // namespace muster::agent
