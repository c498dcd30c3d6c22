// Encrypts and decrypts secrets with AES-256-GCM.
//
// Driver (OpenSSL 3); any thread. An encrypted value is a nonce of 12 random bytes, followed by the
// output of base/io/openssl_gcm.h. The name of the value's owner is the associated data.
#pragma once

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "configuration/vault.h"

namespace muster::configuration {

// the key's id, and the key
using VaultKey = std::pair<std::string, std::array<unsigned char, 32>>;

[[nodiscard]] Vault make_vault(const std::vector<VaultKey>& keys);  // Pre: `keys` is not empty

}  // namespace muster::configuration
