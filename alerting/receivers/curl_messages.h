// Builds the HTTP request or the mail that each notification service expects.
//
// Driver (templates, digests; no IO). Each body follows the service's documentation and is
// truncated to its limits. Data from an alert stays plain text: it is escaped for JSON and, in
// Mustache templates, for the service's markup. The curl_receiver_*.cpp files build the bodies.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "alerting/alerting_config.h"
#include "alerting/payload.h"
#include "alerting/receivers/curl_mail.h"
#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::alerting {

struct HttpMessage {
  HttpRequest request;
  std::optional<HttpRequest> plain;  // a version without markup, sent if `request` gets 400
  // Sent after a success. Their failure does not fail the delivery.
  std::vector<HttpRequest> follow_ups;
  std::string problems;  // template errors; empty if there are none
};

// Pre for both functions: each secret of `to` has its value in Secret::text. message_for() fails
// with InvalidArgument if a secret is malformed, and must not be called for Email.
[[nodiscard]] Result<HttpMessage> message_for(const Integration& to,
                                              const Notification& notification);
[[nodiscard]] Mail mail_for(const Integration& to, const Notification& notification);

}  // namespace muster::alerting
