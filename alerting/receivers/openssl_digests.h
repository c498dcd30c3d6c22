// Computes webhook signatures, and the digests that identify pager incidents.
//
// Driver (OpenSSL), stateless; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster::alerting {

// Decodes a secret of the form whsec_BASE64. Returns nullopt unless the key has 24 to 64 bytes, as
// Standard Webhooks 1.0 requires.
[[nodiscard]] std::optional<std::string> signing_key(std::string_view secret);
// Returns the webhook-signature header: "v1," and the base64 HMAC-SHA256 of ID.TIMESTAMP.BODY.
[[nodiscard]] std::string webhook_signature(std::string_view key, std::string_view id,
                                            std::string_view timestamp, std::string_view body);

[[nodiscard]] std::string sha256_hex(std::string_view bytes);

}  // namespace muster::alerting
