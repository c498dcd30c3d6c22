#include "configuration/vault.h"

#include <algorithm>

namespace muster::configuration {

Result<EncryptedValue> Vault::encrypt(const std::string& owner, const Blob& plaintext) const {
  if (!trouble.empty()) return fail(Code::Unavailable, owner + " cannot be encrypted: " + trouble);
  if (keys.empty()) return EncryptedValue{"", plaintext};
  return encrypt_bytes(owner, *plaintext).map([&](Blob bytes) {
    return EncryptedValue{keys.front(), std::move(bytes)};
  });
}

Result<Blob> Vault::decrypt(const std::string& owner, const EncryptedValue& encrypted) const {
  if (encrypted.key.empty()) return encrypted.bytes;
  if (std::find(keys.begin(), keys.end(), encrypted.key) != keys.end())
    return decrypt_bytes(owner, encrypted);
  return fail(Code::Unavailable, owner + " is encrypted with key " + encrypted.key +
                                     ", which secrets.keyring of this master lacks");
}

Result<Blob> Vault::key_of(const AuthorityRecord& authority) const {
  return decrypt("authority " + authority.id,
                 {authority.sealed_by, std::make_shared<const std::string>(authority.key)});
}

Status Vault::encrypt(AuthorityRecord& authority) const {
  if (!authority.sealed_by.empty()) return {};
  return encrypt("authority " + authority.id, std::make_shared<const std::string>(authority.key))
      .map([&](const EncryptedValue& encrypted) {
        authority.key = *encrypted.bytes;
        authority.sealed_by = encrypted.key;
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

std::string keyring_problem(const ClusterState& state, const std::vector<std::string>& keys) {
  for (const std::string& used : keys_in_use(state)) {
    if (used.empty() || std::find(keys.begin(), keys.end(), used) != keys.end()) continue;
    return "lacks key " + used + " in secrets.keyring";
  }
  // A master without a keyring would store unencrypted what the other masters encrypt.
  for (const auto& [name, master] : state.masters) {
    const auto node = state.nodes.find(name);
    if (!keys.empty() || node == state.nodes.end() || node->second.info.secret_keys.empty())
      continue;
    return "lacks the secrets.keyring that " + name + " has";
  }
  return "";
}

}  // namespace muster::configuration
