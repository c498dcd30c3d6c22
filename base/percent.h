// The percent-encoding of URLs.
//
// Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster {

// RFC 3986; a plus is a plus. Nothing when a percent sign is not followed by two hexadecimal
// digits.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);
// Everything but A-Z a-z 0-9 - . _ ~ and / as %XX: a key in a path or in a query.
[[nodiscard]] std::string percent_encoded(std::string_view text);
// The same with / as %2F: a password in a URL.
[[nodiscard]] std::string url_component(std::string_view text);

}  // namespace muster
