// The percent-encoding of URLs.
//
// Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster {

// Decodes as in RFC 3986, so a plus is not a space. Returns nullopt if a percent sign is not
// followed by two hexadecimal digits.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);
// Encodes everything except A-Z a-z 0-9 - . _ ~ and / as %XX. For a key in a path or in a query.
[[nodiscard]] std::string percent_encoded(std::string_view text);
// Like percent_encoded(), but also encodes / as %2F. For a password in a URL.
[[nodiscard]] std::string url_component(std::string_view text);

}  // namespace muster
