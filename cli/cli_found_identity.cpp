#include "cli/cli_found_identity.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "agent/config/identity_config.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_start.h"
#include "base/hosts.h"
#include "base/model/key_value.h"
#include "base/quantity.h"
#include "identity/clock.h"
#include "identity/joining.h"
#include "identity/openssl_authority.h"
#include "identity/openssl_certificate.h"
#include "identity/posix_identity.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

// What was given to this name before may still be used: whoever revokes the node means that too.
void record(ClusterState& state, const NodeName& self, CertificateRecord now, WallTime at) {
  const ClusterState& before = state;
  if (const auto known = before.certificates.find(self); known != before.certificates.end()) {
    now.former = known->second.former;
    now.former.push_back({known->second.serial, known->second.expires});
    std::erase_if(now.former, [&](const FormerCertificate& one) { return one.expires <= at; });
    // One less than there may be, so that this one can be renewed.
    while (now.former.size() >= kFormerCertificatesMax) now.former.erase(now.former.begin());
  }
  state.certificates[self] = std::move(now);
}

std::vector<std::string> hosts_of(const Config& config, const std::vector<std::string>& dns_names) {
  std::vector<std::string> hosts = identity::own_hosts(config.node.name, NodeRole::Master);
  add_host(hosts, config.advertised_host());
  hosts.insert(hosts.end(), dns_names.begin(), dns_names.end());
  return hosts;
}

// Whoever administered the cluster from the machine that is gone has lost the token with it.
std::string new_admin(ClusterState& state, WallTime now) {
  const identity::ApiToken admin =
      identity::api_token(identity::random_bytes(identity::kTokenIdBytes + identity::kSecretBytes));
  state.tokens[admin.id] = {.id = admin.id,
                            .kind = TokenKind::Api,
                            .role = Role::Admin,
                            .node_role = NodeRole::Agent,
                            .sha256 = identity::sha256(admin.secret),
                            .description = "made when the cluster began again",
                            .created = now,
                            .expires = {},
                            .uses_left = 0,
                            .created_by = "muster"};
  return identity::text_of(admin) + "\n";
}

Result<FoundIdentity> make(const Config& config, ClusterState& state) {
  const NodeName& self = config.node.name;
  if (Status name = identity::check_node_name(self); !name) return tl::unexpected(name.error());
  const ClusterState& before = state;
  const auto authority =
      std::find_if(before.authorities.begin(), before.authorities.end(),
                   [](const auto& one) { return one.second.active && !one.second.key.empty(); });
  if (authority == before.authorities.end()) {
    return fail(Code::DataLoss, "no CA in the cluster's state can sign: nothing was changed");
  }
  const Result<Blob> key = open_vault(config).and_then(
      [&](const configuration::Vault& vault) { return vault.key_of(authority->second); });
  if (!key) return fail(Code::Conflict, key.error().text + ": nothing was changed");
  const WallTime now = wall_now();
  auto request = identity::make_request();
  if (!request) return tl::unexpected(request.error());
  const std::vector<std::string> dns_names = before.certificates.contains(self)
                                                 ? before.certificates.at(self).dns_names
                                                 : std::vector<std::string>();
  const auto made = identity::sign({{authority->second.certificate, **key},
                                    request->request,
                                    {config.cluster, self, NodeRole::Master},
                                    hosts_of(config, dns_names),
                                    now,
                                    config.identity.certificate_life});
  if (!made) return tl::unexpected(made.error());
  record(
      state, self,
      {made->serial, made->key, NodeRole::Master, now, made->ends, {}, authority->first, dns_names},
      now);
  FoundIdentity found;
  found.files = {{"ca.pem", identity::bundle_of(state)},
                 {"node.pem", made->certificate},
                 {"node.key", std::move(request->key)},
                 {"admin.token", new_admin(state, now)}};
  if (!state.gossip_keys.keys.empty()) found.files["keyring"] = keyring_text(state.gossip_keys);
  return found;
}

// Why the others would not take this for the certificate of a master; empty: they do.
std::string objection(const Config& config, const ClusterState& state,
                      const identity::CertificateFacts& own, const std::string& authority) {
  if (authority.empty()) return "is signed by no CA of this cluster's state";
  if (!own.name || own.name->name != config.node.name || own.name->cluster != config.cluster) {
    return "is not of node " + config.node.name + " of cluster " + config.cluster;
  }
  const auto* role = std::get_if<NodeRole>(&own.name->role);
  if (role == nullptr || *role != NodeRole::Master) return "is not a master's";
  if (state.revoked.contains(own.serial)) return "was revoked";
  return {};
}

Status check_present(const Config& config, ClusterState& state) {
  const auto credentials = identity::load_credentials(config.identity.dir);
  if (!credentials) return tl::unexpected(credentials.error());
  const auto own = identity::read_certificate(credentials->certificate);
  if (!own) return tl::unexpected(own.error());
  const ClusterState& before = state;
  std::string authority;
  for (const auto& [id, one] : before.authorities) {
    if (identity::signed_by_first(credentials->certificate, one.certificate)) authority = id;
  }
  if (const std::string why = objection(config, before, *own, authority); !why.empty()) {
    return fail(Code::Conflict, "the certificate in " + config.identity.dir + " " + why +
                                    ", and the other nodes would not believe it: nothing was "
                                    "changed; move " +
                                    config.identity.dir +
                                    " away, and the same command makes a new identity");
  }
  const auto known = before.certificates.find(config.node.name);
  const bool is_known = known != before.certificates.end();
  if (is_known && known->second.serial == own->serial) return {};
  // It was renewed after this state was kept.
  record(state, config.node.name,
         {own->serial,
          own->pin,
          NodeRole::Master,
          identity::issue_time(own->begins),
          own->ends,
          {},
          authority,
          is_known ? known->second.dns_names : std::vector<std::string>()},
         wall_now());
  return {};
}

}  // namespace

Result<FoundIdentity> prove(const Config& config, ClusterState& state) {
  if (config.secured() != !state.authorities.empty()) {
    return fail(Code::Conflict,
                config.secured()
                    ? "this state is of a plain cluster, but identity.dir is configured: nothing "
                      "was changed; configure this node as those were that are lost"
                    : "this state is of a secured cluster, but the configuration is a plain one's: "
                      "nothing was changed; set identity.dir and gossip.keyring as on the masters "
                      "that are lost");
  }
  const Result<configuration::Vault> vault = open_vault(config);
  if (!vault) return tl::unexpected(vault.error());
  // No refusal: the keyring may be a credential, which only the service gets, or lost for good.
  if (const std::string lack = configuration::keyring_problem(state, vault->keys); !lack.empty()) {
    std::fprintf(stderr, "muster: warning: this node %s: without that no secret can be read\n",
                 lack.c_str());
  }
  if (!config.secured()) return FoundIdentity{};
  std::error_code error;
  if (!std::filesystem::exists(config.identity.dir, error)) return make(config, state);
  if (Status fits = check_present(config, state); !fits) return tl::unexpected(fits.error());
  return FoundIdentity{};
}

Status keep(const Config& config, const FoundIdentity& made) {
  if (made.files.empty()) return {};
  const std::string& directory = config.identity.dir;
  if (Status done = identity::create_identity(directory, made.files); !done) {
    return fail(done.error().code, done.error().text + "; fix that, move " + config.data_dir +
                                       "/consensus.db* away, and run this again");
  }
  return {};
}

}  // namespace muster::agent
