// The value of an environment variable with secrets in it: postgres://shop:{{secret db | url}}@db.
//
// Pure functions. A tag is {{secret NAME}}, or {{secret NAME | url}} for percent-encoding. No error
// has the value of a secret in it.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster {

// InvalidArgument: it has an unknown tag, or no tag at all.
[[nodiscard]] Status check_env_template(std::string_view text);
[[nodiscard]] std::set<std::string> secrets_in_template(std::string_view text);

using FindSecret = std::function<const std::string*(const std::string& name)>;  // null: missing
// Line breaks at the end of a secret are left out. NotFound: a secret is missing. Exhausted: the
// value would have more than `bytes_max`.
[[nodiscard]] Result<std::string> render_env_template(std::string_view text, const FindSecret& find,
                                                      std::size_t bytes_max);

}  // namespace muster
