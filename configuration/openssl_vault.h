// How is a secret sealed?
//
// Driver (OpenSSL 3); any thread. A sealed value is 12 random bytes, its nonce, and then what
// base/io/openssl_gcm.h makes of it, with whose value it is beside.
#pragma once

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "configuration/vault.h"

namespace muster::configuration {

using VaultKey = std::pair<std::string, std::array<unsigned char, 32>>;  // with its id

[[nodiscard]] Vault make_vault(const std::vector<VaultKey>& keys);  // Pre: there is one

}  // namespace muster::configuration
