// Applies the TLS and proxy settings of an integration to a request.
//
// Driver (reads the environment); any thread. Pre: each secret has its value in Secret::text.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "alerting/alerting_config.h"
#include "base/io/curl_transfers.h"

namespace muster::alerting {

// Pre: `request` has its URL and headers.
void use_transport(const Transport& transport, HttpRequest& request);

using FormFields = std::vector<std::pair<std::string, std::string>>;
// Encodes the fields as application/x-www-form-urlencoded.
[[nodiscard]] std::string form_encoded(const FormFields& fields);

}  // namespace muster::alerting
