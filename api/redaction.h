// Redacts tokens from text before it is logged or returned, in case a client sent a token in the
// wrong place.
//
// Pure. A token's kind and ID are public. The rest is secret.
#pragma once

#include <string>
#include <string_view>

namespace muster::agent {

// Replaces the secret part of each token with "...", giving MUSTER-1-api-ID-... Also handles
// truncated and percent-encoded tokens.
[[nodiscard]] std::string without_secrets(std::string text);

// Returns `path?query` in a form that is safe to log. The values of parameters that are not in
// `known` (comma-separated names) are omitted, because they may be secrets, such as ?access_token=.
[[nodiscard]] std::string redacted_target(std::string_view path, std::string_view query,
                                          std::string_view known);

}  // namespace muster::agent
