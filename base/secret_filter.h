// Hides secrets in the output of a program, before muster quotes it.
//
// Pure. The cost is linear in the size of the secrets, for text of a few lines.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace muster {

// Replaces with <secret>: each line of a secret, each word of it with four bytes or more, any
// eight bytes in a row of it, and the start of it at which `text` was cut. So a password is also
// hidden if a program prints it without the rest of its URL, or with escapes.
[[nodiscard]] std::string hide_secrets(const std::string& text,
                                       std::span<const std::string_view> secrets);

}  // namespace muster
