// Hides secrets in the output of a program, before muster quotes it.
//
// Pure. The cost is linear in the size of the secrets, for text of a few lines.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace muster {

// Replaces these parts of a secret with <secret>: the whole secret, each line or word of four bytes
// or more, any eight consecutive bytes, and a prefix at the end of a truncated `text`. A password
// is therefore also hidden if a program prints it without the rest of its URL, or with the escapes
// of URLs, HTML, JSON or a shell.
[[nodiscard]] std::string hide_secrets(const std::string& text,
                                       std::span<const std::string_view> secrets);

}  // namespace muster
