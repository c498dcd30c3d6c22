// Interprets a service's HTTP response as a success, a retryable failure or a rejection.
//
// Driver (no IO); any thread. Anything that looks like a secret is removed from
// DeliveryOutcome::error.
#pragma once

#include <string>

#include "alerting/delivery.h"
#include "base/io/curl_transfers.h"

namespace muster::alerting {

// Pre for both functions: each secret of `to` has its value in Secret::text.
[[nodiscard]] DeliveryOutcome delivery_outcome(const HttpOutcome& outcome, const Integration& to);
[[nodiscard]] std::string without_secrets(std::string text, const Integration& to);

// A ReceiverKind::adjust_outcome for services that give the retry delay in the body, in seconds.
void use_retry_after_in_body(const HttpOutcome& outcome, const Integration& to,
                             DeliveryOutcome& out);

}  // namespace muster::alerting
