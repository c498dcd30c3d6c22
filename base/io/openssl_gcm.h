// How are bytes sealed under a key that is at hand?
//
// Driver (OpenSSL 3), without state; any thread. AES-256-GCM as in NIST SP 800-38D: a nonce is
// never used twice with one key.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace muster {

inline constexpr std::size_t kGcmTagBytes = 16;
using GcmNonce = std::array<unsigned char, 12>;

// Appends `plain` sealed, and its tag, which covers `beside` too. `key`: 32 bytes.
[[nodiscard]] bool gcm_seal(const unsigned char* key, const GcmNonce& nonce,
                            std::string_view beside, std::string_view plain, std::string& out);
// Appends what was sealed. False: something is not as it was then, and `out` is of no use.
[[nodiscard]] bool gcm_open(const unsigned char* key, const GcmNonce& nonce,
                            std::string_view beside, std::string_view sealed, std::string& out);

}  // namespace muster
