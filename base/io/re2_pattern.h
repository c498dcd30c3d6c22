// Compiles and matches regular expressions from external input.
//
// Driver (RE2). Any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace re2 {
class RE2;
}

namespace muster {

using Pattern = std::shared_ptr<const re2::RE2>;

// Fails with InvalidArgument and a one-line description of what is wrong with `pattern`.
[[nodiscard]] Result<Pattern> compile(const std::string& pattern);

[[nodiscard]] bool is_found(const Pattern& pattern, std::string_view text);
[[nodiscard]] bool matches_whole(const Pattern& pattern, std::string_view text);

}  // namespace muster
