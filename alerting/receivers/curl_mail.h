// Sends a mail to an SMTP server.
//
// Driver (libcurl's SMTP and MIME). It blocks the calling thread, and any number of threads may
// call it at once. Nothing is sent if TLS or AUTH is required and the server does not offer it.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/delivery.h"
#include "base/time.h"

namespace muster::alerting {

inline constexpr std::size_t kRecipientsMax = 100;

struct Mail {
  std::string server;             // host:port
  std::string hello;              // the EHLO name; empty for this host's name
  std::string from;               // "Name <a@b>" or "a@b"
  std::vector<std::string> to;    // in the same form as `from`
  std::vector<std::string> only;  // the subset of `to` to send to in this attempt; empty for all
  std::string shown_from;         // the From header; empty to use `from`
  std::string shown_to;           // the To header; empty to use `to`
  WallTime at{};
  std::string id;                    // the same for a retry, so that a mailbox can drop duplicates
  std::vector<std::string> headers;  // complete lines, including Subject
  std::string text;
  std::string html;      // empty if there is no HTML part
  std::string problems;  // errors in templates and addresses; empty if there are none
};

// Extracts "a@b" from "Name <a@b>". Returns an empty string if the address is invalid.
[[nodiscard]] std::string_view mailbox_of(std::string_view address);

// Sends the mail with the TLS, AUTH and timeout settings of `how`. Returns within a second after
// `stop` is set. The status is one of:
//   200  The server accepted the mail for at least one recipient. DeliveryOutcome::error names the
//        others, and `deferred` receives those that got a 4xx reply.
//   400  The mail was rejected permanently (5xx).
//   0    Any other failure.
[[nodiscard]] DeliveryOutcome send_mail(const Mail& mail, const Integration& how,
                                        const std::atomic<bool>& stop,
                                        std::vector<std::string>& deferred);

}  // namespace muster::alerting
