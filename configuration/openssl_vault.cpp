#include "configuration/openssl_vault.h"

#include <algorithm>
#include <map>

#include <openssl/rand.h>

#include "base/io/openssl_gcm.h"

namespace muster::configuration {

Vault make_vault(const std::vector<VaultKey>& keys) {
  Vault vault;
  for (const VaultKey& key : keys) vault.keys.push_back(key.first);
  vault.sealing = [key = keys.front().second](const std::string& of,
                                              const std::string& clear) -> Result<Blob> {
    GcmNonce nonce{};
    CHECK(RAND_bytes(nonce.data(), static_cast<int>(nonce.size())) == 1);
    std::string sealed(nonce.begin(), nonce.end());
    if (!gcm_seal(key.data(), nonce, of, clear, sealed))
      return fail(Code::Internal, "AES-256-GCM failed");
    return std::make_shared<const std::string>(std::move(sealed));
  };
  vault.opening = [by_id = std::map(keys.begin(), keys.end())](
                      const std::string& of, const Sealed& sealed) -> Result<Blob> {
    const std::string_view bytes = *sealed.bytes;
    GcmNonce nonce{};
    const std::size_t head = std::min(bytes.size(), nonce.size());
    std::copy_n(bytes.begin(), head, nonce.begin());
    std::string clear;
    if (!gcm_open(by_id.at(sealed.key).data(), nonce, of, bytes.substr(head), clear)) {
      return fail(Code::DataLoss, of + " does not open with key " + sealed.key + ": put it again");
    }
    return std::make_shared<const std::string>(std::move(clear));
  };
  return vault;
}

}  // namespace muster::configuration
