// What does each service want to be sent?
//
// Driver (templates, digests; no IO). Bodies are those of each service's documentation, and cut to
// its limits. What comes from an alert stays text: it is escaped for JSON, and for the service's
// own markup.
#pragma once

#include <string>

#include "alerting/document.h"
#include "alerting/payload.h"
#include "alerting/receivers/curl_mail.h"
#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::alerting {

// Pre for both: the secrets of `to` are in their `text`.
// InvalidArgument: a secret is not what it has to be. Pre: it is no Email.
[[nodiscard]] Result<HttpRequest> request_for(const Integration& to,
                                              const Notification& notification);
[[nodiscard]] Mail mail_for(const Integration& to, const Notification& notification);

// Of a webhook's `payload`, as JSON: check_template() of each of its texts.
[[nodiscard]] Status check_payload(const std::string& payload);

}  // namespace muster::alerting
