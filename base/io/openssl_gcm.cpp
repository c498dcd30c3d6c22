#include "base/io/openssl_gcm.h"

#include <memory>

#include <openssl/evp.h>

namespace muster {
namespace {

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

// Appends the encrypted or decrypted form of `text` to `out`. Returns null on failure.
Cipher run_gcm(bool encrypts, const unsigned char* key, const GcmNonce& nonce,
               std::string_view associated, std::string_view text, std::string& out) {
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
                                      encrypts ? 1 : 0) == 1 &&
                    take(nullptr, associated) && take(out.data() + at, text);
  if (!done) cipher.reset();
  return cipher;
}

bool finish_gcm(const Cipher& cipher) {
  std::array<unsigned char, kGcmTagBytes> none{};
  int length = 0;
  return EVP_CipherFinal_ex(cipher.get(), none.data(), &length) == 1;
}

}  // namespace

bool gcm_encrypt(const unsigned char* key, const GcmNonce& nonce, std::string_view associated,
                 std::string_view plain, std::string& out) {
  const Cipher cipher = run_gcm(true, key, nonce, associated, plain, out);
  out.resize(out.size() + kGcmTagBytes);
  return cipher && finish_gcm(cipher) &&
         EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kGcmTagBytes,
                             out.data() + out.size() - kGcmTagBytes) == 1;
}

bool gcm_decrypt(const unsigned char* key, const GcmNonce& nonce, std::string_view associated,
                 std::string_view encrypted, std::string& out) {
  if (encrypted.size() < kGcmTagBytes) return false;
  std::string tag(encrypted.substr(encrypted.size() - kGcmTagBytes));
  encrypted.remove_suffix(kGcmTagBytes);
  const Cipher cipher = run_gcm(false, key, nonce, associated, encrypted, out);
  return cipher &&
         EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kGcmTagBytes, tag.data()) == 1 &&
         finish_gcm(cipher);
}

}  // namespace muster
