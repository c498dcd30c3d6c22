// Templates for environment variables that contain secrets, such as:
//   postgres://shop:{{secret db | url}}@db
//
// Pure functions. A tag is {{secret NAME}}, or {{secret NAME | url}} for percent-encoding. No error
// message contains the value of a secret.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster {

// Fails with InvalidArgument if the text has an unknown tag, or no tag at all.
[[nodiscard]] Status check_env_template(std::string_view text);
[[nodiscard]] std::set<std::string> secrets_in_template(std::string_view text);

// Returns null if the secret is missing.
using FindSecret = std::function<const std::string*(const std::string& name)>;
// Trailing line breaks of a secret are removed. Fails with NotFound if a secret is missing, and
// with Exhausted if the value would be longer than `bytes_max`.
[[nodiscard]] Result<std::string> render_env_template(std::string_view text, const FindSecret& find,
                                                      std::size_t bytes_max);

}  // namespace muster
