// Encrypts and decrypts bytes with a given key.
//
// Driver (OpenSSL 3), without state; any thread. AES-256-GCM as in NIST SP 800-38D: a nonce must
// never be used twice with one key.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace muster {

inline constexpr std::size_t kGcmTagBytes = 16;
using GcmNonce = std::array<unsigned char, 12>;

// Appends the ciphertext of `plain` and its tag to `out`. The tag also authenticates `associated`.
// `key` has 32 bytes.
[[nodiscard]] bool gcm_encrypt(const unsigned char* key, const GcmNonce& nonce,
                               std::string_view associated, std::string_view plain,
                               std::string& out);
// Appends the plaintext to `out`. Returns false if any input differs from that of the encryption;
// `out` must then be discarded.
[[nodiscard]] bool gcm_decrypt(const unsigned char* key, const GcmNonce& nonce,
                               std::string_view associated, std::string_view encrypted,
                               std::string& out);

}  // namespace muster
