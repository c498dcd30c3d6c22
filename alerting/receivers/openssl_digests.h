// How is a webhook signed, and an incident of PagerDuty called?
//
// Driver (OpenSSL), without state; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster::alerting {

// The bytes of whsec_BASE64, 24 to 64 of them as Standard Webhooks 1.0 asks. Nothing: it is none.
[[nodiscard]] std::optional<std::string> signing_key(std::string_view secret);
// The header webhook-signature: "v1," and base64 of HMAC-SHA256 over ID.TIMESTAMP.BODY.
[[nodiscard]] std::string webhook_signature(std::string_view key, std::string_view id,
                                            std::string_view timestamp, std::string_view body);

[[nodiscard]] std::string sha256_hex(std::string_view bytes);

}  // namespace muster::alerting
