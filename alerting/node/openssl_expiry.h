// Reads the expiry time of the certificates in a file.
//
// Driver (OpenSSL), stateless; any thread.
#pragma once

#include <optional>
#include <string_view>

#include "base/time.h"

namespace muster::alerting {

// Returns the earliest expiry, or nullopt if there is no certificate. `file` is the content: PEM,
// which may contain other data, or one DER certificate.
[[nodiscard]] std::optional<WallTime> first_expiry(std::string_view file);

}  // namespace muster::alerting
