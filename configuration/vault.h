// The keys and functions with which a master encrypts and decrypts secrets.
//
// This is how a core sees secrets.keyring. configuration/openssl_vault.h creates a Vault.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::configuration {

struct Vault {
  // The ids of the keys; the first key encrypts. Empty if this master does not encrypt.
  std::vector<std::string> keys{};
  std::string trouble{};  // why there are no keys, although a keyring is configured
  // `owner` says what the value belongs to, such as "secret db". Decryption fails with any other
  // `owner`. Both functions are set only if there are keys.
  std::function<Result<Blob>(const std::string& owner, const std::string& plaintext)>
      encrypt_bytes{};
  std::function<Result<Blob>(const std::string& owner, const EncryptedValue&)> decrypt_bytes{};

  // Without keys, the value stays unencrypted. Unavailable if `trouble` is set.
  [[nodiscard]] Result<EncryptedValue> encrypt(const std::string& owner,
                                               const Blob& plaintext) const;
  // Unavailable: the value's key is not in this keyring. DataLoss: the value or its owner has
  // changed.
  [[nodiscard]] Result<Blob> decrypt(const std::string& owner,
                                     const EncryptedValue& encrypted) const;

  [[nodiscard]] Result<Blob> secret(const std::string& name, const SecretVersion& version) const {
    return decrypt("secret " + name, version.value);
  }
  [[nodiscard]] Result<Blob> key_of(const AuthorityRecord& authority) const;
  [[nodiscard]] Status encrypt(
      AuthorityRecord& authority) const;  // does nothing if already encrypted
};

// Returns the ids of the keys that encrypt something in `state`. "" stands for unencrypted values.
[[nodiscard]] std::set<std::string> keys_in_use(const ClusterState& state);
// Returns a human-readable reason why a master with these keys cannot serve, or "" if it can.
[[nodiscard]] std::string keyring_problem(const ClusterState& state,
                                          const std::vector<std::string>& keys);

}  // namespace muster::configuration
