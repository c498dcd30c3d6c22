#include "base/io/openssl_gcm.h"

#include <memory>

#include <openssl/evp.h>

namespace muster {
namespace {

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

// Null: it failed. The last `text.size()` bytes of `out` are what `text` has become.
Cipher run_gcm(bool seals, const unsigned char* key, const GcmNonce& nonce, std::string_view beside,
               std::string_view text, std::string& out) {
  Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const std::size_t at = out.size();
  out.resize(at + text.size());
  const auto take = [&](char* to, std::string_view from) {
    int length = 0;
    return EVP_CipherUpdate(cipher.get(), reinterpret_cast<unsigned char*>(to), &length,
                            reinterpret_cast<const unsigned char*>(from.data()),
                            static_cast<int>(from.size())) == 1;
  };
  const bool done = cipher &&
                    EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, key, nonce.data(),
                                      seals ? 1 : 0) == 1 &&
                    take(nullptr, beside) && take(out.data() + at, text);
  if (!done) cipher.reset();
  return cipher;
}

bool finish_gcm(const Cipher& cipher) {
  std::array<unsigned char, kGcmTagBytes> none{};
  int length = 0;
  return EVP_CipherFinal_ex(cipher.get(), none.data(), &length) == 1;
}

}  // namespace

bool gcm_seal(const unsigned char* key, const GcmNonce& nonce, std::string_view beside,
              std::string_view plain, std::string& out) {
  const Cipher cipher = run_gcm(true, key, nonce, beside, plain, out);
  out.resize(out.size() + kGcmTagBytes);
  return cipher && finish_gcm(cipher) &&
         EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kGcmTagBytes,
                             out.data() + out.size() - kGcmTagBytes) == 1;
}

bool gcm_open(const unsigned char* key, const GcmNonce& nonce, std::string_view beside,
              std::string_view sealed, std::string& out) {
  if (sealed.size() < kGcmTagBytes) return false;
  std::string tag(sealed.substr(sealed.size() - kGcmTagBytes));
  sealed.remove_suffix(kGcmTagBytes);
  const Cipher cipher = run_gcm(false, key, nonce, beside, sealed, out);
  return cipher &&
         EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kGcmTagBytes, tag.data()) == 1 &&
         finish_gcm(cipher);
}

}  // namespace muster
