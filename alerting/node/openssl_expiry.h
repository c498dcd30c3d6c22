// When do the certificates in a file end?
//
// Driver (OpenSSL), without state; any thread.
#pragma once

#include <optional>
#include <string_view>

#include "base/time.h"

namespace muster::alerting {

// Of the first to end; the file is PEM, with whatever else in it, or one certificate in DER.
// Nothing: it has none.
[[nodiscard]] std::optional<WallTime> first_expiry(std::string_view file);

}  // namespace muster::alerting
