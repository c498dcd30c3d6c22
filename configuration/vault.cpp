#include "configuration/vault.h"

#include <algorithm>

namespace muster::configuration {

Result<Sealed> Vault::seal(const std::string& of, const Blob& clear) const {
  if (!trouble.empty()) return fail(Code::Unavailable, of + " cannot be sealed: " + trouble);
  if (keys.empty()) return Sealed{"", clear};
  return sealing(of, *clear).map([&](Blob bytes) {
    return Sealed{keys.front(), std::move(bytes)};
  });
}

Result<Blob> Vault::open(const std::string& of, const Sealed& sealed) const {
  if (sealed.key.empty()) return sealed.bytes;
  if (std::find(keys.begin(), keys.end(), sealed.key) != keys.end()) return opening(of, sealed);
  return fail(Code::Unavailable, of + " is sealed with key " + sealed.key +
                                     ", which secrets.keyring of this master lacks");
}

Result<Blob> Vault::key_of(const AuthorityRecord& authority) const {
  return open("authority " + authority.id,
              {authority.sealed_by, std::make_shared<const std::string>(authority.key)});
}

Status Vault::seal(AuthorityRecord& authority) const {
  if (!authority.sealed_by.empty()) return {};
  return seal("authority " + authority.id, std::make_shared<const std::string>(authority.key))
      .map([&](const Sealed& sealed) {
        authority.key = *sealed.bytes;
        authority.sealed_by = sealed.key;
      });
}

std::set<std::string> keys_in_use(const ClusterState& state) {
  std::set<std::string> used;
  for (const auto& [id, authority] : state.authorities) used.insert(authority.sealed_by);
  for (const auto& [name, secret] : state.secrets) {
    for (const SecretVersion& version : secret.versions) used.insert(version.value.key);
  }
  return used;
}

std::string lack_of(const ClusterState& state, const std::vector<std::string>& keys) {
  for (const std::string& used : keys_in_use(state)) {
    if (used.empty() || std::find(keys.begin(), keys.end(), used) != keys.end()) continue;
    return "lacks key " + used + " in secrets.keyring";
  }
  // It would write in the clear what the others seal.
  for (const auto& [name, master] : state.masters) {
    const auto node = state.nodes.find(name);
    if (!keys.empty() || node == state.nodes.end() || node->second.info.secret_keys.empty())
      continue;
    return "lacks the secrets.keyring that " + name + " has";
  }
  return "";
}

}  // namespace muster::configuration
