#include "configuration/openssl_vault.h"

#include <algorithm>
#include <map>

#include <openssl/rand.h>

#include "base/io/openssl_gcm.h"

namespace muster::configuration {

Vault make_vault(const std::vector<VaultKey>& keys) {
  Vault vault;
  for (const VaultKey& key : keys) vault.keys.push_back(key.first);
  vault.encrypt_bytes = [key = keys.front().second](const std::string& owner,
                                                    const std::string& plaintext) -> Result<Blob> {
    GcmNonce nonce{};
    CHECK(RAND_bytes(nonce.data(), static_cast<int>(nonce.size())) == 1);
    std::string encrypted(nonce.begin(), nonce.end());
    if (!gcm_encrypt(key.data(), nonce, owner, plaintext, encrypted))
      return fail(Code::Internal, "AES-256-GCM failed");
    return std::make_shared<const std::string>(std::move(encrypted));
  };
  vault.decrypt_bytes = [by_id = std::map(keys.begin(), keys.end())](
                            const std::string& owner,
                            const EncryptedValue& encrypted) -> Result<Blob> {
    const std::string_view bytes = *encrypted.bytes;
    GcmNonce nonce{};
    const std::size_t head = std::min(bytes.size(), nonce.size());
    std::copy_n(bytes.begin(), head, nonce.begin());
    std::string plaintext;
    if (!gcm_decrypt(by_id.at(encrypted.key).data(), nonce, owner, bytes.substr(head), plaintext)) {
      return fail(Code::DataLoss,
                  owner + " cannot be decrypted with key " + encrypted.key + ": put it again");
    }
    return std::make_shared<const std::string>(std::move(plaintext));
  };
  return vault;
}

}  // namespace muster::configuration
